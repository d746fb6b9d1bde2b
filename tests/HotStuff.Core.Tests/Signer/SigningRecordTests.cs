using HotStuff.Consensus;

namespace HotStuff.Signer.Tests;

/// <summary>The requests that a signer process rejects based on its record alone.</summary>
public sealed class SigningRecordTests
{
    private SigningRecord _record = SigningRecord.Empty;

    [Fact]
    public void Each_phase_of_a_view_gets_one_vote_and_repeating_it_changes_nothing()
    {
        Signed(Vote(view: 5));
        var before = _record;

        Signed(Vote(view: 5));

        Assert.Same(before, _record);
        Refused(SigningRefusal.AlreadyVoted, Vote(view: 5, block: 2));
        Signed(Vote(view: 6, block: 2));
    }

    [Fact]
    public void Votes_are_signed_in_rising_order_of_views_and_phases()
    {
        Signed(Vote(view: 5, phase: Phase.PreCommit));

        Refused(SigningRefusal.AlreadyVoted, Vote(view: 4));
        Refused(SigningRefusal.AlreadyVoted, Vote(view: 5, phase: Phase.Prepare));
        Signed(Vote(view: 5, phase: Phase.Commit));
    }

    [Fact]
    public void After_a_complaint_no_vote_is_signed_in_its_view_or_below()
    {
        Signed(Complaint(view: 5));

        Refused(SigningRefusal.AlreadyComplained, Vote(view: 5));
        Refused(SigningRefusal.AlreadyComplained, Vote(view: 4));
        Refused(SigningRefusal.AlreadyComplained, Proposal(view: 5));
        Signed(Vote(view: 6));
    }

    [Fact]
    public void After_a_complaint_a_proposer_does_not_vote_for_its_block_either()
    {
        Signed(Proposal(view: 5));
        Signed(Complaint(view: 5));

        Refused(SigningRefusal.AlreadyVoted, Vote(view: 5));
    }

    [Fact]
    public void A_complaint_is_always_signed_and_never_lowers_the_record()
    {
        Signed(Vote(view: 9));
        Signed(Complaint(view: 9));

        Signed(Complaint(view: 3));
        Refused(SigningRefusal.AlreadyComplained, Vote(view: 9, phase: Phase.Commit));
    }

    [Fact]
    public void One_block_is_proposed_in_a_view_and_none_in_an_earlier_one()
    {
        Signed(Proposal(view: 5));
        Signed(Proposal(view: 5));

        Refused(SigningRefusal.AlreadyProposed, Proposal(view: 5, block: 2));
        Refused(SigningRefusal.AlreadyProposed, Proposal(view: 4));
        Signed(Proposal(view: 6, block: 2));
    }

    [Theory]
    [InlineData(Phase.Generic)]
    [InlineData(Phase.Prepare)]
    internal void A_proposal_is_also_the_vote_for_its_block(Phase first)
    {
        Signed(Proposal(view: 5));
        var before = _record;

        Signed(Vote(view: 5, phase: first));

        Assert.Same(before, _record);
        Refused(SigningRefusal.AlreadyVoted, Vote(view: 5, block: 2, phase: first));
        Refused(SigningRefusal.AlreadyVoted, Vote(view: 4, phase: Phase.Commit));
        Signed(Vote(view: 5, phase: Phase.PreCommit));
    }

    [Fact]
    public void Nothing_is_proposed_in_a_view_in_which_another_block_has_the_vote()
    {
        Signed(Vote(view: 5));

        Refused(SigningRefusal.AlreadyVoted, Proposal(view: 5, block: 2));
    }

    [Fact]
    public void A_later_epoch_resets_the_record_and_closes_the_earlier_epoch()
    {
        Signed(Vote(view: 5));
        Signed(Proposal(view: 6));
        Signed(Complaint(view: 7));

        Signed(Vote(view: 1, epoch: 1));

        Refused(SigningRefusal.EpochIsOver, Vote(view: 9));
        Refused(SigningRefusal.EpochIsOver, Proposal(view: 9));
        Refused(SigningRefusal.EpochIsOver, End(epoch: 0));
        Signed(Complaint(view: 9));
        Signed(Proposal(view: 2, epoch: 1));
    }

    [Fact]
    public void One_snapshot_is_signed_at_each_height_of_an_epoch_in_any_order()
    {
        Signed(Checkpoint(height: 200));
        Signed(Checkpoint(height: 100));
        Signed(Checkpoint(height: 200));

        Refused(SigningRefusal.OtherCheckpoint, Checkpoint(height: 100, snapshot: 2));
        // Only after a salvage can two epochs have the same height.
        Signed(Checkpoint(height: 100, snapshot: 2, epoch: 1));
    }

    [Fact]
    public void No_checkpoint_is_signed_below_those_that_the_record_still_has()
    {
        for (var height = 1; height <= SigningRecord.MaxCheckpoints + 1; height++)
            Signed(Checkpoint(height));

        Refused(SigningRefusal.OldCheckpoint, Checkpoint(height: 1, snapshot: 2));
        Assert.Equal(SigningRecord.MaxCheckpoints, _record.Checkpoints.Length);
    }

    [Fact]
    public void An_epoch_ends_once()
    {
        Signed(End(epoch: 0));
        Signed(End(epoch: 0));

        Refused(SigningRefusal.OtherEnd, End(epoch: 0, closing: 2));
        Signed(End(epoch: 1));
        Refused(SigningRefusal.EpochIsOver, End(epoch: 0, closing: 2));
    }

    private static RecordedStatement.Vote Vote(long view, byte block = 1, Phase phase = Phase.Generic, long epoch = 0) =>
        new(new VoteStatement(new Epoch(epoch), new View(view), Block(block), phase));

    private static RecordedStatement.Proposal Proposal(long view, byte block = 1, long epoch = 0) =>
        new(new Epoch(epoch), new View(view), Block(block));

    private static RecordedStatement.Complaint Complaint(long view) => new(new ComplaintStatement(Epoch.Genesis, new View(view)));

    private static RecordedStatement.Checkpoint Checkpoint(long height, byte snapshot = 1, long epoch = 0) =>
        new(new CheckpointStatement(new Epoch(epoch), new Height(height), Block(1), Digest.Of([snapshot])));

    private static RecordedStatement.End End(long epoch, byte closing = 1) =>
        new(new EndStatement(new Epoch(epoch), new Height(9), Block(closing), Block(8), Digest.Of([9])));

    private static BlockId Block(byte content) => new(Digest.Of([content]));

    private void Signed(RecordedStatement statement) => Assert.Null(_record.Add(statement, out _record));

    private void Refused(SigningRefusal refusal, RecordedStatement statement)
    {
        var before = _record;
        Assert.Equal(refusal, _record.Add(statement, out _record));
        Assert.Same(before, _record);
    }
}
