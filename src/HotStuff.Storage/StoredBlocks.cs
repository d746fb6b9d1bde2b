namespace HotStuff.Storage;

/// <summary>The stored chain. Reads are thread-safe; callers serialize writes and <see cref="Uncommitted"/>.</summary>
internal sealed class StoredBlocks
{
    private const int PrunedAtOnce = 256;
    private const long CachedBytes = 16 * 1024 * 1024;

    private static readonly byte[] CertificateKey = "certificate"u8.ToArray();

    private readonly RocksDatabase _database;
    private readonly BlockTable _table;
    private readonly Block _genesis;
    private readonly BlockCache _recent = new(CachedBytes);
    private readonly UncommittedIds _uncommitted = new();
    private BlockId _tip;
    private long _committedHeight;
    private long _oldestHeight = 1;

    public StoredBlocks(RocksDatabase database, BlockFiles files, ChainId chain, ProtocolLimits limits)
    {
        _database = database;
        _table = new BlockTable(database, files, chain, limits);
        _genesis = Block.Genesis(chain);
        _tip = _genesis.Id;
        if (_table.LastCommitted is { } last)
        {
            _committedHeight = last.Number;
            _tip = FindCommitted(last)!.Id;
        }

        if (_table.FirstCommitted is { } first)
            _oldestHeight = first.Number;
        foreach (var (height, id) in _table.From(CommittedHeight.Next))
            _uncommitted.Add(height, id);
    }

    public Height CommittedHeight => new(Interlocked.Read(ref _committedHeight));

    public Height OldestHeight => new(Interlocked.Read(ref _oldestHeight));

    public QuorumCertificate? LastCertificate
    {
        get
        {
            ReadOnlyMemory<byte> encoded = _database.Get(CertificateKey, _database.Record);
            // The stored certificate counts only if it is for the last committed block. Later commits may have come without one.
            return CertificateCodec.TryRead(ref encoded) is { } certificate && certificate.Block == _tip ? certificate : null;
        }
    }

    public Block? Find(BlockId id) => id == _genesis.Id ? _genesis : _recent.Find(id) ?? _table.Find(id);

    public Block? FindCommitted(Height height)
    {
        if (height == Height.Genesis)
            return _genesis;
        if (height > CommittedHeight || height < OldestHeight)
            return null;
        if (_table.FindCommitted(height) is not { } id)
        {
            // The block may have been pruned meanwhile.
            return height < OldestHeight
                ? null
                : throw _database.Damaged($"it has no entry for the committed block at {height}");
        }

        return _recent.Find(id) ?? _table.Find(height, id) ?? (height < OldestHeight ? null : throw _table.Missing(height, id));
    }

    public IReadOnlyList<Block> Uncommitted() =>
        [.. _uncommitted.All.Select(at => _recent.Find(at.Id) ?? _table.Find(at.Height, at.Id) ?? throw _table.Missing(at.Height, at.Id))];

    public void Put(IReadOnlyList<Block> blocks)
    {
        List<Block> added = [.. blocks.Where(IsNew).DistinctBy(block => block.Id)];
        if (added.Count == 0)
            return;
        using var batch = _database.NewBatch();
        Add(batch, added, Survives.Crash);
    }

    /// <summary>Adds the new blocks to a write batch and writes it.</summary>
    public void Write(WriteBatch batch, ReadOnlySpan<Block> blocks, Survives survives)
    {
        var added = new List<Block>();
        foreach (var block in blocks)
        {
            if (IsNew(block) && added.TrueForAll(other => other.Id != block.Id))
                added.Add(block);
        }

        Add(batch, added, survives);
    }

    public void Commit(IReadOnlyList<Block> blocks, QuorumCertificate? certificate)
    {
        StoreErrors.ThrowUnlessNext(blocks, CommittedHeight, _tip);
        if (blocks.Count == 0)
            return;

        using var batch = _database.NewBatch();
        foreach (var block in blocks)
            _table.Commit(batch, block);
        if (certificate is not null)
            batch.Put(CertificateKey, CertificateCodec.Encode(certificate), _database.Record);
        List<(Height Height, BlockId Id)> losers = [.. _uncommitted.Losers(blocks)];
        foreach (var loser in losers)
            _table.Delete(batch, loser.Height, loser.Id);

        // No response depends on the commit of an empty block, and the next commit implies it. An opening block also begins an epoch.
        var mayWait = blocks.All(block => block is { IsEmpty: true, IsOpening: false });
        Add(batch, [.. blocks.Where(IsNew)], mayWait ? Survives.CleanStop : Survives.Crash);
        foreach (var loser in losers)
            _recent.Remove(loser.Id);
        _uncommitted.Forget(blocks);
        _tip = blocks[^1].Id;
        Interlocked.Exchange(ref _committedHeight, blocks[^1].Height.Number);
    }

