using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>The only signer of votes, complaints, proposals, statuses and end shares.</summary>
/// <remarks>
/// <see cref="Decisions"/> is compiled from the Dafny proofs (docs/internals/proofs.md), which assume at most f Byzantine replicas.
/// <para>
/// Theorem 1: a view certifies at most one block.
/// 1. Two QCs of one view and phase share n-2f > f signers, so one is honest.
/// 2. It signs one block per view and phase: <see cref="SignVote"/> only repeats the last vote or signs a later one.
/// 3. This survives crashes, because <see cref="Replica"/> persists <see cref="Record"/> before sending. Unsent signatures are harmless.
///       For proposals, a reserved view suffices (<see cref="Reserve"/>).
/// 4. Later phases vote only for the previous phase's certified block (<see cref="SignNextVote"/>).
/// </para>
/// <para>
/// Theorem 2: of two committed blocks, one extends the other. This follows from theorem 1 and the lock: see <see cref="ChainedRules"/>,
/// <see cref="HotStuff2Rules"/>, <see cref="BasicRules"/>.
/// </para>
/// </remarks>
internal sealed partial class SafetyRules(Committee committee, IProtocolRules rules, IReplicaSigner signer, SafetyRecord record)
{
    private View? _lowestJustifyView;

    // The view that an earlier write reserved for this replica's next proposal.
    private View? _reserved;

    /// <summary>State to persist before sending signatures.</summary>
    public SafetyRecord Record { get; private set; } = record;

    /// <summary>
    /// This replica's votes above the highest QC, oldest first, for resending. It keeps f+1, so that the votes in f consecutive views with
    /// Byzantine leaders cannot displace the vote before them. Only the last vote is persisted; losing the others is safe.
    /// </summary>
    public ImmutableArray<Vote> UncertifiedVotes { get; private set; } =
        record.LastVote is { } last && last.Statement.Step > record.HighQc.Step ? [last] : [];

    /// <summary>The locked block's certificate.</summary>
    public QuorumCertificate Lock => Record.Lock;

    /// <summary>Highest known QC.</summary>
    public QuorumCertificate HighQc => Record.HighQc;

    /// <summary>Highest known TC.</summary>
    public TimeoutCertificate? HighTc => Record.HighTc;

    /// <summary>Whether a floor exists that no known QC exceeds.</summary>
    public bool IsBelowFloor => Record.Floor > View.Genesis && HighQc.View <= Record.Floor;

    /// <summary>Checks each vote and proposal again, and has it signed. A replica supplies the guard that also sees its effects.</summary>
    internal SafetyGuard Guard { get; init; } = new(committee.Scope, signer, record, isTrusted: true);

    /// <summary>Highest view of a signature that a peer holds but the record lacks, or null.</summary>
    public View? Forgotten(HeldSignatures held)
    {
        View? forgotten = null;
        if (held.Vote is { Statement: var voted } && (Record.LastVote is null || voted.Step > Record.LastVote.Statement.Step))
            Note(voted.View);
        if (held.Complaint is { Statement.View: var complained } && complained > Record.HighestComplaint)
            Note(complained);
        if (held.Proposal is { Statement.View: var proposed } && proposed > LastProposed)
            Note(proposed);
        return forgotten;

        void Note(View view)
        {
            if (view > Record.Floor && (forgotten is null || view > forgotten))
                forgotten = view;
        }
    }

    internal void RaiseFloor(View shown)
    {
        var highest = HighQc.View > shown ? HighQc.View : shown;
        if (HighTc is { } tc && tc.View > highest)
            highest = tc.View;
        Record = Record with { Floor = new View(Decisions.FloorAbove(highest.Number)) };
        // A replacement of the lock after an earlier loss does not cover the votes lost now, so forget it.
        _lowestJustifyView = null;
    }

    /// <summary>
    /// Accepts justifies from this view on, despite the floor. They extend every block committed with lost votes (<see cref="LostLock"/>).
    /// </summary>
    public void ReplaceLostLock(View view) => _lowestJustifyView = view;

    /// <summary>Updates the highest QC.</summary>
    public void Observe(QuorumCertificate certificate)
    {
        if (certificate.Step <= HighQc.Step)
            return;
        Record = Record with { HighQc = certificate };
        UncertifiedVotes = UncertifiedVotes.RemoveAll(vote => vote.Statement.Step <= certificate.Step);
    }

    /// <summary>Updates the highest TC.</summary>
    public void Observe(TimeoutCertificate certificate)
    {
        if (HighTc is null || certificate.View > HighTc.View)
            Record = Record with { HighTc = certificate };
    }

    /// <summary>Advances the lock for a QC of a block in the tree. Never lowers it.</summary>
    public void MoveLock(QuorumCertificate seen, BlockTree tree)
    {
        var moved = rules.LockAfter(seen, Lock, tree);
        if (Decisions.MovesLock(moved.View.Number, Lock.View.Number))
            Record = Record with { Lock = moved };
    }

