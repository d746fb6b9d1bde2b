using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>Verifies clients' signatures with Ed25519, which the protocol's simulator replaces by a cheaper model.</summary>
internal sealed class ClientKeys : IClientKeys
{
    /// <summary>Null if the chain's clients do not sign.</summary>
    public static ClientKeys? Of(ProtocolLimits limits) => limits.Format.HasSignedCommands ? new ClientKeys() : null;

    public bool Verify(ReadOnlySpan<byte> sessionKey, ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature) =>
        Ed25519Keys.Verify(sessionKey, message, signature);
}

/// <summary>Verifies client session signatures with the keys that accompany commands. Thread-safe.</summary>
internal interface IClientKeys
{
    /// <summary>Verifies a signature. Never throws on malformed input.</summary>
    bool Verify(ReadOnlySpan<byte> sessionKey, ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature);
}