    public bool PruneSome(Height end)
    {
        // A restart from a checkpoint may have come between two steps.
        if (OldestHeight >= end)
            return false;
        var next = new Height(Math.Min(end.Number, OldestHeight.Number + PrunedAtOnce));
        using var batch = _database.NewBatch();
        Forget(batch, OldestHeight, next);
        // Publish first, so readers do not mistake pruning for corruption.
        Interlocked.Exchange(ref _oldestHeight, next.Number);
        _database.Write(batch, Survives.Crash);
        return true;
    }

    public void DropFilesBelow(Height height) => _table.DropFilesBelow(height);

    public void Restart(Block root, Survives survives)
    {
        StoreErrors.ThrowUnlessAbove(root, CommittedHeight);
        using var batch = _database.NewBatch();
        Forget(batch, Height.Genesis, root.Height.Next);
        _table.Commit(batch, root);
        _uncommitted.TakeUpTo(root.Height);
        Interlocked.Exchange(ref _oldestHeight, root.Height.Number);
        Add(batch, [root], survives);
        _uncommitted.Forget([root]);
        _tip = root.Id;
        Interlocked.Exchange(ref _committedHeight, root.Height.Number);
        DropFilesBelow(root.Height);
    }

    // Unknown blocks up to the committed height can never commit.
    private bool IsNew(Block block) => block.Height > CommittedHeight && !_uncommitted.Contains(block.Height, block.Id);

    private void Add(WriteBatch batch, List<Block> added, Survives survives)
    {
        foreach (var block in added)
            _table.Put(batch, block, isFlushed: survives == Survives.PowerLoss);
        _database.Write(batch, survives);
        foreach (var block in added)
        {
            _uncommitted.Add(block.Height, block.Id);
            _recent.Add(block);
        }
    }

    private void Forget(WriteBatch batch, Height from, Height end)
    {
        foreach (var id in _table.Delete(batch, from, end))
            _recent.Remove(id);
    }
}

/// <summary>Stored blocks and their indexes. Thread-safe.</summary>
internal sealed class BlockTable(RocksDatabase database, BlockFiles files, ChainId chain, ProtocolLimits limits)
{
    public Height? FirstCommitted => database.First(database.Committed) is { } first ? RocksKeys.ReadHeight(first) : null;

    public Height? LastCommitted => database.Last(database.Committed) is { } last ? RocksKeys.ReadHeight(last.Key) : null;

    public Block? Find(BlockId id)
    {
        Span<byte> key = stackalloc byte[Digest.Size];
        id.Hash.CopyTo(key);
        if (ReadHeight(key) is not { } height)
            return null;
        if (Find(height, id) is { } block)
            return block;

        // A commit may have deleted the block between the reads.
        return ReadHeight(key) is null ? null : throw Missing(height, id);
    }

    public Block? Find(Height height, BlockId id)
    {
        Span<byte> key = stackalloc byte[RocksKeys.BlockSize];
        if (database.Get(RocksKeys.Write(key, height, id), database.Blocks) is not { } value)
            return null;
        var block = Block.TryDecode(chain, limits, BlockFiles.IsPlace(value) ? files.Read(value) : value);
        if (block is not null && block.Id == id && block.Height == height)
            return block;
        // The block may have been pruned meanwhile, and its file reused.
        if (ReadHeight(key[RocksKeys.HeightSize..]) is null)
            return null;
        var how = BlockFiles.IsPlace(value) ? $"it is not in the file {BlockFiles.NameOf(value)}"
            : block is null ? "it is malformed" : "it is another block";
        throw StoreErrors.Damaged($"Block {id} {height} in {database.Path}", how);
    }

