using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>
/// Consecutive blocks in a file or store, few enough to hold in memory. A list of runs lets a reader walk a long history in both
/// directions.
/// </summary>
/// <param name="Source">The name of the copy, for messages.</param>
/// <param name="Low">The height of the first block.</param>
/// <param name="Parent">The parent of the first block.</param>
/// <param name="High">The height of the last block.</param>
/// <param name="Top">The last block.</param>
/// <param name="Reader">Reads unverified blocks from the first one on.</param>
internal sealed record BlockRun(string Source, Height Low, BlockId Parent, Height High, BlockId Top, Func<IEnumerable<Block?>> Reader)
{
    public const int MaxBlocks = 1024;
    public const int MaxBytes = 4 * 1024 * 1024;

    public int Count => (int)(High.Number - Low.Number + 1);

    public static BlockRun Of(string source, Block first, Func<IEnumerable<Block?>> reader) =>
        new(source, first.Height, first.Parent, first.Height, first.Id, reader);

    public BlockRun UpTo(Block last) => this with { High = last.Height, Top = last.Id };

    public bool IsContinuedBy(Block next) => next.Parent == Top && next.Height > High && next.Height == High.Next;

    /// <summary>The blocks, oldest first. Their hashes are checked on each read, because the file may have changed.</summary>
    public List<Block> Read()
    {
        var blocks = Reader().Take(Count).OfType<Block>().ToList();
        return blocks.Count == Count && blocks[^1].Id == Top && blocks.Zip(blocks.Skip(1)).All(pair => pair.Second.Parent == pair.First.Id)
            ? blocks
            : throw new StoreException($"{Source} changed while it was read, between the blocks {Low.Number} and {High.Number}");
    }
}
