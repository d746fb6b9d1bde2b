using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>
/// The tree of RFC 6962, section 2.1. Distinct prefixes keep leaves and nodes from being confused. Each level hashes pairs of the level
/// below; an unpaired last node moves up unchanged.
/// </summary>
internal static class MerkleTree
{
    private const byte LeafPrefix = 0;
    private const byte NodePrefix = 1;
    private const int OnStack = 256;

    public static Digest Empty { get; } = Digest.Of([]);

    /// <summary>Hashes the value's digest, so that a proof of the key need not reveal the value.</summary>
    public static Digest Leaf(ReadOnlySpan<byte> key, Digest value)
    {
        var length = 1 + Varint.SizeOf(key.Length) + key.Length + Digest.Size;
        var leaf = length <= OnStack ? stackalloc byte[length] : new byte[length];
        leaf[0] = LeafPrefix;
        var start = 1 + Varint.Write(leaf[1..], key.Length);
        key.CopyTo(leaf[start..]);
        value.CopyTo(leaf[(start + key.Length)..]);
        return Digest.Of(leaf);
    }

    /// <summary>All levels, with the root last. A single leaf is the root.</summary>
    public static List<Digest[]> LevelsOver(Digest[] lowest)
    {
        var levels = new List<Digest[]> { lowest };
        while (levels[^1] is { Length: > 1 } below)
        {
            var level = new Digest[(below.Length + 1) / 2];
            for (var i = 0; i < level.Length; i++)
                level[i] = (2 * i) + 1 < below.Length ? Node(below[2 * i], below[(2 * i) + 1]) : below[^1];
            levels.Add(level);
        }

        return levels;
    }

    public static IEnumerable<Digest> PathFrom(int position, List<Digest[]> levels)
    {
        foreach (var level in levels)
        {
            if ((position ^ 1) < level.Length)
                yield return level[position ^ 1];
            position /= 2;
        }
    }

    /// <summary>Computes the root from a leaf's zero-based position and path; null if either does not fit the tree.</summary>
    public static Digest? RootOver(Digest leaf, int position, int leaves, IReadOnlyList<Digest> path)
    {
        if (position < 0 || position >= leaves)
            return null;
        var used = 0;
        for (var width = leaves; width > 1; width = (width / 2) + (width % 2), position /= 2)
        {
            if ((position ^ 1) >= width)
                continue;
            if (used == path.Count)
                return null;
            var other = path[used++];
            leaf = position % 2 == 0 ? Node(leaf, other) : Node(other, leaf);
        }

        return used == path.Count ? leaf : null;
    }

    private static Digest Node(Digest left, Digest right)
    {
        Span<byte> node = stackalloc byte[1 + (2 * Digest.Size)];
        node[0] = NodePrefix;
        left.CopyTo(node[1..]);
        right.CopyTo(node[(1 + Digest.Size)..]);
        return Digest.Of(node);
    }
}

/// <summary>
/// Inclusion proof for a <see cref="MerkleTree"/>. Position is zero-based, in key order. Value is null if only the key matters. ValueDigest
/// is its SHA-256.
/// </summary>
internal sealed record EntryProof(
    int Position, ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte>? Value, Digest ValueDigest, ImmutableArray<Digest> Path)
{
    /// <summary>The implied root; null if the proof does not fit this tree size.</summary>
    public Digest? RootAmong(int entries) => MerkleTree.RootOver(MerkleTree.Leaf(Key.Span, ValueDigest), Position, entries, Path);
}