    /// <summary>
    /// Signs a first-phase vote, or returns the reason for rejecting the block. The block must be validated, current and in the tree.
    /// Persist <see cref="Record"/> before sending.
    /// </summary>
    public Refusal? SignVote(Block block, BlockTree tree, out Vote? vote)
    {
        var statement = new VoteStatement(block.Epoch, block.View, block.Id, rules.Phases[0]);
        if (Record.LastVote is { } last && last.Statement == statement)
        {
            // Repeating a vote is safe.
            vote = last;
            return null;
        }

        vote = null;
        if (CheckVote(statement) is { } refusal)
            return refusal;
        // A replica that lost its lock votes only for a block whose justify replaces that lock. The one-round protocol has no lock.
        if (!rules.CommitsInOneRound
            && !Decisions.ReplacesLostLock(block.Justify.View.Number, Record.Floor.Number)
            && !(block.Justify.View >= _lowestJustifyView))
        {
            return Refusal.BelowFloor;
        }

        MoveLock(block.Justify, tree);
        if (!rules.MayVote(block, Lock, tree))
            return Refusal.ConflictsWithLock;
        vote = Sign(statement);
        return vote is null ? Refusal.AlreadyVoted : null;
    }

    /// <summary>
    /// Signs the next phase's vote (paper, algorithm 2, lines 20 and 27); null if no phase follows or voting is forbidden.
    /// </summary>
    public Vote? SignNextVote(QuorumCertificate certified)
    {
        if (rules.PhaseAfter(certified.Statement.Phase) is not { } phase)
            return null;
        var statement = certified.Statement with { Phase = phase };
        return CheckVote(statement) is null ? Sign(statement) : null;
    }

    /// <summary>Gives up voting up to this view. Idempotent; null only if the signer refuses.</summary>
    /// <remarks>
    /// Complaining from a stale record is safe:
    /// 1. A complaint only restricts future votes, so it contradicts no lost signature.
    /// 2. A TC only opens a view. Lock and justify alone permit votes, even in <c>hotstuff2</c>.
    /// 3. The attached vote was really cast. A stale QC costs only progress, and the replica counts among the f faulty.
    /// 4. It hides lost complaints up to this view from <see cref="Forgotten"/>. These are harmless, and peers also hold the lost votes
    ///       attached to them.
    /// </remarks>
    public Complaint? SignComplaint(View view)
    {
        var statement = new ComplaintStatement(Record.Epoch, view);
        var signature = signer.SignShare(committee.Scope.Complaint(statement));
        if (signature == Signature.None)
            return null;
        if (view > Record.HighestComplaint)
            Record = Record with { HighestComplaint = view };
        return new Complaint(
            statement,
            new SignatureShare(signer.Replica, signature),
            HighQc,
            HighTc?.View.Next == view && rules.ViewOpenedBy(HighQc) != view ? HighTc : null,
            Record.LastVote);
    }

    /// <summary>Records the voted proposal for later statuses.</summary>
    internal void NoteVoted(Proposal proposal) => Record = Record with
    {
        LastVoted = new VotedBlock(proposal.Block.View, proposal.Block.Id, proposal.From, proposal.Signature),
    };

    /// <summary>
    /// Signs a status, which reports the last vote and gives up voting below the view. Idempotent. Returns null if this replica has voted
    /// in the view. It also returns null below the floor until the lock is replaced, because the statuses of a quorum that lost its votes
    /// would let a leader start again from the epoch's first block.
    /// </summary>
    internal ViewStatus? SignStatus(View view)
    {
        var last = Record.LastVote is { Statement: var vote } ? (vote.View, vote.Block) : default;
        if ((IsBelowFloor && _lowestJustifyView is null) || last.View >= view || last.Block != (Record.LastVoted?.Block ?? default)
            || HighTc is not { } entry || entry.View.Next != view)
        {
            return null;
        }

        var complaint = new ComplaintStatement(Record.Epoch, view.Previous);
        var share = signer.SignShare(committee.Scope.Complaint(complaint));
        var signature = signer.Sign(committee.Scope.Status(Record.Epoch, view, Record.LastVoted));
        if (share == Signature.None || signature == Signature.None)
            return null;
        if (complaint.View > Record.HighestComplaint)
            Record = Record with { HighestComplaint = complaint.View };
        return new ViewStatus(
            view,
            new SignedStatus(signer.Replica, Record.LastVoted, signature),
            entry,
            new SignedComplaint(complaint, new SignatureShare(signer.Replica, share)));
    }

    /// <summary>Signs an end share. Always safe, because the committed closing block is unique and final.</summary>
    public EndShare SignEnd(EndStatement statement) =>
        new(statement, new SignatureShare(signer.Replica, signer.SignShare(committee.Scope.End(statement))));

    private Refusal? CheckVote(VoteStatement statement) =>
        statement.Epoch != Record.Epoch ? Refusal.WrongEpoch
        : Record.LastVote is { Statement: var last } && !IsLater(statement, last) ? Refusal.AlreadyVoted
        : Decisions.HasComplained(statement.View.Number, Record.HighestComplaint.Number) ? Refusal.AlreadyComplained
        : Decisions.IsForgotten(statement.View.Number, Record.Floor.Number) ? Refusal.BelowFloor
        : null;

    private static bool IsLater(VoteStatement statement, VoteStatement last) =>
        Decisions.IsLater(statement.View.Number, (byte)statement.Phase, last.View.Number, (byte)last.Phase);

    private Vote? Sign(VoteStatement statement)
    {
        var signature = Guard.SignVote(statement);
        if (signature == Signature.None)
            return null;
        var vote = new Vote(statement, new SignatureShare(signer.Replica, signature));
        Record = Record with { LastVote = vote };
        UncertifiedVotes = [.. UncertifiedVotes.TakeLast(committee.MaxFaulty), vote];
        return vote;
    }
}
