namespace HotStuff.Storage;

/// <summary>RocksDB store, opened by one process at a time. Thread-safe: writes are serialized and do not block lookups.</summary>
/// <remarks>
/// Writes are atomic and share one log, so a crash loses only the latest ones. Commits remain a prefix, and a record keeps its block. With
/// <see cref="Durability.Fsync"/>, everything up to the last <see cref="Persist"/> survives.
/// </remarks>
internal sealed class RocksDbStore : IReplicaStore
{
    private static readonly byte[] BlankKey = "blank"u8.ToArray();

    private readonly RocksDatabase _database;
    private readonly ChainId _chain;
    private readonly Survives _recordSurvives;
    private readonly Lock _writing = new();
    private readonly StoredRecord _record;
    private readonly SnapshotFiles _snapshots;
    private readonly BlockFiles _files;
    private readonly StoredBlocks _blocks;
    private readonly EvidenceList _evidence = new();
    private ImmutableList<Handover> _handovers = [];
    private bool _isRecordTrusted;
    private volatile bool _isBlank;

    private RocksDbStore(RocksDatabase database, ChainId chain, ProtocolLimits limits, bool flushes)
    {
        _database = database;
        _chain = chain;
        _recordSurvives = flushes ? Survives.PowerLoss : Survives.Crash;
        _isRecordTrusted = database.WasStoppedCleanly;
        _isBlank = database.Get(BlankKey, database.Meta) is not null;
        _record = new StoredRecord(database, chain);
        _snapshots = new SnapshotFiles(Path.Combine(database.Path, "snapshots"), chain, flushes);
        _files = new BlockFiles(database);
        // Decode stored blocks with the widest limits, since they already passed those of their own epoch.
        _blocks = new StoredBlocks(database, _files, chain, limits.Largest);
        _files.RequireFrom(_blocks.OldestHeight);
        while (database.Get(RocksKeys.OfHandover(_handovers.Count), database.Record) is { } encoded)
        {
            _handovers = _handovers.Add(
                HandoverCodec.TryDecode(encoded) ?? throw database.Damaged("its record of the end of an epoch is malformed"));
        }

        foreach (var encoded in database.Values(database.Evidence))
            _evidence.Load(EvidenceCodec.TryDecode(chain, encoded) ?? throw database.Damaged("its evidence is malformed"));
    }

    public Height CommittedHeight => _blocks.CommittedHeight;

    public Height OldestHeight => _blocks.OldestHeight;

    public bool WasStoppedCleanly => _database.WasStoppedCleanly;

    public bool IsBlank
    {
        get => _isBlank;
        set
        {
            lock (_writing)
            {
                using var batch = _database.NewBatch();
                if (value)
                    batch.Put(BlankKey, Array.Empty<byte>(), _database.Meta);
                else
                    batch.Delete(BlankKey, _database.Meta);
                _database.Write(batch, _recordSurvives);
                _isBlank = value;
            }
        }
    }

    public ISnapshotStore Snapshots => _snapshots;

    public IReadOnlyList<Evidence> Evidence => _evidence.All;

    public IReadOnlyList<Handover> Handovers => _handovers;

    /// <summary>Opens or creates a store and binds it permanently to <paramref name="replica"/>, unless null.</summary>
    /// <exception cref="StoreException">As for the other overload, or the store belongs to another replica.</exception>
    public static RocksDbStore Open(string path, ChainId chain, ReplicaId? replica, ProtocolLimits limits, Durability durability)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        ArgumentNullException.ThrowIfNull(limits);
        if (durability == Durability.Memory)
            throw new ArgumentException($"Durability {durability} requires {nameof(MemoryStore)}.", nameof(durability));

        var flushes = durability == Durability.Fsync;
        var database = RocksDatabase.Open(path, chain, replica, flushes);
        try
        {
            return new RocksDbStore(database, chain, limits, flushes);
        }
        catch
        {
            database.Dispose();
            throw;
        }
    }

    public SafetyRecord? LoadRecord() => _record.Load();

    public void Persist(SafetyRecord record, params ReadOnlySpan<Block> blocks)
    {
        var encoded = SafetyRecordCodec.Encode(_chain, record);
        lock (_writing)
        {
            using var batch = _database.NewBatch();
            _record.Put(batch, encoded);
            _blocks.Write(batch, blocks, _recordSurvives);
            _record.Advance();
        }
    }

    public void Flush() => _database.Flush(_recordSurvives);

    public void TrustRecord(bool isLatest)
    {
        lock (_writing)
            _isRecordTrusted = isLatest;
    }

    public void Put(IReadOnlyList<Block> blocks)
    {
        lock (_writing)
            _blocks.Put(blocks);
    }

    public QuorumCertificate? LastCertificate => _blocks.LastCertificate;

    public void Commit(IReadOnlyList<Block> blocks) => Commit(blocks, certificate: null);

    public void Commit(IReadOnlyList<Block> blocks, QuorumCertificate? certificate)
    {
        lock (_writing)
            _blocks.Commit(blocks, certificate);
    }

    public void Prune(Height below)
    {
        var end = below > CommittedHeight ? CommittedHeight : below;
        while (PruneSome(end))
        {
        }

        _blocks.DropFilesBelow(end);
        lock (_writing)
            _files.FreeBelow(end);
    }

    public void Restart(Block root)
    {
        lock (_writing)
            _blocks.Restart(root, _recordSurvives);
    }

    public void Keep(Handover handover)
    {
        lock (_writing)
        {
            using var batch = _database.NewBatch();
            batch.Put(RocksKeys.OfHandover(_handovers.Count), HandoverCodec.Encode(handover), _database.Record);
            StoreIdentity.PutFormat(batch, _database);
            _database.Write(batch, Survives.Crash);
            _handovers = _handovers.Add(handover);
            _evidence.EndEpoch();
        }
    }

    public bool Keep(Evidence evidence)
    {
        lock (_writing)
        {
            using var batch = _database.NewBatch();
            if (_evidence.Add(evidence) is not { } number)
                return false;
            batch.Put(RocksKeys.Of(number), EvidenceCodec.Encode(_chain, evidence), _database.Evidence);
            _database.Write(batch, Survives.Crash);
            return true;
        }
    }

    public Block? Find(BlockId id) => _blocks.Find(id);

    public Block? FindCommitted(Height height) => _blocks.FindCommitted(height);

    public IReadOnlyList<Block> Uncommitted()
    {
        lock (_writing)
            return _blocks.Uncommitted();
    }

    /// <summary>Closes the store. Later calls throw <see cref="ObjectDisposedException"/>.</summary>
    public void Dispose()
    {
        _snapshots.Dispose();
        lock (_writing)
        {
            _record.NoteGeneration();
            if (_isRecordTrusted)
                MarkCleanStop();
            _database.Dispose();
            _files.Dispose();
        }
    }

    // Prunes a few blocks. It holds the write lock, so small steps keep the writers' waits short.
    private bool PruneSome(Height end)
    {
        lock (_writing)
            return _blocks.PruneSome(end);
    }

    private void MarkCleanStop()
    {
        _isRecordTrusted = false;
        try
        {
            CleanStop.Leave(_database);
        }
        catch (StoreException)
        {
            // Without the marker, the next recovery merely waits longer.
        }
    }
}
