using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.Signatures;

/// <summary>
/// A bounded set of digests. It keeps two generations and evicts the older one as a whole, which is cheaper than tracking ages. An entry
/// survives at least capacity/2 additions.
/// </summary>
internal sealed class DigestCache
{
    private readonly Lock _lock = new();
    private readonly int _generation;
    private HashSet<Digest> _young = [];
    private HashSet<Digest> _old = [];

    public DigestCache(int capacity)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(capacity, 2);
        _generation = capacity / 2;
    }

    /// <summary>Hashes signer, statement and signature into a cache key. A length prefix makes the encoding unambiguous.</summary>
    public static Digest KeyOf(int signer, ReadOnlySpan<byte> statement, ReadOnlySpan<byte> signature)
    {
        const int Small = 512;
        var size = 4 + 4 + statement.Length + signature.Length;
        var rented = size > Small ? ArrayPool<byte>.Shared.Rent(size) : null;
        var buffer = rented ?? stackalloc byte[Small];
        var writer = new CanonicalWriter(buffer);
        writer.Int32(signer);
        writer.Int32(statement.Length);
        writer.Bytes(statement);
        writer.Bytes(signature);
        var key = Digest.Of(buffer[..writer.Length]);
        if (rented is not null)
            ArrayPool<byte>.Shared.Return(rented);
        return key;
    }

    public bool Contains(Digest digest)
    {
        lock (_lock)
            return _young.Contains(digest) || _old.Contains(digest);
    }

    public void Add(Digest digest)
    {
        lock (_lock)
        {
            if (_young.Count == _generation)
            {
                (_young, _old) = (_old, _young);
                _young.Clear();
            }

            _young.Add(digest);
        }
    }
}
