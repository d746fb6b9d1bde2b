namespace HotStuff.Simulation;

/// <summary>
/// A simulated write-ahead log. <see cref="Persist"/> fsyncs all writes. A power failure may lose unsynced writes, newest first.
/// </summary>
internal sealed class SimulatedDisk(ChainId chain)
{
    private readonly Block _genesis = Block.Genesis(chain);
    private readonly Dictionary<BlockId, Block> _blocks = [];
    private readonly Dictionary<Height, int> _counts = [];
    private readonly List<Block> _committed = [];
    private readonly List<Write> _unflushed = [];
    private readonly List<Handover> _ends = [];
    private QuorumCertificate? _certificate;

    /// <summary>The last written record, or null.</summary>
    public SafetyRecord? Record { get; private set; }

    /// <summary>The committed blocks, oldest first, without the genesis block.</summary>
    public IReadOnlyList<Block> Committed => _committed;

    /// <summary>Handovers of past epochs.</summary>
    public IReadOnlyList<Handover> Ends => _ends;

    /// <summary>Number of writes not yet fsynced.</summary>
    public int Unflushed => _unflushed.Count;

    /// <summary>Writes the record and optional block, and fsyncs.</summary>
    public void Persist(SafetyRecord record, Block? block)
    {
        Record = record;
        if (block is not null)
            Add(block);
        _unflushed.Clear();
    }

    /// <summary>Writes an epoch's handover, committed opening block and initial record, and fsyncs.</summary>
    public void Begin(Block opening, Handover end)
    {
        _ends.Add(end);
        _committed.Add(opening);
        Persist(SafetyRecord.Initial(end.End.Opening), opening);
    }

    /// <summary>Writes a block without an fsync.</summary>
    public void Keep(Block block)
    {
        if (Add(block))
            _unflushed.Add(new Write([block], [], _committed.Count) { CertificateBefore = _certificate });
    }

    /// <summary>Commits blocks, oldest first, and drops their rivals without an fsync.</summary>
    public void Commit(IReadOnlyList<Block> blocks) => Commit(blocks, certificate: null);

    /// <summary>Also stores the last block's certificate.</summary>
    internal void Commit(IReadOnlyList<Block> blocks, QuorumCertificate? certificate)
    {
        var before = _committed.Count;
        var added = new List<Block>();
        var isDisputed = false;
        foreach (var block in blocks)
        {
            _committed.Add(block);
            if (Add(block))
                added.Add(block);
            isDisputed |= _counts[block.Height] > 1;
        }

        // Search for blocks of abandoned branches only if there may be any. Most commits have none, and skip this linear scan.
        var losers = isDisputed ? Losers(before) : [];
        foreach (var loser in losers)
            Remove(loser);
        _unflushed.Add(new Write(added, losers, before) { CertificateBefore = _certificate });
        _certificate = certificate;
    }

    /// <summary>Installs a fetched snapshot, represented by its blocks, and fsyncs.</summary>
    internal void Restart(IEnumerable<Block> blocks)
    {
        _committed.Clear();
        _committed.AddRange(blocks);
        Add(_committed[^1]);
        _unflushed.Clear();
    }

    /// <summary>Discards the newest unsynced writes, like a power failure.</summary>
    public void Lose(int writes)
    {
        for (; writes > 0; writes--)
        {
            var write = _unflushed[^1];
            _unflushed.RemoveAt(_unflushed.Count - 1);
            foreach (var block in write.Added)
                Remove(block);
            foreach (var block in write.Removed)
                Add(block);
            _certificate = write.CertificateBefore;
            _committed.RemoveRange(write.CommittedBefore, _committed.Count - write.CommittedBefore);
        }
    }

    /// <summary>Copies the disk, including unsynced writes.</summary>
    public SimulatedDisk Copy()
    {
        var copy = new SimulatedDisk(chain) { Record = Record, _certificate = _certificate };
        foreach (var block in _blocks.Values)
            copy.Add(block);
        copy._committed.AddRange(_committed);
        copy._ends.AddRange(_ends);
        return copy;
    }

    /// <summary>A stored block, or null.</summary>
    public Block? Find(BlockId id) => _blocks.TryGetValue(id, out var block) ? block : id == _genesis.Id ? _genesis : null;

    /// <summary>Reads a replica's startup state.</summary>
    public RecoveredState Recover()
    {
        var last = _committed.Count > 0 ? _committed[^1] : _genesis;
        var uncommitted = new List<Block>();
        foreach (var block in _blocks.Values)
        {
            if (block.Height > last.Height)
                uncommitted.Add(block);
        }

        // By height, like the real store, then by view for determinism.
        uncommitted.Sort((left, right) =>
            left.Height != right.Height ? left.Height.CompareTo(right.Height) : left.View.CompareTo(right.View));
        return new RecoveredState(Record ?? SafetyRecord.Initial(Block.GenesisCertificate(chain)), last, uncommitted)
        {
            Certificate = _certificate?.Block == last.Id ? _certificate : null,
            Ancestors = RecoveredState.AncestorsOf(last, Find),
        };
    }

    private List<Block> Losers(int before)
    {
        var losers = new List<Block>();
        foreach (var block in _blocks.Values)
        {
            var height = (int)block.Height.Number;
            if (height > before && height <= _committed.Count && _committed[height - 1].Id != block.Id)
                losers.Add(block);
        }

        return losers;
    }

    private bool Add(Block block)
    {
        if (!_blocks.TryAdd(block.Id, block))
            return false;
        _counts[block.Height] = _counts.GetValueOrDefault(block.Height) + 1;
        return true;
    }

    private void Remove(Block block)
    {
        if (_blocks.Remove(block.Id))
            _counts[block.Height]--;
    }

    private sealed record Write(IReadOnlyList<Block> Added, IReadOnlyList<Block> Removed, int CommittedBefore)
    {
        public QuorumCertificate? CertificateBefore { get; init; }
    }
}
