using HotStuff.Consensus;
using RocksDbSharp;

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

    public StoredBlocks(RocksDatabase database, ChainId chain, ProtocolLimits limits)
    {
        _database = database;
        _table = new BlockTable(database, chain, limits);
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

    /// <inheritdoc cref="IBlockStore.CommittedHeight"/>
    public Height CommittedHeight => new(Interlocked.Read(ref _committedHeight));

    /// <inheritdoc cref="IBlockStore.OldestHeight"/>
    public Height OldestHeight => new(Interlocked.Read(ref _oldestHeight));

    /// <inheritdoc cref="IReplicaStore.LastCertificate"/>
    public QuorumCertificate? LastCertificate
    {
        get
        {
            ReadOnlyMemory<byte> encoded = _database.Get(CertificateKey, _database.Record);
            // Later commits may have come without one.
            return CertificateCodec.TryRead(ref encoded) is { } certificate && certificate.Block == _tip ? certificate : null;
        }
    }

    /// <inheritdoc cref="IBlockStore.Find"/>
    public Block? Find(BlockId id) => id == _genesis.Id ? _genesis : _recent.Find(id) ?? _table.Find(id);

    /// <inheritdoc cref="IBlockStore.FindCommitted"/>
    public Block? FindCommitted(Height height)
    {
        if (height == Height.Genesis)
            return _genesis;
        if (height > CommittedHeight || height < OldestHeight)
            return null;
        if (_table.FindCommitted(height) is not { } id)
        {
            // It may have been pruned meanwhile.
            return height < OldestHeight
                ? null
                : throw _database.Damaged($"it does not say what is committed at {height}");
        }

        return _recent.Find(id) ?? _table.Find(height, id) ?? (height < OldestHeight ? null : throw _table.Missing(height, id));
    }

    /// <inheritdoc cref="IBlockStore.Uncommitted"/>
    public IReadOnlyList<Block> Uncommitted() =>
        [.. _uncommitted.All.Select(at => _recent.Find(at.Id) ?? _table.Find(at.Height, at.Id) ?? throw _table.Missing(at.Height, at.Id))];

    /// <inheritdoc cref="IBlockStore.Put"/>
    public void Put(IReadOnlyList<Block> blocks)
    {
        List<Block> added = [.. blocks.Where(IsNew).DistinctBy(block => block.Id)];
        if (added.Count == 0)
            return;
        using var batch = _database.NewBatch();
        Add(batch, added, flush: false);
    }

    /// <summary>Adds the new blocks to a batch and writes it.</summary>
    public void Write(WriteBatch batch, ReadOnlySpan<Block> blocks, bool flush)
    {
        var added = new List<Block>();
        foreach (var block in blocks)
        {
            if (IsNew(block) && added.TrueForAll(other => other.Id != block.Id))
                added.Add(block);
        }

        Add(batch, added, flush);
    }

    /// <inheritdoc cref="IReplicaStore.Commit"/>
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

        Add(batch, [.. blocks.Where(IsNew)], flush: false);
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
        _database.Write(batch, flush: false);
        return true;
    }

    /// <inheritdoc cref="BlockTable.DropFilesBelow"/>
    public void DropFilesBelow(Height height) => _table.DropFilesBelow(height);

    /// <inheritdoc cref="IBlockStore.Restart"/>
    public void Restart(Block root, bool flush)
    {
        StoreErrors.ThrowUnlessAbove(root, CommittedHeight);
        using var batch = _database.NewBatch();
        Forget(batch, Height.Genesis, root.Height.Next);
        _table.Commit(batch, root);
        _uncommitted.TakeUpTo(root.Height);
        Interlocked.Exchange(ref _oldestHeight, root.Height.Number);
        Add(batch, [root], flush);
        _uncommitted.Forget([root]);
        _tip = root.Id;
        Interlocked.Exchange(ref _committedHeight, root.Height.Number);
        DropFilesBelow(root.Height);
    }

    // Unknown blocks up to the committed height can never commit.
    private bool IsNew(Block block) => block.Height > CommittedHeight && !_uncommitted.Contains(block.Height, block.Id);

    private void Add(WriteBatch batch, List<Block> added, bool flush)
    {
        foreach (var block in added)
            _table.Put(batch, block);
        _database.Write(batch, flush);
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
