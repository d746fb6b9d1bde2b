using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

/// <summary>Operator requests to a replica, in virtual time.</summary>
public sealed class OperatedReplicaTests : ActorTests
{
    private const int Leader = 1;

    [Fact]
    public void A_paused_replica_sends_nothing_and_restarts_its_timers_when_resumed()
    {
        var replica = OneReplica.Busy(this, "hotstuff2", self: 0);
        replica.Operate(new OperatorRequest.Pause());
        replica.Receive(replica.Says.Propose(replica.Says.Child(1)));
        Clock.Advance(Ms(5000));
        replica.ExpectNothing();
        Assert.Equal(1, replica.Counters.DroppedWhilePaused);
        Assert.Equal(new View(1), replica.View);

        // The view's timeout has long expired.
        replica.Operate(new OperatorRequest.Resume());
        Assert.Equal(new View(1), replica.Expect<Complaint>(2).Statement.View);
    }

    [Fact]
    public void A_replica_gives_up_its_view_when_it_is_told_to_and_not_while_it_is_paused()
    {
        var replica = OneReplica.Busy(this, "hotstuff2", self: 0);
        replica.Operate(new OperatorRequest.Pause());
        replica.Operate(new OperatorRequest.TimeOutView());
        replica.ExpectNothing();
        replica.Operate(new OperatorRequest.Resume());
        Assert.All((int[])[1, 2, 3], peer => Assert.Equal(UInt128.Zero, replica.Expect<Inquiry>(peer).Number));
        replica.ExpectNothing();

        replica.Operate(new OperatorRequest.TimeOutView());
        Assert.Equal(new View(1), replica.Expect<Complaint>(2).Statement.View);
        replica.ExpectNothing(Leader);
    }

    [Fact]
    public void A_frame_holds_the_events_since_the_previous_one_and_none_from_before_the_watch()
    {
        var replica = OneReplica.Busy(this, "hotstuff2", self: 0);
        Assert.Empty(replica.TakeFrame(this).Occurrences);
        replica.Receive(replica.Says.Propose(replica.Says.Child(1)));
        var frame = replica.TakeFrame(this);
        Assert.Equal(["proposalHeard", "voted"], frame.Occurrences.Select(occurrence => occurrence.Kind));
        Assert.Equal((0, 1L, Leader, 3), (frame.Replica, frame.View, frame.Leader, frame.Peers));
        Assert.Empty(replica.TakeFrame(this).Occurrences);

        replica.Operate(new OperatorRequest.EndFeed());
        Clock.Advance(Ms(5000));
        Assert.Empty(replica.TakeFrame(this).Occurrences);
    }
}
