using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>
/// Finds the newest history that untrusted copies prove together (docs/internals/recovery-and-epochs.md, "Combining copies"). It writes
/// nothing, and the copies must stay open while its history is read.
/// </summary>
internal sealed class RestorePlan
{
    private readonly Dictionary<ChainCopy, List<CertifiedBlock>> _heads;
    private readonly List<(Descent Descent, string Why)> _failed = [];

    /// <exception cref="StoreException">The copies prove nothing that can be restored with these options.</exception>
    public RestorePlan(Genesis genesis, IReadOnlyList<ChainCopy> copies, RestoreOptions options, WorkProgress progress)
    {
        if (options.ToTime is not null && !genesis.Limits.TimedBlocks)
            throw new StoreException("the blocks of this chain have no time: use --to-height");
        (Copies, Epochs) = (copies, ChainCopy.EpochsOf(genesis, copies, options.Own.Memory));
        var blocks = new CombinedBlocks(copies, Epochs, progress);
        _heads = copies.ToDictionary(copy => copy, blocks.HeadsOf);
        RequireAgreement(options.Own.Extend(EpochChain.TrustedBy(genesis)));
        (Descent, Start) = Choose(blocks, options, progress);
        if (options.ToHeight > Descent.Top.Height)
            throw Failure($"the copies prove only height {Descent.Top.Height.Number}, and not height {options.ToHeight.Value.Number}");
        var checksums = new CombinedChecksums(copies, Descent.Runs, options.Trusted);
        History = new RestorableChain(Epochs.UpTo(Descent.Kept!.Epoch), Start.Snapshot, Descent.Kept.Certificate, Descent.Runs)
        {
            Checksums = checksums,
        };
        foreach (var page in History.ReadChecksums())
            progress.Count("compared the checksums", "blocks", page.Number * ChecksumPage.Slots, History.Last.Height.Number);
        Contradiction = checksums.Contradiction;
        var reached = options.KeepsOldKeys ? History.Epochs : options.Own.Extend(Epochs);
        var revoked = options.KeepsOldKeys ? [] : new DroppedRevocations(this, blocks, genesis, progress).Find(reached);
        var remembered = options.Own.Extend(History.Epochs).Latest;
        Carried = new CarriedKeys(History.Epochs.Latest, reached.Latest, revoked) { Remembered = remembered };
        Losses = [.. options.Own.Losses(genesis, History.Epochs, History.Certificate, progress)];
    }

    public IReadOnlyList<ChainCopy> Copies { get; }

    /// <summary>All epochs that are known to have begun. <see cref="History"/> may end in an earlier one.</summary>
    public EpochChain Epochs { get; }

    public RestorableChain History { get; }

    public Descent Descent { get; }

    public StartingState Start { get; }

    /// <summary>The last block of this history that an archive has; null if none does.</summary>
    public Height? Archived => ArchivedOn(Descent);

    /// <summary>Why the newest certified block cannot be restored; null if it can.</summary>
    public string? WhyNotNewest => _failed is [var (newest, why), ..]
        ? $"{HolderOf(newest.Top)} reaches height {newest.Top.Height.Number}, but {why}"
        : null;

    /// <inheritdoc cref="CombinedChecksums.Contradiction"/>
    public string? Contradiction { get; }

    public CarriedKeys Carried { get; }

    /// <inheritdoc cref="RestoreId.Revocations"/>
    /// <remarks>Nothing signs the count in a backup, so it counts only if that is the only copy, as after <c>--save</c>.</remarks>
    public int LostRevocations => Math.Max(Carried.RevocationCount, Copies is [var only] ? only.LostRevocations : 0);

    /// <inheritdoc cref="OwnKnowledge.Losses"/>
    public IReadOnlyList<string> Losses { get; }

    /// <summary>The newest block that a copy has a valid certificate of; null if there is none.</summary>
    public CertifiedBlock? HeadOf(ChainCopy copy) => _heads[copy].FirstOrDefault();

    public string? WhyNotHead(CertifiedBlock head) => Epochs.History.WhyNotHead(head.Epoch, head.Height, head.Id);

    private void RequireAgreement(EpochChain known)
    {
        foreach (var copy in Copies)
        {
            if (HeadOf(copy) is { } head && RestoreChoice.WhyDisputed(Epochs, known, copy.Name, head.Certificate, HolderOf) is { } why)
                throw new StoreException(why);
        }
    }

    private (Descent, StartingState) Choose(CombinedBlocks blocks, RestoreOptions options, WorkProgress progress)
    {
        var states = new StateChoice(Copies, Epochs.History, options.Trusted, progress);
        var heads = Copies.SelectMany(copy => _heads[copy]).OrderByDescending(head => head.Rank).ToList();
        var watched = heads.Select(head => head.Id).Concat(states.Roots).ToHashSet();
        // A member may hand in the newest blocks but withhold earlier ones, so a gap must not end the search.
        foreach (var head in heads.Where(head => WhyNotHead(head) is null && !_failed.Exists(tried => tried.Descent.Passes(head.Id))))
        {
            var descent = new Descent(head, Epochs, options);
            descent.Run(blocks, watched, progress);
            if (descent.Closing is { } closing && options.Keeps(closing))
            {
                throw Failure(
                    $"block {closing.Height.Number} in {HolderOf(head)} ends epoch {closing.Epoch.Number}, so the next epoch may have "
                    + "begun: add a copy or a genesis file that has it. To give that epoch up, "
                    + $"use --to-height {closing.Height.Number - 1}");
            }

            if (states.For(descent, ArchivedOn(descent)) is { } start)
                return (descent, start);
            _failed.Add((descent, states.WhyNone(descent)));
        }

        throw Failure(heads is [var newest, ..] && _failed.Count == 0
            ? $"{HolderOf(newest)} is not known to be of this chain's history: {WhyNotHead(newest)}; "
                + "add a newer backup or an archive that reaches the current epoch"
            : "nothing can be restored");
    }

    private Height? ArchivedOn(Descent descent) =>
        Copies.Where(copy => HeadOf(copy) is { } head && (descent.Passes(head.Id) || head.Height < descent.Bottom))
            .Max(copy => copy.Archived);

    private string HolderOf(CertifiedBlock head) => Copies.First(copy => _heads[copy].Contains(head)).Name;

    private string HolderOf(EndStatement end) => Copies.First(copy => copy.Handovers.Any(one => one.End.Statement == end)).Name;

    private StoreException Failure(string why) =>
        new(string.Join("; ", Copies.Select(copy => copy.Problem).Prepend(WhyNotNewest).Prepend(why).OfType<string>()));
}
