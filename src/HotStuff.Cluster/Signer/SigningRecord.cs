using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Signer;

/// <summary>
/// The signer's protection against double signing. It applies those <see cref="SafetyRules"/> that need no blocks, so it never rejects a
/// correct node that has its latest safety record. Immutable.
/// </summary>
/// <remarks>
/// <para>
/// <b>Guarantees</b>, for any requests: one vote per phase and view, in ascending order, and none in a view after its complaint; one
/// proposal per view; one snapshot per height and epoch; one end per epoch. No evidence against the replica can thus arise.
/// </para>
/// <para>
/// <b>A proposal also counts as its proposer's first-phase vote</b>, so the leader waits for only one fsync.
/// </para>
/// <para>
/// <b>The lock is not enforced.</b> A compromised node can vote against its lock, and counts among the f faulty replicas.
/// </para>
/// </remarks>
internal sealed record SigningRecord
{
    /// <summary>Number of latest checkpoints that are retained. Replicas collect signatures for each other's latest four.</summary>
    public const int MaxCheckpoints = 16;

    public static SigningRecord Empty { get; } = new();

    /// <summary>The epoch of votes, complaints and proposals.</summary>
    public Epoch Epoch { get; init; }

    public VoteStatement? LastVote { get; init; }

    /// <summary>The highest view complained about; view 0 when none.</summary>
    public View HighestComplaint { get; init; }

    public RecordedStatement.Proposal? LastProposal { get; init; }

    public EndStatement? LastEnd { get; init; }

    /// <summary>The latest checkpoints, by epoch and height.</summary>
    public ImmutableArray<CheckpointStatement> Checkpoints { get; init; } = [];

    /// <summary>The last step voted in, counting proposals; view 0 if none.</summary>
    private Step LastStep
    {
        get
        {
            var proposed = LastProposal is { } proposal ? new Step(proposal.View, Phase.Prepare) : default;
            return LastVote is { } vote && vote.Step > proposed ? vote.Step : proposed;
        }
    }

    /// <summary>
    /// Returns null if the statement may be signed. <paramref name="next"/> is the updated record, or this instance if unchanged.
    /// </summary>
    public SigningRefusal? Add(RecordedStatement statement, out SigningRecord next)
    {
        next = this;
        return statement switch
        {
            RecordedStatement.Vote vote => Add(vote.Statement, ref next),
            RecordedStatement.Complaint complaint => Add(complaint.Statement, ref next),
            RecordedStatement.Proposal proposal => Add(proposal, ref next),
            RecordedStatement.Checkpoint checkpoint => Add(checkpoint.Statement, ref next),
            RecordedStatement.End end => Add(end.Statement, ref next),
            _ => SigningRefusal.UnknownStatement,
        };
    }

    private SigningRefusal? Add(VoteStatement vote, ref SigningRecord next)
    {
        var isProposed = LastProposal == new RecordedStatement.Proposal(vote.Epoch, vote.View, vote.Block);
        if (LastVote == vote || (isProposed && vote.Phase <= Phase.Prepare && vote.View > HighestComplaint))
            return null;
        if (vote.Epoch < Epoch)
            return SigningRefusal.EpochIsOver;
        var current = In(vote.Epoch);
        if (vote.Step <= current.LastStep)
            return SigningRefusal.AlreadyVoted;
        if (vote.View <= current.HighestComplaint)
            return SigningRefusal.AlreadyComplained;
        next = current with { LastVote = vote };
        return null;
    }

    /// <summary>Never rejects a complaint, because a complaint only restricts future votes and claims nothing about past ones.</summary>
    private SigningRefusal? Add(ComplaintStatement complaint, ref SigningRecord next)
    {
        // Votes of earlier epochs are rejected anyway, so the complaint's promise holds.
        if (complaint.Epoch < Epoch)
            return null;
        var current = In(complaint.Epoch);
        if (complaint.View > current.HighestComplaint)
            next = current with { HighestComplaint = complaint.View };
        return null;
    }

    private SigningRefusal? Add(RecordedStatement.Proposal proposal, ref SigningRecord next)
    {
        if (LastProposal == proposal)
            return null;
        if (proposal.Epoch < Epoch)
            return SigningRefusal.EpochIsOver;
        var current = In(proposal.Epoch);
        if (proposal.View <= current.LastProposal?.View)
            return SigningRefusal.AlreadyProposed;
        if (proposal.View <= current.LastVote?.View)
            return SigningRefusal.AlreadyVoted;
        if (proposal.View <= current.HighestComplaint)
            return SigningRefusal.AlreadyComplained;
        next = current with { LastProposal = proposal };
        return null;
    }

    /// <summary>Accepts heights out of order, because re-executed blocks repeat their checkpoints.</summary>
    private SigningRefusal? Add(CheckpointStatement checkpoint, ref SigningRecord next)
    {
        var place = 0;
        foreach (var known in Checkpoints)
        {
            var order = (known.Epoch, known.Height).CompareTo((checkpoint.Epoch, checkpoint.Height));
            if (order == 0)
                return known == checkpoint ? null : SigningRefusal.OtherCheckpoint;
            if (order > 0)
                break;
            place++;
        }

        if (place == 0 && Checkpoints.Length == MaxCheckpoints)
            return SigningRefusal.OldCheckpoint;
        var with = Checkpoints.Insert(place, checkpoint);
        next = this with { Checkpoints = with.Length > MaxCheckpoints ? with.RemoveAt(0) : with };
        return null;
    }

    private SigningRefusal? Add(EndStatement end, ref SigningRecord next)
    {
        if (LastEnd == end)
            return null;
        if (end.Epoch < Epoch || end.Epoch < LastEnd?.Epoch)
            return SigningRefusal.EpochIsOver;
        if (end.Epoch == LastEnd?.Epoch)
            return SigningRefusal.OtherEnd;
        next = this with { LastEnd = end };
        return null;
    }

    /// <summary>The record for the current epoch, or for a later one with votes, complaints and proposals reset.</summary>
    private SigningRecord In(Epoch epoch) =>
        epoch == Epoch ? this : this with { Epoch = epoch, LastVote = null, HighestComplaint = View.Genesis, LastProposal = null };
}
