using HotStuff.Consensus;
using NSec.Cryptography;

namespace HotStuff.Crypto;

/// <summary>A client session's ephemeral Ed25519 key, never stored. Thread-safe.</summary>
internal sealed class ClientSigner : IClientSigner, IDisposable
{
    private readonly Key _key;

    private ClientSigner(ChainId chain, Height birth, Key key, ProtocolLimits? history = null)
    {
        _key = key;
        PublicKey = key.Export(KeyBlobFormat.RawPublicKey);
        Client = ClientId.Of(chain, birth, PublicKey.Span).In(history?.SessionMark ?? 0);
        HistoryId = history?.HistoryId ?? default;
    }

    public ClientId Client { get; }

    public ReadOnlyMemory<byte> PublicKey { get; }

    internal Digest HistoryId { get; }

    /// <summary>Generates a session key that is valid until the chain's first salvage.</summary>
    /// <param name="chain">The chain.</param>
    /// <param name="birth">A height that the chain has reached. The higher it is, the longer replicas remember the session.</param>
    public static ClientSigner Create(ChainId chain, Height birth) => new(chain, birth, Key.Create(SignatureAlgorithm.Ed25519));

    /// <summary>Generates a session key that is valid from this epoch until the next salvage.</summary>
    public static ClientSigner CreateIn(EpochConfiguration epoch, Height birth) =>
        new(epoch.ChainId, birth, Key.Create(SignatureAlgorithm.Ed25519), epoch.Limits);

    /// <summary>Creates a session from a secret of 32 random bytes, and erases them.</summary>
    internal static ClientSigner Create(ChainId chain, Height birth, byte[] secret, ProtocolLimits? history = null)
    {
        var key = Key.Import(SignatureAlgorithm.Ed25519, secret, KeyBlobFormat.RawPrivateKey);
        System.Security.Cryptography.CryptographicOperations.ZeroMemory(secret);
        return new ClientSigner(chain, birth, key, history);
    }

    public Signature Sign(ReadOnlySpan<byte> statement) => new(SignatureAlgorithm.Ed25519.Sign(_key, statement));

    /// <summary>Wipes the key.</summary>
    public void Dispose() => _key.Dispose();
}
