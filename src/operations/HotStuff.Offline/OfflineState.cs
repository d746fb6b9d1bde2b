using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>
/// A state machine on the blocks of a stopped replica's data directory, or of a backup. The blocks, snapshots and entries are not modified.
/// </summary>
internal sealed class OfflineState : IDisposable
{
    private const long CacheBytes = 256 * 1024 * 1024;

    private readonly string _directory;
    private readonly ChainId _chain;
    private ScratchDirectory? _scratch;
    private IEntryDatabase? _entries;

    /// <summary>Opens a data directory. The state is initial until <see cref="RestoreOldest"/>.</summary>
    /// <exception cref="HotStuffException">The files are missing, in use, damaged, or of another chain.</exception>
    public OfflineState(Genesis genesis, string directory, IStateMachine machine, WorkProgress? progress = null)
    {
        if (!HasStore(directory))
            throw new StoreException($"{directory} is not a replica's data directory") { IsWrongDirectory = true };
        EpochRules.RequireMachine(genesis.Limits, machine.StateMachineName);
        (_directory, _chain) = (directory, genesis.ChainId);
        Store = ReplicaStores.Open(directory, Durability.Os, genesis.ChainId, genesis.Limits);
        Epochs = new KnownEpochs(genesis, Store.Handovers);
        Progress = progress ?? WorkProgress.None;
        State = CreateState(genesis, Epochs, machine, progress);
    }

    public IReplicaStore Store { get; }

    public KnownEpochs Epochs { get; }

    public ReplicatedState State { get; }

    public WorkProgress Progress { get; }

    /// <summary>Check this first, because opening a store would create one in any directory.</summary>
    public static bool HasStore(string directory) => File.Exists(Path.Combine(directory, "CURRENT"));

    /// <summary>The state skips ordered reads, because most work needs only their effect on the state.</summary>
    public static ReplicatedState CreateState(Genesis genesis, KnownEpochs epochs, IStateMachine machine, WorkProgress? progress = null) =>
        new(machine, genesis.Limits, genesis.ChainId, new ClientKeys().Verify)
        {
            VersionIn = epoch => epochs.Chain.Find(epoch)?.StateMachineVersion ?? 1,
            LimitsIn = epochs.LimitsIn,
            Inspector = { Names = () => epochs.Names },
            Guard = { Running = progress?.Running ?? RunningRequest.InMemory(), SkipsReadsOf = _ => true },
        };

    public static void RequireMachine(EpochConfiguration epoch, IStateMachine machine)
    {
        EpochRules.RequireMachine(epoch.Limits, machine.StateMachineName);
        if (epoch.StateMachineVersion > machine.LatestVersion)
        {
            throw new StoreException($"epoch {epoch.Epoch.Number} uses version {epoch.StateMachineVersion} of the rules, "
                + $"but the program supports only versions up to {machine.LatestVersion}");
        }
    }

    /// <summary>Verifies a backup, unpacks it into a temporary directory, and executes its blocks.</summary>
    /// <remarks>The state is the one that a restored chain would have, or with <paramref name="onlyCommitted"/> a proven one.</remarks>
    /// <exception cref="HotStuffException">The backup is invalid, or needs a later version of the state machine.</exception>
    public static OfflineState OfBackup(
        Genesis genesis, string file, IStateMachine machine, WorkProgress? progress = null, bool onlyCommitted = false)
    {
        progress ??= WorkProgress.None;
        using var stream = File.OpenRead(file);
        var backup = new Backup(stream, file, genesis, progress);
        RequireMachine(backup.Epochs.Latest, machine);
        var scratch = ScratchDirectory.Create();
        OfflineState? offline = null;
        try
        {
            var data = scratch.PathOf("data");
            new Restoration(backup) { Progress = progress }.Into(data, genesis);
            offline = new OfflineState(genesis, data, machine, progress);
            if (!onlyCommitted && backup.Head != backup.Committed)
                offline.Store.Commit([.. offline.Store.Uncommitted().Where(block => block.Height <= backup.Head.Height)]);
            offline.RestoreOldest();
            offline.ExecuteAll();
            offline._scratch = scratch;
            return offline;
        }
        catch
        {
            offline?.Dispose();
            scratch.Dispose();
            throw;
        }
    }

    /// <summary>Restores the oldest snapshot, unless the store has all blocks since genesis.</summary>
    public void RestoreOldest()
    {
        if (Store.OldestHeight <= Height.Genesis.Next)
            return;
        var disk = new RocksDisk(Path.Combine(_directory, "state"), CacheBytes);
        var oldest = Store.Snapshots.All.FirstOrDefault(snapshot => snapshot.Height.Next >= Store.OldestHeight)?.Manifest
            ?? throw new StoreException($"{_directory} has neither all blocks nor a snapshot");
        using var snapshot = new SnapshotStream(ReadChunk, oldest, start: 0);
        var name = Checkpoints.NameOf(oldest.Height, oldest.Block);
        _entries = disk.Has(name) ? disk.OpenToRead(name) : null;
        // Changes stay in the overlay, which is never written to disk.
        State.Restore(snapshot, _chain, _ => (State.Stored ?? throw new InvalidDataException("The state machine needs an IStateStore."))
            .Store.Stored = new OverlayEntries(_entries ?? throw new StoreException($"{_directory} lacks state/{name}"), _ => { }));

        ReadOnlyMemory<byte>? ReadChunk(int index)
        {
            Progress.Bytes("loaded", oldest.StartOf(index), oldest.Size);
            return Store.Snapshots.ReadChunk(oldest.Digest, index) is { } bytes ? bytes : default(ReadOnlyMemory<byte>?);
        }
    }

    public void ExecuteAll()
    {
        while (State.Height < Store.CommittedHeight)
        {
            Progress.Count("executed", "blocks", State.Height.Number, Store.CommittedHeight.Number);
            State.Execute(Store.FindCommitted(State.Height.Next)
                ?? throw new StoreException($"{_directory} lacks the block at height {State.Height.Next.Number}"));
            if (State.IsSnapshotDue)
                State.MarkSnapshot();
        }
    }

    public void Dispose()
    {
        _entries?.Dispose();
        Store.Dispose();
        _scratch?.Dispose();
    }
}
