using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;

namespace HotStuff.StateStore;

/// <summary>
/// Keeps the entries of a <see cref="ReplicatedState"/> in a database, and takes its snapshots from copies of that database.
/// </summary>
/// <remarks>
/// A state on disk always has a database. A state in memory has one only for incremental snapshots, or from a clean stop to the next
/// start, and reads it only at startup.
/// </remarks>
internal sealed class StoredState : IStateBackend
{
    private const string Live = "live";
    private const string Next = "next";
    private const string Scratch = "scratch";

    // A digest takes a scan of all entries, during which commands wait.
    private const long MaxDigestBytes = 32 * 1024 * 1024;

    // Replaying a byte of commands takes about as long as saving this many bytes of entries.
    private const int SavedBytesPerReplayedByte = 16;

    // Creating a database takes about as long as replaying this many bytes of commands.
    private const int DatabaseWeight = 1024 * 1024;

    // Saving an entry takes as long as this many more bytes would.
    private const int EntryWeight = 128;

    // A larger state in memory could not be saved within the time that a host allows for a shutdown.
    private const long MaxSavedBytes = 512 * 1024 * 1024;

    private readonly Setup _setup;
    private readonly EntryStore _entries;
    private readonly ChangedKeys _changedKeys = new();
    private readonly StateWriter _writer;
    private readonly ReadAhead? _readAhead;
    private readonly CheckpointPace _pace;
    private readonly IWorker _checkpointThread;
    private readonly PagedFormat _paged;
    private readonly SavedFeed? _feed;

    // Finding out a snapshot's format takes a read of its first chunk.
    private readonly ConditionalWeakTable<SnapshotManifest, ICheckpointFormat> _formats = [];
    private readonly CancellationTokenSource _ending = new();
    private string _liveName = Live;
    private IStoredEntries? _live;
    private volatile ExceptionDispatchInfo? _failure;
    private Height _committedAtStart;
    private bool _isSuspect;
    private volatile bool _isDistrusted;

    // The last block that was executed to its end. If the state has a later one, a command has thrown.
    private Block? _completed;

    // The length of the last page index written. Used on the checkpoint thread.
    private (BlockId Block, long Bytes)? _lastIndex;

    public StoredState(Setup setup)
    {
        _setup = setup;
        _entries = setup.State.Stored!.Store;
        _writer = new StateWriter(setup, _changedKeys, Fail);
        _readAhead = setup.IsOnDisk ? new ReadAhead(setup.State.Stored, setup.Store, setup.Runtime) : null;
        _checkpointThread = setup.Runtime.CreateWorker("checkpoints", Fail);
        _pace = new CheckpointPace(setup.Runtime.Time, _checkpointThread.Sleep);
        Checkpoints = new Checkpoints(setup.Disk, setup.Store.Snapshots, setup.Chain, setup.State.LimitsIn)
        {
            Damaged = Fail,
            HasPeers = setup.HasPeers,
        };
        _paged = new PagedFormat(Checkpoints, setup.Runtime);
        _feed = setup.State.Stored is KeyValueStore store ? new SavedFeed(setup.Disk, store.Changes) : null;
    }

    /// <summary>The dependencies. The state machine must be an <see cref="IStoredMachine"/> in its initial state.</summary>
    public sealed record Setup(ReplicatedState State, ChainId Chain, IReplicaStore Store, IStateDisk Disk, bool IsOnDisk)
    {
        public HostRuntime Runtime { get; init; } = HostRuntime.Default;

        /// <summary>Receives the height of a snapshot that turns out to be damaged.</summary>
        public Action<Height> SnapshotDamaged { get; init; } = _ => { };

        /// <summary>Whether other replicas can repair a checkpoint.</summary>
        public bool HasPeers { get; init; } = true;

        /// <summary>Bytes of changes that trigger a write batch.</summary>
        public long BatchBytes { get; init; } = 32 * 1024 * 1024;

        /// <summary>Overrides the number of commands that triggers a write batch.</summary>
        public long? BatchCommands { get; init; }

        /// <summary>Lets a test crash the process at a write.</summary>
        public Action<StatePoint> Passes { get; init; } = _ => { };
    }

    /// <summary>Thread-safe.</summary>
    public Checkpoints Checkpoints { get; }

    public Action? Failed { get; set; }

    public string? Damage => Checkpoints.Damage;

    private bool IsPaged => _setup.State.Limits.PagedCheckpoints;

