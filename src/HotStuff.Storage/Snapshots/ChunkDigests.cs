using System.Collections.Immutable;
using System.Security.Cryptography;
using HotStuff.Consensus;

namespace HotStuff.Storage;

/// <summary>Hashes a snapshot's chunks incrementally.</summary>
internal sealed class ChunkDigests(int chunkBytes) : IDisposable
{
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly ImmutableArray<Digest>.Builder _done = ImmutableArray.CreateBuilder<Digest>();
    private int _length;

    public int ChunkBytes => chunkBytes;

    public long Size { get; private set; }

    public void Add(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var next = bytes[..Math.Min(bytes.Length, chunkBytes - _length)];
            _hash.AppendData(next);
            _length += next.Length;
            Size += next.Length;
            bytes = bytes[next.Length..];
            if (_length == chunkBytes)
                EndChunk();
        }
    }

    public ImmutableArray<Digest> Finish()
    {
        if (_length > 0)
            EndChunk();
        return _done.ToImmutable();
    }

    public void Dispose() => _hash.Dispose();

    private void EndChunk()
    {
        Span<byte> digest = stackalloc byte[Digest.Size];
        _hash.GetHashAndReset(digest);
        _done.Add(new Digest(digest));
        _length = 0;
    }
}
