using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>The Merkle tree over the entries of a checkpoint, and the snapshot that contains them.</summary>
internal sealed class CheckpointTree(SnapshotManifest manifest, EntryTree tree)
{
    private (Epoch Epoch, Signature Signature)? _signed;

    public SnapshotManifest Manifest => manifest;

    /// <exception cref="InvalidDataException">The snapshot is unreadable or pruned.</exception>
    public static EntryTreeBuilder Begin(SnapshotManifest manifest, IProvableState state, ProofActor.Setup setup)
    {
        using var whole = Open(setup.Snapshots, manifest, 0);
        var start = ReplicatedState.FindMachine(whole, setup.Chain, setup.LimitsIn);
        var entries = state is KeyValueStore ? new VisibleSnapshot(state) : state;
        return new EntryTreeBuilder(entries, Open(setup.Snapshots, manifest, start), start);
    }

    /// <summary>Creates a proof for a key, signed by this replica.</summary>
    /// <exception cref="InvalidDataException">The snapshot cannot be read any more.</exception>
    public KeyProof Prove(ReadOnlyMemory<byte> key, ProofActor.Setup setup)
    {
        var entries = tree.Prove(key, start => Open(setup.Snapshots, manifest, start));
        return KeyProofValues.ToWire(setup.Epoch, manifest.Height, manifest.Block, tree.Count, entries, Sign(setup));
    }

    private static SnapshotStream Open(ISnapshotStore snapshots, SnapshotManifest manifest, long start) =>
        snapshots.Open(manifest.Digest, start) ?? throw new InvalidDataException($"{manifest} is no longer stored.");

    private Signature Sign(ProofActor.Setup setup)
    {
        // Sign again in a new epoch, or if the last attempt got no signature because the signer process was unavailable.
        if (_signed is not { } signed || signed.Epoch != setup.Epoch || signed.Signature == Signature.None)
        {
            var statement = SignedBytes.Entries(setup.Chain, setup.Epoch, manifest.Height, manifest.Block, tree.Count, tree.Root);
            _signed = signed = (setup.Epoch, setup.Signer.Sign(setup.Scope.Bind(statement)));
        }

        return signed.Signature;
    }
}
