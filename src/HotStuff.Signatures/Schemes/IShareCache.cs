using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>Thread-safe cache of verified and locally signed shares. It may evict entries, but must have no false positives.</summary>
public interface IShareCache
{
    /// <summary>Computes a cache key that covers every bit of statement, signer and signature. Reuse it: it costs a hash.</summary>
    Digest KeyOf(ReadOnlySpan<byte> statement, SignatureShare share);

    /// <summary>Whether the share is cached as valid.</summary>
    bool Contains(Digest key);

    /// <summary>Caches a valid share.</summary>
    void Add(Digest key);
}
