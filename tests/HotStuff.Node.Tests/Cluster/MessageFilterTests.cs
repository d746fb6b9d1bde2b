using Kind = HotStuff.TestKit.ReplicaMessageKind;

namespace HotStuff.Cluster.Tests;

/// <summary>The filters that docs/start/testkit.md describes.</summary>
[Trait("Run", "long")]
public sealed class MessageFilterTests : ClusterScenarios
{
    [Fact]
    public void A_view_whose_proposal_is_dropped_times_out()
    {
        Start();
        Cluster.Subscribe<CommandCommitted>(TestActor);
        Cluster.Drop(message => message is { Kind: Kind.Proposal, View: 1 });
        Increment(0);
        AssertExecuted(Cluster.Replicas);

        ExpectMsg<CommandCommitted>(commit => commit.View == 2);
        Assert.Contains(Delivered, message => message is { Kind: Kind.Complaint, View: 1 });
        Assert.Contains(Delivered, message => message is { Kind: Kind.Vote, View: 2 });
        Assert.All(Delivered, message => Assert.Equal(message.Kind is Kind.Proposal or Kind.Vote or Kind.Complaint, message.View > 0));
    }

    [Fact]
    public void A_compact_proposal_has_the_view_of_its_block()
    {
        Start(new ActorClusterOptions { Settings = settings => settings with { SpreadAbove = 1024 } });
        Cluster.Subscribe<CommandCommitted>(TestActor);
        for (var i = 0; i < 3; i++)
            Cluster.Submit(KeyValueCommand.Put("large"u8, new byte[8192])).WaitForResponse();

        var compact = Delivered.First(message => message is { Kind: Kind.Proposal, Frame.Manifest: Manifests.Spread });

        FishForMessage<CommandCommitted>(commit => commit.View == compact.View);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Without_votes_a_command_commits_unless_complaints_are_dropped_too(bool dropsComplaints)
    {
        Start();
        Cluster.Drop(message => message.Kind == Kind.Vote || (dropsComplaints && message.Kind == Kind.Complaint));

        var request = Cluster.Submit(Counting.Increment);
        Cluster.Advance(TimeSpan.FromSeconds(10));

        Assert.Equal(!dropsComplaints, request.IsCompleted);
    }
}
