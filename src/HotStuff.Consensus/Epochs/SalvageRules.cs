namespace HotStuff.Consensus;

/// <summary>Rules during a <see cref="Salvage"/>: replicas skip to an ordinary view above all floors.</summary>
internal sealed class SalvageRules(IProtocolRules rules, SafetyRules safety, BlockTree tree)
{
    // The view of the last salvage decision that was applied to the lock.
    private View _applied;

    // The view to which a salvage decision made this process skip. The safety record covers all signatures from that view on.
    private View _skippedTo;

    public SalvageViews Views { get; } = new(safety);

    /// <summary>The operators' salvage decision, if the pending epoch change carries one.</summary>
    public Salvage? Decision => Views.Decision;

    /// <inheritdoc cref="Replica.HighestCertified"/>
    public QuorumCertificate? HighestCertified =>
        tree.Justifies.Append(safety.Lock).Append(safety.HighQc)
            .Where(certificate => certificate.Statement.Phase != Phase.Status && tree.Find(certificate.Block) is not null)
            .MaxBy(certificate => certificate.Step);

    /// <summary>Fallback justify after a salvage, if the highest QC's block is lost.</summary>
    public QuorumCertificate? FallbackJustify =>
        HighestCertified is { } left && left.View >= Decision?.From.View ? left : null;

    /// <summary>
    /// Whether the salvage decision ends a running recovery. It does so only if this replica lost signatures before the decision. With none
    /// lost, recovery ends by itself, and signatures lost after the decision still need the peers' responses.
    /// </summary>
    public bool EndsRecovery(View highestLost, View current) =>
        Decision is { } salvage && highestLost != View.Genesis && highestLost < salvage.View.Previous
        && (current < salvage.View.Previous || _skippedTo == salvage.View);

    public bool MayFollow(Salvage decision, Committee committee, int followers) =>
        decision.MayBeFollowed(Views.RestoredAt, committee, followers, safety.HighQc.View, tree.Root.View);

    /// <summary>
    /// Whether a block closes the epoch with a change that is not for this replica's restore. A faulty leader can propose an old decision
    /// in the views of a new one, and a faulty drafter can choose views for which it has old certificates.
    /// </summary>
    public bool IsForAnotherRestore(Block block) =>
        Views.RestoredAt is { } floor && EpochChange.In(block) is { } change && EpochChange.SalvageOf(change)?.Names(floor) != true;

    /// <summary>Applies a new decision to the lock; false if there is none.</summary>
    public bool TryApply()
    {
        if (Decision is not { } salvage || salvage.View == _applied)
            return false;
        _applied = salvage.View;
        ReplaceLockByDecision(salvage);
        return true;
    }

    public void NoteSkippedTo(View view) => _skippedTo = view;

    // Raises the floor. Signatures lost before a salvage do not prevent voting in later views, because the record covers those views.
    public void RaiseFloor(View highestLost)
    {
        var isBefore = Decision is { } followed && followed.View == _skippedTo && highestLost < followed.View.Previous;
        safety.RaiseFloor(highestLost, atMost: isBefore ? Decision!.View.Previous : null);
        if (Decision is { } salvage && salvage.View == _applied)
            ReplaceLockByDecision(salvage);
    }

    /// <summary>
    /// Whether this is the view just before the one in which a salvage resumes. Replicas skip to it, so complaints about it need no
    /// certificate that opened it.
    /// </summary>
    public bool IsLastSkipped(View view) => Decision is { } salvage && salvage.View == view.Next;

    public bool Covers(View view) => Decision is { } salvage && salvage.View <= view;

    /// <summary>
    /// Whether a block is of the history that a restore gives up. Until the owners have decided where that history ends, a restored
    /// replica takes nothing more of it. Otherwise the holder of an old disk would decide.
    /// </summary>
    public bool Abandons(View view, BlockId block) => view < Salvage.FirstView
        && (Decision is { } salvage
            ? (salvage.IsExact || Views.AwaitedDecision) && view >= salvage.From.View && block != salvage.From.Block
            : safety.Record.Floor >= Salvage.FirstView && block != safety.HighQc.Block);

    /// <summary>
    /// Whether a commit must wait for a certificate of the new views. A branch that turns up late may have lost against another one there.
    /// </summary>
    public bool Postpones(QuorumCertificate cause, Block committed) =>
        cause.View < Salvage.FirstView && committed.View > Decision?.From.View;

    /// <summary>Whether a batch may be ordered in a view. After the skip, a faulty leader could otherwise order lost commands.</summary>
    public static bool Allows(View view, CommandBatch batch) =>
        view < Salvage.FirstView || (EpochChange.IsChange(batch) && EpochChange.SalvageOf(batch) is not null);

    /// <summary>Whether a block forks below the salvage point or, bypassing statuses, below this replica's last vote.</summary>
    public bool ForksTooLow(Block block) =>
        Covers(block.View)
        && (block.Justify.View < Decision!.From.View
            || (BypassesStatuses(block) && safety.Record.LastVote?.Statement.View > block.Justify.View));

    /// <summary>
    /// Whether a block of the one-round protocol follows a timeout with a QC as its justify, in place of statuses. A salvage allows this,
    /// because statuses omit lost votes and so may choose a parent below a certified block.
    /// </summary>
    public bool BypassesStatuses(Block block) =>
        rules.CommitsInOneRound && Covers(block.View)
        && block.Justify.Statement.Phase != Phase.Status && rules.ViewOpenedBy(block.Justify) != block.View;

    private void ReplaceLockByDecision(Salvage salvage)
    {
        if (safety.Record.Floor < salvage.View)
            safety.ReplaceLostLock(salvage.From.View);
    }
}
