using HotStuff.StateMachine;
using HotStuff.TestKit;

namespace Scenarios;

public sealed class ViewChangeScenario : Akka.TestKit.Xunit2.TestKit
{
    [Fact]
    public void A_dead_leader_is_replaced()
    {
        using var cluster = ActorCluster.Start(() => new KeyValueStore());
        var (view, complaints, commits) = (cluster.View, CreateTestProbe(), CreateTestProbe());
        cluster.Subscribe<ComplaintReceived>(complaints);
        cluster.Subscribe<ViewEntered>(TestActor);
        cluster.Subscribe<CommandCommitted>(commits);

        cluster.Kill(cluster.Leader);
        cluster.Submit(KeyValueCommand.Increment("visits"u8, 1));
        cluster.Advance(TimeSpan.FromSeconds(5));

        complaints.ExpectMsg<ComplaintReceived>(complaint => complaint.View == view);
        ExpectMsg<ViewEntered>(entered => entered.View == view + 1 && entered.AfterTimeout);
        commits.ExpectMsg<CommandCommitted>(commit => commit.View > view);
    }
}
