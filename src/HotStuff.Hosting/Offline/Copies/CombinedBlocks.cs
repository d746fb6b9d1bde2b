using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Offline;

/// <summary>A block that some copy has, with a QC whose signatures are valid. It may still be of an abandoned history.</summary>
internal sealed record CertifiedBlock(Height Height, DateTimeOffset? Time, QuorumCertificate Certificate)
{
    public Epoch Epoch => Certificate.Statement.Epoch;

    public BlockId Id => Certificate.Block;

    /// <summary>A QC extends every block that was committed in an earlier view, whereas a fork can have the greater height.</summary>
    public (Epoch, Step) Rank => (Epoch, Certificate.Step);
}

/// <summary>The blocks of all copies. They are looked up by their hashes, so it does not matter who supplied one.</summary>
internal sealed class CombinedBlocks
{
    private readonly Dictionary<long, List<BlockRun>> _byHeight = [];
    private readonly EpochChain _epochs;
    private readonly WorkProgress _progress;
    private (BlockRun? Run, List<Block> Blocks) _loaded;
    private long _checked;

    public CombinedBlocks(IReadOnlyList<ChainCopy> copies, EpochChain epochs, WorkProgress progress)
    {
        (_epochs, _progress) = (epochs, progress);
        Add(Block.Genesis(epochs.Latest.ChainId));
        foreach (var run in copies.SelectMany(copy => copy.Runs))
            Add(run);
        // A node may have stopped between the end of an epoch and the opening block of the next.
        if (epochs.End?.Statement is { } end && Find(end.Height, end.Closing) is (_, [.., var closing]))
            Add(Block.Opening(epochs.Latest.ChainId, closing));
    }

    /// <summary>A run that has a block, and its blocks up to that one; null if no copy has it.</summary>
    public (BlockRun Run, List<Block> Blocks)? Find(Height height, BlockId id) =>
        _byHeight.GetValueOrDefault(height.Number / BlockRun.MaxBlocks, [])
            .OrderBy(run => (!ReferenceEquals(run, _loaded.Run), run.Low)).FirstOrDefault(run => Has(run, height, id)) is { } found
            ? (found, Load(found).FindAll(block => block.Height <= height))
            : null;

    /// <summary>The highest certified block of each connected part of a copy, the newest first.</summary>
    public List<CertifiedBlock> HeadsOf(ChainCopy copy)
    {
        var heads = copy.Certificates.ConvertAll(offered => Certify(copy, offered.Height, offered.Certificate));
        BlockId? covered = null;
        foreach (var run in Enumerable.Reverse(copy.Runs))
        {
            var head = run.Top == covered
                ? null
                : Enumerable.Reverse(Load(run)).Select(block => CertifiedBy(copy, block)).FirstOrDefault(found => found is not null);
            if (head is not null || run.Top == covered)
                covered = run.Parent;
            heads.Add(head);
        }

        if (_epochs.End is { } end && (copy.Handovers.Any(handover => handover.End.Statement == end.Statement)
            || copy.Runs.Exists(run => Has(run, end.Statement.Height, end.Statement.Closing))))
        {
            heads.Add(Certify(copy, end.Statement.Height.Next, end.Opening));
        }

        return [.. heads.OfType<CertifiedBlock>().OrderByDescending(head => head.Rank)];
    }

    /// <summary>The QC of an opening block, which is the end of the epoch before it; null for other blocks.</summary>
    public QuorumCertificate? OpeningCertificateOf(Block block) =>
        _epochs.HandoverOf(new Epoch(block.Epoch.Number - 1))?.End is { } end && end.Statement.Opening == block.Id ? end.Opening : null;

    private CertifiedBlock? CertifiedBy(ChainCopy copy, Block block) => OpeningCertificateOf(block) is { } opening
        ? new CertifiedBlock(block.Height, block.Time, opening)
        : Certify(copy, new Height(block.Height.Number - 1), block.Justify);

    private CertifiedBlock? Certify(ChainCopy copy, Height height, QuorumCertificate certificate)
    {
        _progress.Count("verified", "certificates", ++_checked);
        if (_epochs.History.IsSigned(certificate))
            return Find(height, certificate.Block) is (_, [.., var block]) ? new CertifiedBlock(height, block.Time, certificate) : null;
        if (certificate.Statement.Phase == Phase.Status)
            return null;
        // The epochs that a restore gave up have other signatures, and may have higher numbers.
        if (_epochs.Latest.Limits.HistoryId != default)
            copy.Note($"its certificate of block {height.Number} is forged, or is of an epoch that was lost or that nothing proves");
        else if (!_epochs.History.Knows(certificate.Statement.Epoch))
            copy.Note(RestoreChoice.Unknown(certificate.Statement.Epoch));
        else
            copy.Note($"its certificate of block {height.Number} is forged");
        return null;
    }

    private bool Has(BlockRun run, Height height, BlockId id) => run.Low <= height && height <= run.High
        && (height == run.High ? run.Top : Load(run)[(int)(height.Number - run.Low.Number)].Id) == id;

    private List<Block> Load(BlockRun run) => (ReferenceEquals(run, _loaded.Run) ? _loaded : _loaded = (run, run.Read())).Blocks;

    private void Add(Block derived) => Add(BlockRun.Of("the epochs", derived, () => [derived]));

    private void Add(BlockRun run)
    {
        foreach (var bucket in new[] { run.Low, run.High }.Select(height => height.Number / BlockRun.MaxBlocks).Distinct())
        {
            if (!_byHeight.TryAdd(bucket, [run]))
                _byHeight[bucket].Add(run);
        }
    }
}
