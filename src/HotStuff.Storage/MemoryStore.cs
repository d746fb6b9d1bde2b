namespace HotStuff.Storage;

/// <summary>Volatile store. Evicts the oldest committed blocks beyond a byte limit, but never the last. Thread-safe.</summary>
internal sealed class MemoryStore : IReplicaStore
{
    /// <summary>Default retention: 48 MiB.</summary>
    public const long DefaultRetainedBytes = 48L * 1024 * 1024;

    private readonly Lock _gate = new();
    private readonly Block _genesis;
    private readonly long _retainedBytes;
    private readonly Dictionary<BlockId, Block> _blocks = [];
    private readonly Dictionary<Height, Block> _committed = [];
    private readonly UncommittedIds _uncommitted = new();
    private readonly EvidenceList _evidence = new();
    private ImmutableList<Handover> _handovers = [];
    private SafetyRecord? _record;
    private QuorumCertificate? _certificate;
    private Block _tip;
    private Height _oldest = Height.Genesis.Next;
    private long _committedBytes;

    /// <summary>Creates a store retaining up to <paramref name="retainedBytes"/> (0 or more) of committed blocks.</summary>
    public MemoryStore(ChainId chain, long retainedBytes = DefaultRetainedBytes)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(retainedBytes);
        _genesis = Block.Genesis(chain);
        _tip = _genesis;
        _retainedBytes = retainedBytes;
    }

    public Height CommittedHeight
    {
        get
        {
            lock (_gate)
                return _tip.Height;
        }
    }

    public Height OldestHeight
    {
        get
        {
            lock (_gate)
                return _oldest;
        }
    }

    public bool IsBlank { get; set; }

    public ISnapshotStore Snapshots { get; } = new MemorySnapshots();

    public IReadOnlyList<Evidence> Evidence => _evidence.All;

    public IReadOnlyList<Handover> Handovers => _handovers;

    public void Keep(Handover handover)
    {
        lock (_gate)
            _handovers = _handovers.Add(handover);
        _evidence.EndEpoch();
    }

    public bool Keep(Evidence evidence) => _evidence.Add(evidence) is not null;

    public SafetyRecord? LoadRecord()
    {
        lock (_gate)
            return _record;
    }

    public void Persist(SafetyRecord record, params ReadOnlySpan<Block> blocks)
    {
        lock (_gate)
        {
            _record = record;
            foreach (var block in blocks)
                AddUncommitted(block);
        }
    }

    public Block? Find(BlockId id)
    {
        if (id == _genesis.Id)
            return _genesis;
        lock (_gate)
            return _blocks.GetValueOrDefault(id);
    }

    public Block? FindCommitted(Height height)
    {
        if (height == Height.Genesis)
            return _genesis;
        lock (_gate)
            return _committed.GetValueOrDefault(height);
    }

    public void Put(IReadOnlyList<Block> blocks)
    {
        lock (_gate)
        {
            foreach (var block in blocks)
                AddUncommitted(block);
        }
    }

    public QuorumCertificate? LastCertificate
    {
        get
        {
            lock (_gate)
                return _certificate?.Block == _tip.Id ? _certificate : null;
        }
    }

    public void Commit(IReadOnlyList<Block> blocks) => Commit(blocks, certificate: null);

    public void Commit(IReadOnlyList<Block> blocks, QuorumCertificate? certificate)
    {
        lock (_gate)
        {
            StoreErrors.ThrowUnlessNext(blocks, _tip.Height, _tip.Id);
            foreach (var (_, id) in _uncommitted.Losers(blocks))
                _blocks.Remove(id);
            _uncommitted.Forget(blocks);
            foreach (var block in blocks)
            {
                _blocks[block.Id] = block;
                _committed.Add(block.Height, block);
                _committedBytes += block.Size;
                (_tip, _certificate) = (block, certificate);
            }

            while (_committedBytes > _retainedBytes && _oldest < _tip.Height)
                DropOldest();
        }
    }

    public void Prune(Height below)
    {
        lock (_gate)
        {
            while (_oldest < below && _oldest < _tip.Height)
                DropOldest();
        }
    }

    public void Restart(Block root)
    {
        lock (_gate)
        {
            StoreErrors.ThrowUnlessAbove(root, _tip.Height);
            while (_oldest <= _tip.Height)
                DropOldest();
            foreach (var (_, id) in _uncommitted.TakeUpTo(root.Height))
                _blocks.Remove(id);
            _blocks[root.Id] = root;
            _committed.Add(root.Height, root);
            _committedBytes = root.Size;
            _tip = root;
            _oldest = root.Height;
        }
    }

    public IReadOnlyList<Block> Uncommitted()
    {
        lock (_gate)
            return [.. _uncommitted.All.Select(at => _blocks[at.Id])];
    }

    /// <summary>Does nothing, so tests can restart replicas on this store.</summary>
    public void Dispose()
    {
    }

    private void AddUncommitted(Block block)
    {
        if (block.Height > _tip.Height && _blocks.TryAdd(block.Id, block))
            _uncommitted.Add(block.Height, block.Id);
    }

    private void DropOldest()
    {
        if (_committed.Remove(_oldest, out var block))
        {
            _blocks.Remove(block.Id);
            _committedBytes -= block.Size;
        }

        _oldest = _oldest.Next;
    }
}
