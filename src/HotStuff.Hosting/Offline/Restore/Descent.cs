using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Offline;

/// <summary>Follows the parent hashes from a certified block through all copies, as far down as they reach.</summary>
internal sealed class Descent(CertifiedBlock top, EpochChain epochs, RestoreOptions options)
{
    private readonly HashSet<BlockId> _passed = [];

    public CertifiedBlock Top => top;

    /// <summary>The highest block that the options keep; null if the copies do not reach down to it.</summary>
    public CertifiedBlock? Kept { get; private set; }

    /// <summary>The blocks from <see cref="Kept"/> down.</summary>
    public List<BlockRun> Runs { get; } = [];

    /// <summary>The commands above <see cref="Kept"/>, including retries.</summary>
    public long DroppedCommands { get; private set; }

    /// <summary>The blocks from <see cref="Top"/> down.</summary>
    public List<BlockRun> AllRuns { get; } = [];

    /// <summary>The block that ends the latest epoch, although no copy proves that the next one began.</summary>
    public Block? Closing { get; private set; }

    /// <summary>The height of the lowest block that was found.</summary>
    public Height Bottom { get; private set; } = top.Height.Next;

    /// <summary>Whether one of the watched blocks is on the way.</summary>
    public bool Passes(BlockId watched) => _passed.Contains(watched);

    public void Run(CombinedBlocks blocks, IReadOnlySet<BlockId> watched, WorkProgress progress)
    {
        var certificate = top.Certificate;
        while (Bottom > Height.Genesis && blocks.Find(new Height(Bottom.Number - 1), certificate.Block) is var (run, found))
        {
            foreach (var block in Enumerable.Reverse(found))
            {
                Visit(block, blocks.OpeningCertificateOf(block) ?? certificate);
                if (watched.Contains(block.Id))
                    _passed.Add(block.Id);
                certificate = block.Justify;
            }

            if (found.FindLast(block => block.Height <= Kept?.Height) is { } last)
                Runs.Add(run.UpTo(last));
            AllRuns.Add(run.UpTo(found[^1]));
            Bottom = run.Low;
            progress.Count("verified", "blocks", top.Height.Number - Bottom.Number);
        }
    }

    private void Visit(Block block, QuorumCertificate certificate)
    {
        if (Backup.IsClosing(block, epochs))
            Closing = block;
        if (Kept is not null || EpochChange.In(block) is not null)
            return;
        // A salvage must name a QC. In the one-round protocol, a child may carry statuses instead.
        if (options.Keeps(block) && epochs.History.IsSigned(certificate))
            Kept = new CertifiedBlock(block.Height, block.Time, certificate);
        else
            DroppedCommands += block.CommandCount;
    }
}
