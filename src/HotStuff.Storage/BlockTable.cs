using HotStuff.Consensus;
using RocksDbSharp;

namespace HotStuff.Storage;

/// <summary>Stored blocks and their indexes. Thread-safe.</summary>
internal sealed class BlockTable(RocksDatabase database, ChainId chain, ProtocolLimits limits)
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

        // A commit may have deleted it between the reads.
        return ReadHeight(key) is null ? null : throw Missing(height, id);
    }

    public Block? Find(Height height, BlockId id)
    {
        Span<byte> key = stackalloc byte[RocksKeys.BlockSize];
        if (database.Get(RocksKeys.Write(key, height, id), database.Blocks) is not { } encoded)
            return null;
        var block = Block.TryDecode(chain, limits, encoded);
        if (block is null || block.Id != id || block.Height != height)
            throw StoreErrors.Damaged($"Block {id} {height} in {database.Path}", block is null ? "it is malformed" : "it is another block");
        return block;
    }

    public BlockId? FindCommitted(Height height) =>
        database.Get(RocksKeys.Of(height), database.Committed) is { Length: Digest.Size } id ? new BlockId(new Digest(id)) : null;

    public IEnumerable<(Height Height, BlockId Id)> From(Height height) =>
        database.Keys(RocksKeys.Of(height), null, int.MaxValue, database.Blocks).Select(key => RocksKeys.ReadBlock(key));

    public StoreException Missing(Height height, BlockId id) => database.Damaged($"block {id} {height} is missing");

    public void Put(WriteBatch batch, Block block)
    {
        Span<byte> key = stackalloc byte[RocksKeys.BlockSize];
        RocksKeys.Write(key, block.Height, block.Id);
        batch.Put(key, block.Encoded.Span, database.Blocks);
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
