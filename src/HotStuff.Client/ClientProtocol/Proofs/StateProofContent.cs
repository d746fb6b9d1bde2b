using System.Collections.Immutable;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.ClientProtocol;

/// <summary>Unverified content of a <c>StateProof</c>.</summary>
internal sealed record StateProofContent
{
    public required ChainId Chain { get; init; }

    /// <summary>The signers' epoch.</summary>
    public required Epoch Epoch { get; init; }

    public required Height Height { get; init; }

    /// <summary>The checkpoint's last block.</summary>
    public required BlockId Block { get; init; }

    /// <summary>Total entries in the state.</summary>
    public int Count { get; init; }

    public required ReadOnlyMemory<byte> Key { get; init; }

    /// <summary>The key's entry, or its neighbours if absent.</summary>
    public ImmutableArray<EntryProof> Entries { get; init; } = [];

    /// <summary>Whether the replicas sign the value itself, as for incremental snapshots. There are no entries then.</summary>
    public bool IsValueSigned { get; init; }

    /// <summary>The value if <see cref="IsValueSigned"/>; null for an absent key.</summary>
    public ReadOnlyMemory<byte>? SignedValue { get; init; }

    public ImmutableArray<(ReplicaId Replica, Signature Signature)> Signatures { get; init; } = [];

    public ImmutableArray<Handover> Handovers { get; init; } = [];

    public ReadOnlyMemory<byte>? Value => Entries is [{ Value: { } value }] ? value : SignedValue;

    /// <summary>Returns the statement that the replicas must have signed, or null with a problem.</summary>
    public byte[]? FindStatement(out string problem)
    {
        problem = "";
        if (!IsValueSigned)
            return FindRoot(out problem) is { } root ? SignedBytes.Entries(Chain, Epoch, Height, Block, Count, root) : null;
        return SignedBytes.Value(Chain, Epoch, Height, Block, Digest.Of(Key.Span), SignedValue is { } value ? Digest.Of(value.Span) : null);
    }

    /// <summary>Returns the Merkle root under which the entries prove the value or its absence, or null with a problem.</summary>
    private Digest? FindRoot(out string problem)
    {
        var isShown = Value is not null ? Entries[0].Key.Span.SequenceEqual(Key.Span) : IsBetweenNeighbours();
        problem = Value is not null
            ? "the entry belongs to a different key"
            : "the entries do not show that the key has no value: they are not its neighbours";
        if (!isShown)
            return null;

        problem = "the Merkle path of an entry does not lead to the root";
        var root = Entries.IsEmpty ? MerkleTree.Empty : Entries[0].RootAmong(Count);
        if (root is null || Entries.Any(entry => entry.RootAmong(Count) != root))
            return null;
        problem = "";
        return root;
    }

    private bool IsBetweenNeighbours() => Entries switch
    {
        [] => Count == 0,
        [var only] => (only.Position == 0 && IsBefore(Key, only.Key)) || (only.Position == Count - 1 && IsBefore(only.Key, Key)),
        [var before, var after] => after.Position == before.Position + 1 && IsBefore(before.Key, Key) && IsBefore(Key, after.Key),
        _ => false,
    };

    private static bool IsBefore(ReadOnlyMemory<byte> one, ReadOnlyMemory<byte> other) => one.Span.SequenceCompareTo(other.Span) < 0;
}
