using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Offline;

/// <summary>
/// What a replica can be restored from: the epochs, a certified snapshot or genesis, and the blocks from there to a certified one. It reads
/// from a <see cref="Backup"/>, or from the copies of a <see cref="RestorePlan"/>.
/// </summary>
internal class RestorableChain
{
    private readonly IReadOnlyList<BlockRun> _newestFirst;

    public RestorableChain(
        EpochChain epochs, CertifiedSnapshot? snapshot, QuorumCertificate certificate, IReadOnlyList<BlockRun> newestFirst)
    {
        (Epochs, Snapshot, Certificate, _newestFirst) = (epochs, snapshot, certificate, newestFirst);
        Committed = FindCommitted() ?? snapshot?.ReadRoot() ?? Block.Genesis(epochs.Latest.ChainId);
        Last = ReadNewestFirst().FirstOrDefault(Committed);
        Head = ReadNewestFirst().TakeWhile(block => block.Height > Committed.Height).FirstOrDefault(block => !block.IsEmpty, Committed);
    }

    public EpochChain Epochs { get; }

    /// <summary>Null if the blocks begin at height 1.</summary>
    public CertifiedSnapshot? Snapshot { get; }

    public CheckpointCertificate? Checkpoint => Snapshot?.Checkpoint;

    /// <summary>The block from which a restored chain continues.</summary>
    public Block Last { get; }

    /// <summary>The QC of <see cref="Last"/>.</summary>
    public QuorumCertificate Certificate { get; }

    /// <summary>The newest block that is proven to be committed. The later ones are only certified.</summary>
    public Block Committed { get; }

    /// <summary>
    /// The last block whose commands a restore of the whole chain keeps. It may be only certified, although it was acknowledged: replicas
    /// forget the certificate of an idle chain's last commit when they restart.
    /// </summary>
    public Block Head { get; }

    /// <summary>What the blocks produced, which nothing proves; null if unknown.</summary>
    public IChecksumSource? Checksums { get; init; }

    /// <summary>Whether only retired keys certify the state, so that its source must be trusted.</summary>
    public bool HasUnconfirmedState => Checkpoint is { } checkpoint && Epochs.History.HasRetiredKeys(checkpoint.Statement.Epoch);

    /// <summary>The runs with the blocks after the checkpoint, oldest first. The first one may begin lower.</summary>
    public IEnumerable<BlockRun> Runs => _newestFirst.Where(run => run.High > Root).Reverse();

    private Height Root => Checkpoint?.Height ?? Height.Genesis;

    /// <summary>Why this is not known to be the history that these epochs have; null if it is.</summary>
    public string? WhyNotIn(EpochChain known)
    {
        if (Epochs.Merge(known.Since(Epoch.Genesis), out var conflict) is not { History: var history } merged)
            return conflict;
        return history.WhyNotHead(Last.Epoch, Last.Height, Last.Id)
            ?? (merged != Epochs && Checkpoint is { Statement.Epoch: var epoch } && history.HasRetiredKeys(epoch)
                ? $"the keys of epoch {epoch.Number} are retired, so their signatures do not prove the state"
                : null);
    }

    /// <summary>The blocks after the checkpoint, oldest first.</summary>
    public IEnumerable<Block> ReadBlocks() => Runs.SelectMany(run => run.Read()).Where(block => block.Height > Root);

    public IEnumerable<Block> ReadNewestFirst() =>
        _newestFirst.SelectMany(run => Enumerable.Reverse(run.Read())).TakeWhile(block => block.Height > Root);

    /// <summary>The checksums of the committed blocks after the checkpoint. No honest replica may have executed the later ones.</summary>
    public IEnumerable<ChecksumPage> ReadChecksums() =>
        from number in Checksums is null ? [] : ChecksumPage.NumbersOf(Root.Next, Committed.Height)
        let all = Checksums!.Read(number)
        let page = ChecksumPage.Of(number, height => height > Root && height <= Committed.Height ? all.Find(height) : null)
        where !page.Encoded.IsEmpty
        select page;

    public RestorableChain WithoutChecksums() => new(Epochs, Snapshot, Certificate, _newestFirst);

    /// <summary>Returns the chunks of the snapshot, and then its pages. They are verified while they are read.</summary>
    public virtual IEnumerable<FileRecord> ReadState() => Snapshot?.ReadAll() ?? [];

    private Block? FindCommitted()
    {
        List<(Block Block, QuorumCertificate Certificate)> oldest = [];
        var certificate = Certificate;
        foreach (var block in ReadNewestFirst())
        {
            oldest = [(block, certificate), .. oldest.Take(ArchiveProofs.CommitDepth - 1)];
            if (block.IsOpening || Enumerable.Range(1, oldest.Count).Any(CommitsOldest))
                return block;
            certificate = block.Justify;
        }

        return null;

        bool CommitsOldest(int count) =>
            ArchiveProofs.CommittedBy(oldest[count - 1].Certificate, oldest.Take(count).Select(entry => entry.Block), Epochs) is not null;
    }
}
