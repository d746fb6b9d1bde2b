using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>Bounded, thread-safe cache of verified and locally signed shares, keyed by SHA-256.</summary>
internal sealed class ShareCache
{
    /// <summary>Default capacity: thousands of views for small committees, tens for large ones.</summary>
    public const int DefaultCapacity = 16_384;

    private readonly DigestCache _known;
    private long _hits;

    /// <summary>Creates a cache that keeps between half and all of <paramref name="capacity"/> (at least 2) shares.</summary>
    public ShareCache(int capacity = DefaultCapacity) => _known = new DigestCache(capacity);

    /// <summary>Number of cache hits.</summary>
    public long Hits => Interlocked.Read(ref _hits);

    /// <summary>Covers every bit of statement, signer and signature. Reuse the key, because computing it costs a hash.</summary>
    public static Digest KeyOf(ReadOnlySpan<byte> statement, SignatureShare share) =>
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
