using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>
/// Verifies client session signatures. With the built-in verifier, frequently used keys get a precomputed table, which costs as much as
/// five verifications and makes each later one seven times as fast. Other keys use libsodium, which accepts the same signatures.
/// </summary>
/// <remarks>Keeps at most <c>2 * Generation</c> keys, evicted as in <see cref="DigestCache"/>. A table takes 52 KiB.</remarks>
internal sealed class ClientKeys : IClientKeys
{
    private const int Generation = 128;
    private const int UsesBeforeTable = 8;

    private readonly Lock _lock = new();
    private Dictionary<Digest, Session> _young = [];
    private Dictionary<Digest, Session> _old = [];

    public bool Verify(ReadOnlySpan<byte> sessionKey, ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature)
    {
        if (sessionKey.Length != BatchProof.KeySize || signature.Length != BatchProof.SignatureSize)
            return false;
        return Use(sessionKey) is { } verifier
            ? verifier.Verify(message, signature)
            : LibsodiumEd25519.Verify(sessionKey, message, signature);
    }

    /// <summary>Counts a use of the key, and returns its verifier; null until the key has been used often enough.</summary>
    private IVerifyingKey? Use(ReadOnlySpan<byte> sessionKey)
    {
        var name = new Digest(sessionKey);
        lock (_lock)
        {
            if (!_young.TryGetValue(name, out var session))
            {
                if (!_old.Remove(name, out session))
                    session = new Session();
                if (_young.Count == Generation)
                {
                    (_young, _old) = (_old, _young);
                    _young.Clear();
                }

                _young.Add(name, session);
            }

            if (++session.Uses < UsesBeforeTable)
                return null;
            // The table is built lazily, outside the lock.
            return session.Verifier ??= Ed25519Implementation.Chosen.Import(sessionKey);
        }
    }

    private sealed class Session
    {
        public int Uses { get; set; }

        public IVerifyingKey? Verifier { get; set; }
    }
}

/// <summary>Verifies client session signatures with the keys that accompany commands. Thread-safe.</summary>
internal interface IClientKeys
{
    /// <summary>Verifies a signature. Never throws on malformed input.</summary>
    bool Verify(ReadOnlySpan<byte> sessionKey, ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature);
}
