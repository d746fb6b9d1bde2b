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
    public required int Count { get; init; }

    public required ReadOnlyMemory<byte> Key { get; init; }

    /// <summary>The key's entry, or its neighbours if absent.</summary>
    public required ImmutableArray<EntryProof> Entries { get; init; }

    public ImmutableArray<(ReplicaId Replica, Signature Signature)> Signatures { get; init; } = [];

    public ImmutableArray<Handover> Handovers { get; init; } = [];

    public ReadOnlyMemory<byte>? Value => Entries is [{ Value: { } value }] ? value : default(ReadOnlyMemory<byte>?);

    /// <summary>Returns the Merkle root under which the entries prove the value or its absence, or null with a problem.</summary>
    public Digest? FindRoot(out string problem)
    {
        var isShown = Value is not null ? Entries[0].Key.Span.SequenceEqual(Key.Span) : IsBetweenNeighbours();
        problem = Value is not null
            ? "the entry is another key's"
            : "the entries do not show that the key has no value: they are not those beside it";
        if (!isShown)
            return null;

        problem = "the path of an entry does not lead to the root of all entries";
        var root = Entries.IsEmpty ? MerkleTree.Empty : Entries[0].RootAmong(Count);
        if (root is null || Entries.Any(entry => entry.RootAmong(Count) != root))
            return null;
        problem = "";
        return root;
    }

    public byte[] StatementOf(Digest root) => SignedBytes.Entries(Chain, Epoch, Height, Block, Count, root);

    private bool IsBetweenNeighbours() => Entries switch
    {
        [] => Count == 0,
        [var only] => (only.Position == 0 && IsBefore(Key, only.Key)) || (only.Position == Count - 1 && IsBefore(only.Key, Key)),
        [var before, var after] => after.Position == before.Position + 1 && IsBefore(before.Key, Key) && IsBefore(Key, after.Key),
        _ => false,
    };

    private static bool IsBefore(ReadOnlyMemory<byte> one, ReadOnlyMemory<byte> other) => one.Span.SequenceCompareTo(other.Span) < 0;
}
