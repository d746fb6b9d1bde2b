using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>A set of revoked client keys.</summary>
internal sealed class RevokedKeys
{
    private readonly SortedSet<string> _keys = new(StringComparer.Ordinal);

    public int Count => _keys.Count;

    public IEnumerable<string> All => _keys;

    public bool Contains(ReadOnlySpan<byte> key) => _keys.Count > 0 && _keys.Contains(Convert.ToHexStringLower(key));

    public void Add(ReadOnlySpan<byte> key) => _keys.Add(Convert.ToHexStringLower(key));

    /// <summary>Writes the number of keys (4 bytes), then the sorted keys.</summary>
    public void Snapshot(IBufferWriter<byte> destination)
    {
        var writer = new CanonicalWriter(destination.GetSpan(4 + (_keys.Count * BatchProof.KeySize)));
        writer.Int32(_keys.Count);
        foreach (var key in _keys)
            writer.Bytes(Convert.FromHexString(key));
        destination.Advance(writer.Length);
    }

    public bool TryRestore(ref CanonicalReader reader)
    {
        var keys = reader.Take((int)Math.Min((long)reader.Int32() * BatchProof.KeySize, int.MaxValue));
        for (var i = 0; i < keys.Length; i += BatchProof.KeySize)
            Add(keys.Slice(i, BatchProof.KeySize));
        return !reader.Failed && _keys.Count == keys.Length / BatchProof.KeySize;
    }
}
