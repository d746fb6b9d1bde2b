namespace HotStuff.Consensus;

/// <summary>
/// Keeps a replica out of the views of salvages that it does not follow. A rehearsed or lost restore leaves valid certificates of such
/// views, and a replica that enters one cannot return.
/// </summary>
internal sealed class SalvageViews
{
    private readonly SafetyRules _safety;

    // No lower view of a salvage is for this replica's restore.
    private View? _lowest;

    public SalvageViews(SafetyRules safety)
    {
        _safety = safety;
        _lowest = RestoredAt = RestoreIn(safety.Record);
        AwaitedDecision = RestoredAt is not null && !IsOfSalvage(Reached);
    }

    /// <summary>The floor with which its owner restored this replica in this epoch; null if it did not.</summary>
    public View? RestoredAt { get; }

    /// <summary>Whether this process started on restored data that had followed no decision yet.</summary>
    public bool AwaitedDecision { get; }

    /// <summary>The decision that the replica follows, if any.</summary>
    public Salvage? Decision
    {
        get;
        set
        {
            if (AwaitedDecision && field is null && value is not null)
                _lowest = value.View.Previous;
            field = value;
        }
    }

    private View Reached => ReachedBy(_safety.Record);

    /// <inheritdoc cref="RestoredAt"/>
    /// <remarks>A restore sets the floor far from any view that the replica has reached. Votes lost in a salvage set it nearby.</remarks>
    public static View? RestoreIn(SafetyRecord record) =>
        record.Floor >= Salvage.FirstView && (!IsOfSalvage(ReachedBy(record)) || ReachedBy(record) > record.Floor.Plus(Salvage.Views / 2))
            ? record.Floor
            : null;

    /// <summary>False for a message with a signature of another salvage. An honest sender also forwards its decision.</summary>
    public bool Admits(ReplicaEvent happened) => happened switch
    {
        ReplicaEvent.ProposalReceived { Proposal.Value: var one } =>
            Admits(one.Block.View, one.Block.Justify.View, one.EntryCertificate?.View),
        ReplicaEvent.VoteReceived { Vote.Value: var one } => Admits(one.Statement.View),
        ReplicaEvent.ComplaintReceived { Complaint.Value: var one } =>
            Admits(one.Statement.View, one.HighQc.View, one.EntryCertificate?.View, one.LastVote?.Statement.View),
        ReplicaEvent.StatusReceived { Status.Value: var one } => Admits(one.View, one.EntryCertificate.View, one.Signed.Last?.View),
        ReplicaEvent.NextViewReceived { NextView.Value: var one } => Admits(one.HighQc.View, one.TimeoutCertificate?.View),
        ReplicaEvent.RecollectionReceived { Recollection.Value: { Held: var held } one } => Admits(
            one.HighQc.View, one.HighTc?.View, held.Vote?.Statement.View, held.Complaint?.Statement.View, held.Proposal?.Statement.View),
        _ => true,
    };

    // Replicas skip to the view before the one that a decision names.
    private static bool IsOfSalvage(View view) => view >= Salvage.FirstView.Previous;

    private static View ReachedBy(SafetyRecord record) => Max(Max(record.HighQc.View, record.HighestComplaint), record.HighTc?.View);

    private static View Max(View one, View? other) => other > one ? other.Value : one;

    private bool Admits(params ReadOnlySpan<View?> views)
    {
        foreach (var named in views)
        {
            if (named is { } view && IsOfSalvage(view) && (view < _lowest || view >= Max(Reached, Decision?.View).Plus(Salvage.Views)))
                return false;
        }

        return true;
    }
}
