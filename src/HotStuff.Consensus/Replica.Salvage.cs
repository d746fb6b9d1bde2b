namespace HotStuff.Consensus;

/// <content>Following a <see cref="Salvage"/>: replicas skip to an ordinary view above all floors.</content>
public sealed partial class Replica
{
    // Decision in the pending epoch change.
    private Salvage? _salvage;

    // View of the last applied decision.
    private View _applied;

    // View of the decision that made this process skip views. The record covers all later signatures.
    private View _skippedTo;

    /// <summary>
    /// Highest QC with a locally available block: the salvage point if higher blocks are lost. May be null after a checkpoint.
    /// </summary>
    public QuorumCertificate? HighestCertified =>
        _tree.Justifies.Append(_safety.Lock).Append(_safety.HighQc)
            .Where(certificate => certificate.Statement.Phase != Phase.Status && _tree.Find(certificate.Block) is not null)
            .MaxBy(certificate => certificate.Step);

    /// <summary>
    /// Applies the decision once recovery shows whether signatures were lost. The decision replaces lost locks (compare
    /// <see cref="LostLock"/>).
    /// </summary>
    private void FollowSalvage()
    {
        if (_salvage is not { } salvage || IsClosed)
            return;
        var last = salvage.View.Previous;
        if (_recovery is { } round)
        {
            // Without losses, recovery ends by itself. Losses after the decision still need the peers' responses.
            if (round.HighestLostView == View.Genesis || round.HighestLostView >= last
                || (_pacemaker.View >= last && _skippedTo != salvage.View))
                return;
            CompleteRecovery(round);
        }

        if (salvage.View == _applied)
            return;
        _applied = salvage.View;
        ReplaceLockByDecision(salvage);
        Observe(salvage.From);
        if (_pacemaker.View >= last)
            return;
        _skippedTo = salvage.View;
        EnterView(last, EntryReason.Decision);
        Complain();
    }

    private void ReplaceLockByDecision(Salvage salvage)
    {
        if (_safety.Record.Floor < salvage.View)
            _safety.ReplaceLostLock(salvage.From.View);
    }

    // Signatures lost before a salvage block no later view, because the record covers those views.
    private void RaiseFloor(View forgotten)
    {
        var isBefore = _salvage is { } followed && followed.View == _skippedTo && forgotten < followed.View.Previous;
        _safety.RaiseFloor(forgotten, atMost: isBefore ? _salvage!.View.Previous : null);
        if (_salvage is { } salvage && salvage.View == _applied)
            ReplaceLockByDecision(salvage);
    }

    /// <summary>Whether a salvage permits complaints without an entry certificate.</summary>
    private bool IsLastSkipped(View view) => _salvage is { } salvage && salvage.View == view.Next;

    private bool IsSalvaged(View view) => _salvage is { } salvage && salvage.View <= view;

    /// <summary>Fallback justify after a salvage, if the highest QC's block is lost.</summary>
    private QuorumCertificate? FallbackJustify =>
        HighestCertified is { } left && left.View >= _salvage?.From.View ? left : null;

    /// <summary>Whether a block forks below the salvage point or, bypassing statuses, below this replica's last vote.</summary>
    private bool ForksTooLow(Block block) =>
        IsSalvaged(block.View)
        && (block.Justify.View < _salvage!.From.View
            || (BypassesStatuses(block) && _safety.Record.LastVote?.Statement.View > block.Justify.View));

    /// <summary>
    /// Whether a block bypasses statuses after a salvage. Statuses omit lost votes, so they may choose below a certified block.
    /// </summary>
    private bool BypassesStatuses(Block block) =>
        _rules.CommitsInOneRound && IsSalvaged(block.View)
        && block.Justify.Statement.Phase != Phase.Status && _rules.ViewOpenedBy(block.Justify) != block.View;
}
