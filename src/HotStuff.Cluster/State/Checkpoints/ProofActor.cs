using Akka.Actor;
using Akka.Event;
using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// Serves proofs of key values at the latest checkpoints. It reads snapshots from disk, so it does not delay execution. Merkle trees are
/// built only on demand. Incremental snapshots need no tree: the replica reads the key and signs its value.
/// </summary>
internal sealed class ProofActor(ProofActor.Setup setup) : UntypedActor
{
    // Entries read per actor run. Requests are answered between runs.
    private const int EntriesPerRun = 4096;

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly List<CheckpointTree> _trees = [];
    private Setup _setup = setup;
    private (SnapshotManifest Manifest, EntryTreeBuilder Entries)? _building;
    private Digest? _unreadable;

    /// <summary>The actor's dependencies. <paramref name="State"/> is null if the state machine does not support proofs.</summary>
    public sealed record Setup(
        IProvableState? State,
        ChainId Chain,
        Epoch Epoch,
        IReplicaSigner Signer,
        ISnapshotStore Snapshots,
        Func<Epoch, ProtocolLimits> LimitsIn,
        IStateBackend Backend)
    {
        public SigningScope Scope => new(Chain, LimitsIn(Epoch).HistoryId);
    }

    public static Props Props(Setup setup) => ActorProps.Of(() => new ProofActor(setup));

    protected override void PostStop() => _building?.Entries.Dispose();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case AskProofs ask:
                var proofs = Prove(ask.Key, ask.Checkpoints);
                Sender.Tell(new QueryAnswered(ask.Asker, ask.Id, Height.Genesis, proofs.ToByteArray()));
                break;
            case ReadMore:
                ReadEntries();
                break;
            case CurrentEpoch current:
                _setup = _setup with { Epoch = current.Configuration.Epoch, Signer = current.StatementSigner };
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private KeyProofs Prove(ReadOnlyMemory<byte> key, int checkpoints)
    {
        if (_setup.State is not { } state)
            return new KeyProofs { Lack = KeyProofs.Types.Lack.Entries };
        var latest = _setup.Snapshots.All.TakeLast(checkpoints).Select(snapshot => snapshot.Manifest).Reverse().ToList();
        if (latest.Count == 0)
            return new KeyProofs { Lack = KeyProofs.Types.Lack.Checkpoint };
        if (latest.Exists(manifest => manifest.Digest == _unreadable))
            return new KeyProofs { Lack = KeyProofs.Types.Lack.Entries };

        var paged = latest.FindAll(manifest => !_setup.Backend.FormatOf(manifest).ContainsEntries);
        var missing = latest.Except(paged).FirstOrDefault(manifest => !_trees.Exists(tree => tree.Manifest.Digest == manifest.Digest));
        if (_building is null && missing is not null)
            Begin(missing, state);
        var proofs = new KeyProofs();
        if (paged.Count == latest.Count)
            _trees.Clear();
        var byTrees = _trees.ToList().Select(tree => Try(tree.Manifest, () => tree.Prove(key, _setup)));
        foreach (var proof in paged.Select(manifest => SignValue(manifest, key)).Concat(byTrees).OfType<KeyProof>())
        {
            if (proofs.CalculateSize() + proof.CalculateSize() < ClientConnection.MaxRepliesBytes)
                proofs.Proofs.Add(proof);
        }

        return proofs;
    }

    private KeyProof? SignValue(SnapshotManifest manifest, ReadOnlyMemory<byte> key)
    {
        if (!_setup.Backend.FormatOf(manifest).TryLookUp(manifest, key, out var value))
            return null;
        var signed = new StateProofContent
        {
            Chain = _setup.Chain,
            Epoch = _setup.Epoch,
            Height = manifest.Height,
            Block = manifest.Block,
            Key = key,
            IsValueSigned = true,
            SignedValue = value,
        };
        return KeyProofValues.ToWire(signed, _setup.Signer, _setup.Scope);
    }

    private void Begin(SnapshotManifest manifest, IProvableState state)
    {
        if (Try(manifest, () => CheckpointTree.Begin(manifest, state, _setup)) is not { } entries)
            return;
        _building = (manifest, entries);
        Self.Tell(new ReadMore());
    }

    private void ReadEntries()
    {
        if (_building is not { } building)
            return;
        if (Try(building.Manifest, () => building.Entries.Read(EntriesPerRun)) is { } done)
        {
            End();
            _trees.Add(new CheckpointTree(building.Manifest, done));
            _trees.Sort((a, b) => b.Manifest.Height.CompareTo(a.Manifest.Height));
            if (_trees.Count > KeyProofValues.MaxCheckpoints)
                _trees.RemoveAt(KeyProofValues.MaxCheckpoints);
        }
        else if (_building is not null)
        {
            Self.Tell(new ReadMore());
        }
    }

    /// <summary>
    /// Reads a snapshot; null on an exception. Reading changes no state, and if a failure stopped the node, one client could stop all
    /// replicas.
    /// </summary>
    private T? Try<T>(SnapshotManifest manifest, Func<T?> read)
        where T : class
    {
        try
        {
            return read();
        }
        catch (Exception exception)
        {
            _trees.RemoveAll(tree => tree.Manifest.Digest == manifest.Digest);
            if (_building?.Manifest.Digest == manifest.Digest)
                End();
            // A snapshot pruned meanwhile is no failure.
            if (_setup.Snapshots.All.Any(snapshot => snapshot.Manifest.Digest == manifest.Digest))
            {
                _unreadable = manifest.Digest;
                _log.Warning(
                    exception, "the entries in the snapshot at height {0} cannot be read: no values are proven", manifest.Height.Number);
            }

            return null;
        }
    }

    private void End()
    {
        _building?.Entries.Dispose();
        _building = null;
    }

    private sealed record ReadMore;
}
