using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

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