    /// <summary>
    /// Resumes from the last write batch if its block is committed and the database is not suspect, and otherwise from a snapshot.
    /// </summary>
    public void Start(Height committed, Action<Height>? check = null)
    {
        var disk = _setup.Disk;
        _committedAtStart = committed;
        _isSuspect = disk.IsSuspect;
        foreach (var name in disk.Names.Where(name => name is not (Live or SavedFeed.Name) && !Checkpoints.IsKept(name) && IsOwn(name)))
            disk.Delete(name);
        if (check is not null && FindSavedHeight() is { } saved && _setup.Store.Snapshots.All.All(snapshot => snapshot.Height != saved))
            CheckOnCopy(saved, check);
        _entries.Load = Load;
        if (!TryResume(Resume))
            StartFromSnapshot(committed);
        else if (_live is null)
            DeleteLive();

        _feed?.Load(resumed: _completed?.Id);
        if (_isSuspect)
        {
            _setup.Runtime.Reached(RarePath.DamagedStateDistrusted);
            disk.IsSuspect = _isSuspect = _isDistrusted = false;
        }

        if (disk.Names.Count > 0)
            _checkpointThread.Run(Checkpoints.Prune);
    }

    public bool TryRestore(SnapshotManifest snapshot) =>
        _setup.Store.Snapshots.TryRead(snapshot, _setup.SnapshotDamaged, contents => TryRestore(snapshot, contents));

    public void AfterBlock(Block block)
    {
        ThrowIfFailed();
        _completed = block;
        if (!block.IsEmpty)
            _pace.NoteCommands();
        // Filters take longer to pay off than the replay at startup lasts.
        if (block.Height >= _committedAtStart)
            (_live as OverlayEntries)?.UseFilter(_setup.Disk);
        _readAhead?.IsPaused = _live is OverlayEntries { FindsNothing: true };
        _readAhead?.Follow(block.Height);
        if (IsPaged)
            AddDatabase();
        if (_live is not null)
            _writer.AfterBlock(block, _live);
    }

    public void ReadAhead(Block block) => _readAhead?.Add(block);

    public TimeSpan TakePause() => _live is null ? TimeSpan.Zero : _writer.TakePause(_live.Database);

    public Digest? Digest() => !_setup.IsOnDisk || _live is OverlayEntries { Bytes: <= MaxDigestBytes } ? _setup.State.Digest() : null;

    public ICheckpointFormat FormatOf(SnapshotManifest snapshot) =>
        _formats.GetValue(snapshot, stored => Checkpoints.Has(stored) || Checkpoints.IsPaged(stored) ? _paged : FullFormat.Instance);

    public SnapshotSource BeginSnapshot(CancellationToken cancellation)
    {
        if (_live is null && !IsPaged)
            return new SnapshotSource(_setup.State.BeginSnapshot(), Thread: null);
        AddDatabase();
        var (last, isPaged) = (_setup.State.Last!, IsPaged);
        var name = isPaged ? Checkpoints.NameOf(last.Height, last.Id) : $"whole-{last.Height.Number}";
        var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _ending.Token);
        PageIndexSnapshot? index = null;
        Checkpoints.Reserve(name);
        var linked = _writer.Write(_live!, database =>
        {
            Checkpoints.Free(name);
            database.Link(name);
            _setup.Passes(StatePoint.AfterLink);
        });
        var snapshot = _setup.State.BeginSnapshot(new CheckpointSnapshot(Open, Begin, End), isPaged);
        return new SnapshotSource(new PacedSnapshot(snapshot, _pace), _checkpointThread);

        IEntryDatabase Open()
        {
            _writer.WaitFor(linked);
            linked.GetAwaiter().GetResult();
            return _setup.Disk.OpenToRead(name);
        }

        IStateSnapshot Begin(IEntryDatabase copy) => isPaged
            ? index = new PageIndexSnapshot(new CopiedEntries(copy, _pace, ending.Token), FindEarlier(last.Height))
            : new EntrySnapshot(new CopiedEntries(copy, _pace, ending.Token), _entries.Format);

