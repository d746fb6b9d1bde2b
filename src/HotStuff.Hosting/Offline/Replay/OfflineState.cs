using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>
/// The state on which all offline commands execute blocks: those of a stopped replica's data directory, of a backup, or of an archive. It
/// moves to disk as it grows, and compares each block with its stored checksum. The copies are not modified.
/// </summary>
internal sealed class OfflineState : IDisposable
{
    private readonly string _directory;
    private readonly ChainId _chain;
    private readonly ReplayOptions _options;

    // Holds an unpacked backup.
    private ScratchDirectory? _scratch;

    private OfflineState(Genesis genesis, string directory, IReplicaStore store, IStateMachine machine, ReplayOptions options)
    {
        (_directory, _chain, _options) = (directory, genesis.ChainId, options);
        (Store, Progress) = (store, options.Progress);
        Epochs = new KnownEpochs(genesis, Store.Handovers);
        State = CreateState(genesis, Epochs, machine, Progress);
        if (State.Stored?.Store is not { } entries)
            return;
        Entries = new ScratchEntries(entries, options.MaxMemoryBytes);
        entries.Load = Entries.Load;
    }

    public IReplicaStore Store { get; }

    public KnownEpochs Epochs { get; }

    public ReplicatedState State { get; }

    public WorkProgress Progress { get; }

    public ReplayCheck Checksums { get; } = new();

    /// <summary>Null if the state machine keeps its state itself.</summary>
    public ScratchEntries? Entries { get; }

    /// <summary>The first block beyond <see cref="ReplayOptions.Until"/>; null until there is one.</summary>
    public Block? StoppedAt { get; private set; }

    public bool HasStopped => StoppedAt is not null;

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

    /// <summary>The state before the first block, for the blocks of an archive.</summary>
    public static OfflineState OfGenesis(Genesis genesis, IStateMachine machine, ReplayOptions options) =>
        new(genesis, directory: "", new MemoryStore(genesis.ChainId), machine, options);

    /// <summary>Opens a data directory. The state is initial until <see cref="RestoreOldest"/>.</summary>
    /// <exception cref="HotStuffException">The files are missing, in use, damaged, or of another chain.</exception>
    public static OfflineState OfDirectory(Genesis genesis, string directory, IStateMachine machine, ReplayOptions options)
    {
        if (!HasStore(directory))
            throw new StoreException($"{directory} is not a replica's data directory") { IsWrongDirectory = true };
        EpochRules.RequireMachine(genesis.Limits, machine.StateMachineName);
        var store = ReplicaStores.Open(directory, Durability.Os, genesis.ChainId, genesis.Limits);
        var offline = new OfflineState(genesis, directory, store, machine, options);
        offline.Checksums.Add("the stored checksums", new ChecksumFolder(directory));
        return offline;
    }

    /// <summary>Verifies a backup, unpacks it into a temporary directory, and executes its blocks.</summary>
    /// <remarks>The state is the one that a restored chain would have, or with <paramref name="onlyCommitted"/> a proven one.</remarks>
    /// <exception cref="HotStuffException">The backup is invalid, or needs another program.</exception>
    public static OfflineState OfBackup(
        Genesis genesis, string file, IStateMachine machine, ReplayOptions? options = null, bool onlyCommitted = false)
    {
        options ??= new();
        using var stream = File.OpenRead(file);
        var backup = new Backup(stream, file, genesis, options.Progress);
        RequireMachine(backup.Epochs.Latest, machine);
        var scratch = ScratchDirectory.Create();
        OfflineState? offline = null;
        try
        {
            var data = scratch.PathOf("data");
            new Restoration(backup) { Progress = options.Progress }.Into(data, genesis);
            offline = OfDirectory(genesis, data, machine, options);
            offline._scratch = scratch;
            if (!onlyCommitted && backup.Head != backup.Committed)
                offline.Store.Commit([.. offline.Store.Uncommitted().Where(block => block.Height <= backup.Head.Height)]);
            offline.RestoreOldest();
            options.Loaded?.Invoke(offline.State);
            offline.ExecuteAll();
            return offline;
        }
        catch
        {
            ((IDisposable?)offline ?? scratch).Dispose();
            throw;
        }
    }

    /// <summary>Restores the oldest snapshot, unless the store has all blocks since genesis.</summary>
    public void RestoreOldest()
    {
        if (Store.OldestHeight <= Height.Genesis.Next)
            return;
        var oldest = Store.Snapshots.All.FirstOrDefault(snapshot => snapshot.Height.Next >= Store.OldestHeight)?.Manifest
            ?? throw new StoreException($"{_directory} has neither all blocks nor a snapshot");
        using var snapshot = new SnapshotStream(ReadChunk, oldest, start: 0);
        State.Restore(snapshot, _chain, _ => (Entries ?? throw new InvalidDataException("The state machine needs an IStateStore."))
            .Open(_directory, Checkpoints.NameOf(oldest.Height, oldest.Block), isTemporary: _scratch is not null));

        ReadOnlyMemory<byte>? ReadChunk(int index)
        {
            Progress.Bytes("loaded", oldest.StartOf(index), oldest.Size);
            return Store.Snapshots.ReadChunk(oldest.Digest, index) is { } bytes ? bytes : default(ReadOnlyMemory<byte>?);
        }
    }

    /// <summary>Executes the next block, unless the replay has stopped. If a snapshot is due afterwards, the caller must mark it.</summary>
    /// <exception cref="StoreException">The block has produced something else than its checksum says.</exception>
    public void Execute(Block block)
    {
        StoppedAt ??= _options.Until?.IsBefore(block) == true ? block : null;
        if (HasStopped)
            return;
        var outcome = BlockChecksums.Take(State, State.Execute(block)).Stored;
        if (!_options.IgnoresChecksums)
            Checksums.Check(block, outcome);
        Entries?.AfterBlock(block.Height);
    }

    /// <summary>Executes the remaining blocks of the store.</summary>
    public void ExecuteAll()
    {
        while (State.Height < Store.CommittedHeight && !HasStopped)
        {
            Progress.Count("executed", "blocks", State.Height.Number, Store.CommittedHeight.Number);
            Execute(Store.FindCommitted(State.Height.Next)
                ?? throw new StoreException($"{_directory} lacks the block at height {State.Height.Next.Number}"));
            if (State.IsSnapshotDue)
                State.MarkSnapshot();
        }
    }

    public void Dispose()
    {
        Entries?.Dispose();
        Store.Dispose();
        _scratch?.Dispose();
    }
}
