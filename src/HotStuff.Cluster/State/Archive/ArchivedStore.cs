using System.Collections.Concurrent;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// A store that deletes no committed block before the archive has it. Only <see cref="Prune"/> and <see cref="Restart"/> delete such
/// blocks. Thread-safe. It owns the store and the directory.
/// </summary>
internal sealed class ArchivedStore : IReplicaStore
{
    private readonly IReplicaStore _store;
    private readonly ArchiveDirectory _directory;
    private readonly Lock _archiving = new();
    private StoreException? _failure;
    private volatile StoreException? _lackOfSpace;
    private long _prunableBelow;
    private long _archived;

    public ArchivedStore(
        IReplicaStore store, ArchiveDirectory directory, Genesis genesis, KnownEpochs epochs, long fileBytes = Archiver.DefaultFileBytes)
    {
        (_store, _directory) = (store, directory);
        Archiver = new Archiver(directory.FullName, genesis, store, epochs, Warnings.Enqueue)
        {
            FileBytes = fileBytes,
            Disk = directory.Disk,
        };
    }

    public Archiver Archiver { get; }

    /// <summary>The node's checksums, which the archive gets with the blocks.</summary>
    public StoredChecksums? Checksums { get; set; }

    /// <summary>Lines for the node's log, which does not exist yet when the store is opened.</summary>
    public ConcurrentQueue<string> Warnings { get; } = new();

    public ArchiveStatus Status => new(_directory.FullName, new Height(Volatile.Read(ref _archived)));

    /// <summary>Whether the last step found no space. The store keeps its blocks until a step succeeds.</summary>
    public bool IsFull => _lackOfSpace is not null;

    public Height CommittedHeight => _store.CommittedHeight;

    public Height OldestHeight => _store.OldestHeight;

    public IReadOnlyList<Evidence> Evidence => _store.Evidence;

    public IReadOnlyList<Handover> Handovers => _store.Handovers;

    public QuorumCertificate? LastCertificate => _store.LastCertificate;

    public bool WasStoppedCleanly => _store.WasStoppedCleanly;

    public bool IsBlank { get => _store.IsBlank; set => _store.IsBlank = value; }

    public ISnapshotStore Snapshots => _store.Snapshots;

    /// <summary>Copies some blocks to the archive, and returns whether more can be copied at once.</summary>
    /// <exception cref="StoreException">The disk has failed, or the archive is damaged, missing or of another chain.</exception>
    public bool ArchiveSome()
    {
        lock (_archiving)
        {
            // A failure may have left a part of a record, or bytes that are not on disk. Only the next start repairs that.
            if (_failure is not null)
                throw _failure;
            try
            {
                _directory.RequireInPlace();
                var hasMore = Archiver.Step();
                // Only a step shows that the files are of this chain.
                _directory.Claim();
                using (var folder = new ChecksumFolder(_directory.FullName))
                    Checksums?.CopyTo(folder);
                Volatile.Write(ref _prunableBelow, Archiver.PrunableBelow.Number);
                Volatile.Write(ref _archived, Archiver.Archived.Number);
                if (IsFull)
                    Warnings.Enqueue($"the archive in {_directory.FullName} has space again, and is catching up");
                _lackOfSpace = null;
                return hasMore;
            }
            catch (IOException e) when (FileErrors.IsDiskFull(e))
            {
                // All members' archives grow alike, so stopping here could halt the chain.
                Volatile.Write(ref _prunableBelow, 0);
                Archiver.Close();
                var problem = _directory.Unwritable(e, stopsNode: false);
                if (!IsFull)
                    Warnings.Enqueue($"{problem.Message}. The data directory keeps all blocks until you free some space");
                _lackOfSpace = problem;
                return false;
            }
            catch (Exception e)
            {
                Volatile.Write(ref _prunableBelow, 0);
                throw _failure = e as StoreException ?? _directory.Unwritable(e);
            }
        }
    }

    public void Prune(Height below) => _store.Prune(new Height(Math.Min(below.Number, Volatile.Read(ref _prunableBelow))));

    /// <summary>Blocks until the archive has all committed blocks. That is rare, and the archive is usually up to date by then.</summary>
    public void Restart(Block root)
    {
        lock (_archiving)
        {
            while (ArchiveSome())
                continue;
            if (_lackOfSpace is { } full)
                throw new StoreException($"{full.Message}. A snapshot must replace blocks that it lacks: free space and start again", full);
            _store.Restart(root);
        }
    }

    public SafetyRecord? LoadRecord() => _store.LoadRecord();

    public Block? Find(BlockId id) => _store.Find(id);

    public Block? FindCommitted(Height height) => _store.FindCommitted(height);

    public IReadOnlyList<Block> Uncommitted() => _store.Uncommitted();

    public void Persist(SafetyRecord record, params ReadOnlySpan<Block> blocks) => _store.Persist(record, blocks);

    public void Put(IReadOnlyList<Block> blocks) => _store.Put(blocks);

    public void Commit(IReadOnlyList<Block> blocks) => _store.Commit(blocks);

    public void Commit(IReadOnlyList<Block> blocks, QuorumCertificate? certificate) => _store.Commit(blocks, certificate);

    public void Keep(Handover handover) => _store.Keep(handover);

    public bool Keep(Evidence evidence) => _store.Keep(evidence);

    public void TrustRecord(bool isLatest) => _store.TrustRecord(isLatest);

    public void Flush() => _store.Flush();

    public void Dispose()
    {
        using (_store)
        using (_directory)
            Archiver.Dispose();
    }
}

/// <summary>Where a node's archive is, and the last block that it has on disk.</summary>
internal sealed record ArchiveStatus(string Directory, Height Height);
