using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>Bounded cache of valid shares, keyed by SHA-256.</summary>
internal sealed class ShareCache : IShareCache
{
    /// <summary>Default capacity: thousands of views for small committees, tens for large ones.</summary>
    public const int DefaultCapacity = 16_384;

    private readonly DigestCache _known;
    private long _hits;

    /// <summary>Creates a cache that keeps between half and all of <paramref name="capacity"/> (at least 2) shares.</summary>
    public ShareCache(int capacity = DefaultCapacity) => _known = new DigestCache(capacity);

    /// <summary>Number of cache hits.</summary>
    public long Hits => Interlocked.Read(ref _hits);

    public Digest KeyOf(ReadOnlySpan<byte> statement, SignatureShare share) =>
        DigestCache.KeyOf(share.Signer.Index, statement, share.Signature.Bytes.Span);

    public bool Contains(Digest key)
    {
        if (!_known.Contains(key))
            return false;
        Interlocked.Increment(ref _hits);
        return true;
    }

    public void Add(Digest key) => _known.Add(key);
}

/// <summary>Thread-safe cache of verified and locally signed shares. It may evict entries, but must have no false positives.</summary>
internal interface IShareCache
{
    /// <summary>
    /// Computes a cache key that covers every bit of statement, signer and signature. Reuse the key, because computing it costs a hash.
    /// </summary>
    Digest KeyOf(ReadOnlySpan<byte> statement, SignatureShare share);

    /// <summary>Whether the share is cached as valid.</summary>
    bool Contains(Digest key);

    /// <summary>Caches a valid share.</summary>
    void Add(Digest key);
}
