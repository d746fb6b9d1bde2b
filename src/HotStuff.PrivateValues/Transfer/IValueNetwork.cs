namespace HotStuff.PrivateValues;

/// <summary>Connections between the members' hosts, on which both sides prove the fingerprints of their contacts.</summary>
internal interface IValueNetwork : IAsyncDisposable
{
    /// <summary>Starts to serve, and returns the contact to publish.</summary>
    Task<Contact> ListenAsync(ValueServer server, CancellationToken cancellation);

    /// <summary>Sends a request to a member that has a contact, and returns the response.</summary>
    /// <exception cref="TransferException">The member cannot be reached, or has rejected the request.</exception>
    Task<Stream> FetchAsync(Peer holder, FetchRequest request, CancellationToken cancellation);
}

/// <summary>A failure of another member. The message has nothing that the member has chosen, so it may be logged.</summary>
internal sealed class TransferException(string message) : HotStuffException(message);

/// <summary>
/// Asks for values of one sender. For each id, the response has a byte that is 1 if the salt and the value follow, and otherwise 0. The
/// chain has the lengths.
/// </summary>
internal sealed record FetchRequest(string Reader, string Sender, ImmutableArray<Guid> Values)
{
    public const int MaxBytes = HeadBytes + (ValueRules.MaxIds * Ids.Bytes);

    private const int HeadBytes = 2 * Ids.MemberBytes;

    public static FetchRequest? TryRead(byte[] bytes) => bytes.Length is > HeadBytes and <= MaxBytes && bytes.Length % Ids.Bytes == 0
        ? new FetchRequest(
            Convert.ToHexStringLower(bytes, 0, Ids.MemberBytes),
            Convert.ToHexStringLower(bytes, Ids.MemberBytes, Ids.MemberBytes),
            [.. bytes[HeadBytes..].Chunk(Ids.Bytes).Select(id => Ids.Read(id)).Distinct()])
        : null;

    public byte[] ToBytes() => [.. Convert.FromHexString(Reader), .. Convert.FromHexString(Sender), .. Values.SelectMany(Ids.BytesOf)];
}