    public BlockId? FindCommitted(Height height) =>
        database.Get(RocksKeys.Of(height), database.Committed) is { Length: Digest.Size } id ? new BlockId(new Digest(id)) : null;

    public IEnumerable<(Height Height, BlockId Id)> From(Height height) =>
        database.Keys(RocksKeys.Of(height), null, int.MaxValue, database.Blocks).Select(key => RocksKeys.ReadBlock(key));

    public StoreException Missing(Height height, BlockId id) => database.Damaged($"block {id} {height} is missing");

    /// <remarks>A file costs an fsync, so only writes that are fsynced anyway use one.</remarks>
    public void Put(WriteBatch batch, Block block, bool isFlushed)
    {
        var usesFile = isFlushed && limits.Format.AllowsBlockFiles && block.Size > VoteLog.MaxBatchBytes;
        Span<byte> key = stackalloc byte[RocksKeys.BlockSize];
        RocksKeys.Write(key, block.Height, block.Id);
        batch.Put(key, usesFile ? files.Write(batch, block) : block.Encoded.Span, database.Blocks);
        batch.Put(key[RocksKeys.HeightSize..], key[..RocksKeys.HeightSize], database.Heights);
    }

    public void Commit(WriteBatch batch, Block block)
    {
        Span<byte> key = stackalloc byte[RocksKeys.BlockSize];
        RocksKeys.Write(key, block.Height, block.Id);
        batch.Put(key[..RocksKeys.HeightSize], key[RocksKeys.HeightSize..], database.Committed);
    }

    public void Delete(WriteBatch batch, Height height, BlockId id)
    {
        Span<byte> key = stackalloc byte[RocksKeys.BlockSize];
        RocksKeys.Write(key, height, id);
        batch.Delete(key, database.Blocks);
        batch.Delete(key[RocksKeys.HeightSize..], database.Heights);
    }

    /// <summary>
    /// Unindexes the blocks in a half-open range and returns their ids. <see cref="DropFilesBelow"/> reclaims the space: tombstones would
    /// make the next file span all heights and force a full compaction.
    /// </summary>
    public IReadOnlyList<BlockId> Delete(WriteBatch batch, Height from, Height end)
    {
        var (first, last) = (RocksKeys.Of(from), RocksKeys.Of(end));
        var blocks = database.Keys(first, last, int.MaxValue, database.Blocks);
        foreach (var key in blocks)
            batch.Delete(key.AsSpan(RocksKeys.HeightSize), database.Heights);
        foreach (var key in database.Keys(first, last, int.MaxValue, database.Committed))
            batch.Delete(key, database.Committed);
        return [.. blocks.Select(key => RocksKeys.ReadBlock(key).Id)];
    }

    public void DropFilesBelow(Height height) => database.DropFilesBelow(RocksKeys.Of(height), database.Blocks);

    private Height? ReadHeight(ReadOnlySpan<byte> id) =>
        database.Get(id, database.Heights) is { } height ? RocksKeys.ReadHeight(height) : null;
}

/// <summary>Cache of recently written blocks, saving reads and decoding. Thread-safe.</summary>
internal sealed class BlockCache(long maxBytes)
{
    // Small blocks take several times their size in objects, and each of those makes a full garbage collection longer.
    public const int MaxBlocks = 512;

    private readonly Lock _gate = new();
    private readonly Dictionary<BlockId, Block> _blocks = [];
    private readonly Queue<Block> _order = [];
    private long _bytes;

    public Block? Find(BlockId id)
    {
        lock (_gate)
            return _blocks.GetValueOrDefault(id);
    }

    public void Add(Block block)
    {
        lock (_gate)
        {
            if (!_blocks.TryAdd(block.Id, block))
                return;
            _order.Enqueue(block);
            _bytes += block.Size;
            while (_bytes > maxBytes || _order.Count > MaxBlocks)
            {
                var oldest = _order.Dequeue();
                _bytes -= oldest.Size;

                // A re-added block is queued twice; drop only the matching instance.
                if (_blocks.TryGetValue(oldest.Id, out var current) && ReferenceEquals(current, oldest))
                    _blocks.Remove(oldest.Id);
            }
        }
    }

    // A removed block's bytes count against the cache's limit until its entry is evicted.
    public void Remove(BlockId id)
    {
        lock (_gate)
            _blocks.Remove(id);
    }
}