        void End(bool isComplete)
        {
            _writer.WaitFor(linked);
            ending.Dispose();
            if (isComplete && index is not null)
                _lastIndex = (last.Id, index.Length);
            Checkpoints.Release(name, isComplete: isComplete && isPaged);
            Checkpoints.Prune();
        }
    }

    public void Prune()
    {
        if (_setup.Disk.Names.Count == 0)
            return;
        _checkpointThread.Run(Checkpoints.Prune);
        _checkpointThread.Run(Checkpoints.DropSources);
    }

    public void SaveForRestart()
    {
        if (_failure is not null || _isDistrusted || _completed is null || _completed != _setup.State.Last || !_setup.State.CanResume)
            return;
        _ending.Cancel();
        if (_entries.Stored is MemoryEntries memory && IsWorthSaving(memory))
            AddDatabase();
        // A database that is behind would make the write wait for a compaction.
        if (_live is null || _live.Database.Backlog > 0)
            return;
        _writer.WaitFor(_writer.Write(_live));
        ThrowIfFailed();
        _feed?.Save(_completed.Id);
    }

    public void Distrust() => _setup.Disk.IsSuspect = _isDistrusted = true;

    public void ThrowIfFailed() => _failure?.Throw();

    /// <summary>Call it after all actors have stopped.</summary>
    public void Dispose()
    {
        _ending.Cancel();
        _writer.Dispose();
        _checkpointThread.Dispose();
        _readAhead?.Dispose();
        Checkpoints.Dispose();
        _live?.Database.Dispose();
        _ending.Dispose();
    }

    /// <summary>Whether this class created the name. An operator's copies and <c>lost+found</c> are left alone.</summary>
    private static bool IsOwn(string name) => name.Split('.') is [var stem, .. var endings]
        && (stem is Live or Next or Scratch or SavedFeed.Name || stem.StartsWith("whole-", StringComparison.Ordinal)
            || Checkpoints.IsOwn(stem))
        && Array.TrueForAll(endings, ending => ending == "tmp" || RocksDisk.MarksDeletion($".{ending}"));

    /// <summary>Restores a snapshot; false if it holds a page index and its entries are absent or damaged.</summary>
    /// <exception cref="InvalidDataException">The snapshot is invalid or unreadable.</exception>
    private bool TryRestore(SnapshotManifest manifest, Stream snapshot)
    {
        var isAbsent = false;
        try
        {
            _setup.State.Restore(snapshot, _setup.Chain, index =>
            {
                isAbsent = !TryRestorePages(manifest, index);
                if (isAbsent)
                    throw new InvalidDataException($"The entries of {manifest} are not stored.");
            });
        }
        catch (InvalidDataException) when (isAbsent)
        {
            return false;
        }

        _setup.Runtime.Reached(RarePath.SnapshotRestored);
        _changedKeys.Reset(manifest.Height);
        // A fetched snapshot may have replaced a different one of the same block.
        _checkpointThread.Run(() => _lastIndex = null);
        if (_live is not null)
            _ = _writer.Write(_live);
        return true;
    }

    private bool IsWorthSaving(MemoryEntries memory)
    {
        var replay = _setup.State.ReplayBytesFrom(_setup.Store.Snapshots.All is [.., var newest] ? newest.Height : Height.Genesis);
        var bytes = memory.Bytes + (memory.Count * EntryWeight);
        return bytes <= MaxSavedBytes && replay >= DatabaseWeight + (bytes / SavedBytesPerReplayedByte);
    }

    private void StartFromSnapshot(Height highest)
    {
        DeleteLive();
        if (_setup.IsOnDisk)
            AddDatabase();
        this.RestoreNewest(_setup.Store.Snapshots, highest);
    }

    /// <summary>Leaves the state initial again.</summary>
    private void CheckOnCopy(Height saved, Action<Height> check)
    {
        var initial = new ArrayBufferWriter<byte>();
        _setup.State.Snapshot(initial);
        (_liveName, _entries.Load) = (Scratch, Load);
        try
        {
            StartFromSnapshot(saved);
            check(saved);
        }
        finally
        {
            DeleteLive();
            (_liveName, _entries.Load, _completed) = (Live, null, null);
        }

        _setup.State.Restore(initial.WrittenSpan, _setup.Chain);
    }

    private Height? FindSavedHeight()
    {
        Height? saved = null;
        TryResume((_, last) =>
        {
            saved = last.Height;
            return false;
        });
        return saved;
    }

    private bool Resume(IEntryDatabase database, Block last)
    {
        var keepsDatabase = _setup.IsOnDisk || _setup.State.LimitsIn(last.Epoch).PagedCheckpoints;
        _entries.Stored = keepsDatabase ? Use(database, CopyOf(database)) : CopyOf(database)!;
        _completed = last;
        var checkpoint = _setup.Store.Snapshots.All.LastOrDefault(snapshot => snapshot.Height <= last.Height);
        _changedKeys.Resume(database.Notes, checkpoint?.Height ?? last.Height, last);
        _setup.Runtime.Reached(RarePath.StateResumed);
        return true;
    }

    /// <summary>Offers the saved state, if it is usable, and returns whether that was accepted.</summary>
    private bool TryResume(Func<IEntryDatabase, Block, bool> accept)
    {
        if (_isSuspect || !_setup.Disk.Has(Live))
            return false;
        IEntryDatabase? database = null;
        try
        {
            database = _setup.Disk.Open(Live);
            return _setup.State.TryResume(
                database.ReadProgress(),
                _setup.Chain,
                last => _setup.Store.FindCommitted(last.Height)?.Id == last.Id && accept(database, last));
        }
        catch (StoreException exception) when (exception.IsDamagedState)
        {
            Distrust();
            _isSuspect = true;
            return false;
        }
        finally
        {
            if (_live is null)
                database?.Dispose();
        }
    }

    private bool TryRestorePages(SnapshotManifest manifest, Stream index)
    {
        _setup.Disk.Delete(Next);
        if (!Checkpoints.TryLink(manifest, Next, _isSuspect ? Page.ReadAll(index) : null))
            return false;
        MemoryEntries? copy;
        try
        {
            using var linked = _setup.Disk.OpenToRead(Next);
            copy = CopyOf(linked);
        }
        catch (StoreException exception) when (exception.IsDamagedState)
        {
            return Checkpoints.GiveUp(manifest, (exception.InnerException ?? exception).Message);
        }

        _entries.Stored = Install(copy);
        return true;
    }

    private IEntries Load(IEnumerable<SnapshotEntry> entries)
    {
        if (_setup.IsOnDisk)
        {
            Fill(loader =>
            {
                foreach (var entry in entries)
                    loader.Add(entry.Key.Span, entry.Value.Span);
            });
            return Install(copy: null);
        }

        var loaded = _entries.InMemory(entries);
        DeleteLive();
        return loaded;
    }

    /// <summary>Writes a state in memory to a new database. Commands wait meanwhile.</summary>
    private void AddDatabase()
    {
        if (_entries.Stored is not MemoryEntries memory)
            return;
        Fill(loader =>
        {
            using var entry = memory.OpenCursor();
            for (entry.Seek([]); entry.IsValid; entry.Next())
                loader.Add(entry.Key, entry.Value);
        });
        _entries.Stored = Install(_setup.IsOnDisk ? null : memory);
        _changedKeys.Reset(_setup.State.Height);
    }

    private void Fill(Action<EntryLoader> add)
    {
        _setup.Disk.Delete(Next);
        using var database = _setup.Disk.Open(Next);
        using var loader = new EntryLoader(database);
        add(loader);
        loader.Commit();
    }

    private IStoredEntries Install(MemoryEntries? copy)
    {
        DeleteLive();
        _setup.Disk.Rename(Next, _liveName);
        return Use(_setup.Disk.Open(_liveName), copy);
    }

    private IStoredEntries Use(IEntryDatabase database, MemoryEntries? copy)
    {
        _readAhead?.Use(database);
        return _live = copy is null ? new OverlayEntries(database, Fail) : new MirroredEntries(database, copy);
    }

    private void DeleteLive()
    {
        _writer.Drain();
        _readAhead?.Use(null);
        _live?.Database.Dispose();
        _live = null;
        _setup.Disk.Delete(_liveName);
    }

    private MemoryEntries? CopyOf(IEntryDatabase database)
    {
        if (_setup.IsOnDisk)
            return null;
        var copy = _entries.InMemory([]);
        using var entry = database.OpenPass(CancellationToken.None);
        for (entry.Seek([]); entry.IsValid; entry.Next())
            copy.Put(entry.Key, entry.Value);
        return copy;
    }

    /// <summary>The newest index below a height, with the keys changed since; null if a full scan is necessary.</summary>
    private (IEnumerable<Page>, IEnumerable<ChangedRange>)? FindEarlier(Height height)
    {
        if (_setup.Store.Snapshots.All.LastOrDefault(snapshot => snapshot.Height < height)?.Manifest is not { } earlier)
            return null;
        var changed = _changedKeys.Between(earlier.Height, height);
        _changedKeys.Forget(earlier.Height);
        var indexBytes = _lastIndex is var (block, bytes) && block == earlier.Block ? bytes : default(long?);
        return changed is not null && Checkpoints.IsPaged(earlier) ? (Checkpoints.PagesOf(earlier, indexBytes), changed) : null;
    }

    private void Fail(Exception exception)
    {
        _failure ??= ExceptionDispatchInfo.Capture(exception);
        try
        {
            if (exception is StoreException { IsDamagedState: true })
                Distrust();
        }
        catch (StoreException)
        {
            // The damage will be detected again after the next restart.
        }

        Failed?.Invoke();
    }
}
