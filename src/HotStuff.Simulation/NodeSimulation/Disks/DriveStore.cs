using HotStuff.Storage;

namespace HotStuff.NodeSimulation;

/// <summary>
/// Stands in for the RocksDB store of one process. It syncs exactly the writes that <see cref="IReplicaStore"/> promises to.
/// </summary>
internal sealed class DriveStore : IReplicaStore
{
    private readonly Drive _drive;
    private readonly SimulatedProcess _process;
    private bool _isRecordTrusted;

    public DriveStore(Drive drive, SimulatedProcess process)
    {
        _drive = drive;
        _process = process;
        Snapshots = new DriveSnapshots(drive, process);
        _isRecordTrusted = WasStoppedCleanly = drive.WasStoppedCleanly;
        drive.WasStoppedCleanly = false;
    }

    public Durability Durability { get; init; } = Durability.Fsync;

    public Action<Block> Committed { get; init; } = _ => { };

    /// <summary>Called before the committed blocks below a height are deleted.</summary>
    public Action<Height> Deleting { get; init; } = _ => { };

    public Action<Evidence> Accused { get; init; } = _ => { };

    public ISnapshotStore Snapshots { get; }

    public bool WasStoppedCleanly { get; }

    public bool IsBlank { get => _drive.Blocks.IsBlank; set => Write(store => store.IsBlank = value, syncs: true); }

    public Height CommittedHeight => Blocks.CommittedHeight;

    public Height OldestHeight => Blocks.OldestHeight;

    public IReadOnlyList<Evidence> Evidence => Blocks.Evidence;

    public IReadOnlyList<Handover> Handovers => Blocks.Handovers;

    public QuorumCertificate? LastCertificate => Blocks.LastCertificate;

    private MemoryStore Blocks
    {
        get
        {
            _drive.Access(_process, isWrite: false);
            return _drive.Blocks;
        }
    }

    public SafetyRecord? LoadRecord() => Blocks.LoadRecord();

    public Block? Find(BlockId id) => Blocks.Find(id);

    public Block? FindCommitted(Height height) => Blocks.FindCommitted(height);

    public IReadOnlyList<Block> Uncommitted() => Blocks.Uncommitted();

    public void Persist(SafetyRecord record, params ReadOnlySpan<Block> blocks)
    {
        var copy = blocks.ToArray();
        Write(store => store.Persist(record, copy), syncs: Durability == Durability.Fsync);
    }

    public void Put(IReadOnlyList<Block> blocks)
    {
        Block[] copy = [.. blocks];
        Write(store => store.Put(copy), syncs: false);
    }

    public void Commit(IReadOnlyList<Block> blocks) => Commit(blocks, certificate: null);

    public void Commit(IReadOnlyList<Block> blocks, QuorumCertificate? certificate)
    {
        Block[] copy = [.. blocks];
        Write(store => store.Commit(copy, certificate), syncs: false);
        Array.ForEach(copy, Committed);
    }

    public void Restart(Block root)
    {
        Deleting(root.Height);
        Write(store => store.Restart(root), syncs: true);
        Committed(root);
    }

    public void Prune(Height below)
    {
        Deleting(below);
        Write(store => store.Prune(below), syncs: false);
    }

    public void Keep(Handover handover) => Write(store => store.Keep(handover), syncs: false);

    public bool Keep(Evidence evidence)
    {
        var before = Evidence.Count;
        Write(store => store.Keep(evidence), syncs: false);
        Accused(evidence);
        return Evidence.Count > before;
    }

    public void Flush() => Write(_ => { }, syncs: true);

    public void TrustRecord(bool isLatest) => _isRecordTrusted = isLatest;

    public void Dispose()
    {
        if (_process.IsDead || _drive.IsFull)
            return;
        _drive.Write(_ => { }, syncs: true);
        _drive.WasStoppedCleanly = _isRecordTrusted;
    }

    private void Write(Action<MemoryStore> write, bool syncs)
    {
        _drive.Access(_process, isWrite: true);
        _drive.Write(write, syncs);
    }
}
