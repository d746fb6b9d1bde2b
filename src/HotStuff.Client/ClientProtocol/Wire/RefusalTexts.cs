namespace HotStuff.ClientProtocol;

/// <summary>The texts that identify a <see cref="Refused"/> without a reason code. Clients compare them, so they must not change.</summary>
internal static class RefusalTexts
{
    public const string NoSigner = "this replica is waiting for its signer";
}
