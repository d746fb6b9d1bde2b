using HotStuff.Consensus;
using static HotStuff.Simulation.Tests.DefaultCluster;

namespace HotStuff.Simulation.Tests;

/// <summary>A client chooses the height at which its batch expires, and so can make replicas hold batches that no block may have.</summary>
[Trait("Run", "long")]
public class ExpiringBatchTests
{
    public static TheoryData<string> Protocols => [.. ProtocolRules.Names];

    [Theory]
    [MemberData(nameof(Protocols))]
    public void An_expired_batch_under_the_number_of_a_valid_one_gets_into_no_block(string protocol)
    {
        var run = new DefaultCluster(protocol, delayMs: 1);
        run.WorstHonestLatency();
        var client = run.NewClient();
        CommandBatch[] batches = [run.Batch(client, 1, bytes: 100), run.Batch(client, 1, validUntil: 1)];

        foreach (var replica in run.Cluster.Replicas)
        {
            // Before any leader can propose the valid one.
            replica.Advance(new ReplicaEvent.CommandsArrived([run.Batch(run.NewClient(), 1)], IsForwarded: true));
            foreach (var (i, batch) in batches.Index())
                replica.Advance(Forwarded(batch, new ReplicaId((replica.Node + 1 + i) % 4)));
        }

        Assert.InRange(run.WorstHonestLatency(), TimeSpan.Zero, Ms(20));
        Assert.All(run.Cluster.Replicas, replica => Assert.DoesNotContain(Refusal.ExpiredCommands, replica.Refusals.Keys));
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public void A_batch_that_expires_before_the_next_block_makes_no_view_time_out(string protocol)
    {
        var run = new DefaultCluster(protocol, delayMs: 1);
        run.WorstHonestLatency();
        var client = run.NewClient();

        for (var sequence = 1; sequence <= 12; sequence++)
        {
            var gateway = run.Cluster.Replicas[sequence % 4];
            run.Cluster.Submit(gateway.Id, run.Batch(client, sequence, validUntil: gateway.Committed.Count + (sequence % 3)));
            run.Cluster.Run(Ms(2_000));
        }

        Assert.All(run.Cluster.Replicas, replica => Assert.Equal((0, 0), (replica.Status.Timeouts, replica.Status.PendingCommands)));
    }

    [Fact]
    public void Expired_batches_do_not_block_their_gateways_lane()
    {
        var run = new DefaultCluster(DefaultProtocol, delayMs: 20, mempoolBytes: 3_000_000);
        var usual = run.WorstHonestLatency();
        var gateway = run.Cluster.Replicas[0];
        var client = run.NewClient();
        var sequence = 0;

        // Each batch is valid when it arrives, but expires before a quorum has confirmed it.
        run.Every(Ms(20), () => run.Cluster.Submit(
            gateway.Id, run.Batch(client, 1 + (6 * sequence++), gateway.Committed.Count + 4, bytes: 60_000, commands: 6)));

        Assert.InRange(run.WorstHonestLatency(), TimeSpan.Zero, 2 * usual);
    }

    private static ReplicaEvent.CommandsArrived Forwarded(CommandBatch batch, ReplicaId peer) =>
        new([batch], IsForwarded: true) { ForwardedBy = peer };
}
