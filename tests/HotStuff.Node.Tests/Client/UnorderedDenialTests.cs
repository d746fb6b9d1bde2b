using HotStuff.Client.Tests.Support;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;

namespace HotStuff.Client.Tests;

/// <summary>Gateways that deny a batch instead of ordering it.</summary>
public sealed class UnorderedDenialTests
{
    private static readonly RightsVerdict Denial = new(RightsOutcome.Denied, default, "no") { Height = new Height(7) };

    [Theory]
    [InlineData("lag")]
    [InlineData("are in another epoch")]
    [InlineData("give other reasons")]
    [Trait("Run", "long")]
    public async Task One_liar_cannot_deny_a_command_with_the_help_of_lagging_or_disagreeing_replicas(string others)
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        await using var client = await cluster.ConnectToAllAsync();
        await client.SubmitAsync(new byte[1]).Soon();
        var attempts = 0;
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (connection, batch) =>
        {
            if (Interlocked.Increment(ref attempts) > 12)
                cluster.Execute(batch);
            else
                connection.RejectForRights(batch, VerdictOf(replica.Replica));
        });

        Assert.Equal(CommandStatus.Executed, (await client.SubmitAsync(new byte[1]).Soon()).Status);

        RightsVerdict VerdictOf(ReplicaId replica) => others switch
        {
            _ when replica.Index == 0 => Denial,
            "lag" => Denial with { Height = new Height(6) },
            "are in another epoch" => Denial with { Epoch = new Epoch(1) },
            _ => Denial with { Reason = $"{replica}" },
        };
    }

    [Fact]
    public void A_denial_is_not_exempt_from_signing_whatever_its_reason() =>
        Assert.False(new Rejected { Reason = Rejected.Types.Reason.Overloaded, Rights = new LackingRights() }.IsPostponement());
}
