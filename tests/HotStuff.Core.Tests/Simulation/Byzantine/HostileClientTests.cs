using HotStuff.Consensus;
using static HotStuff.Simulation.Tests.DefaultCluster;

namespace HotStuff.Simulation.Tests;

/// <summary>All replicas are honest, and one client tries to delay the others.</summary>
[Trait("Run", "long")]
public class HostileClientTests
{
    public static TheoryData<string> Protocols => [.. ProtocolRules.Names];

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void A_client_that_keeps_signing_a_waiting_batch_delays_nobody(string protocol)
    {
        var run = new DefaultCluster(protocol, delayMs: 20);
        var usual = run.WorstHonestLatency();
        foreach (var gateway in run.Cluster.Replicas)
        {
            var client = run.NewClient();
            var validUntil = 1_000_000L;
            // The large batches make the gateway use its lane.
            for (var sequence = 1; sequence <= 13; sequence++)
                run.Cluster.Submit(gateway.Id, run.Batch(client, sequence, bytes: sequence == 7 ? 0 : 65_000));
            run.Every(Ms(10), () => run.Cluster.Submit(gateway.Id, run.Batch(client, 7, ++validUntil)));
        }

        Assert.InRange(run.WorstHonestLatency(), TimeSpan.Zero, 2 * usual);
    }

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void Commands_overtake_the_backlog_of_a_flooding_client(string protocol)
    {
        var run = new DefaultCluster(protocol, delayMs: 20);
        var usual = run.WorstHonestLatency();
        foreach (var gateway in run.Cluster.Replicas)
        {
            var client = run.NewClient();
            for (var i = 0; i < 16; i++)
                run.Cluster.Submit(gateway.Id, run.Batch(client, 1 + (1_000 * i), commands: 1_000));
        }

        // When blocks are full, a command may wait until its gateway leads: four views with a round trip per phase.
        Assert.InRange(run.WorstHonestLatency(), TimeSpan.Zero, usual + (4 * run.Cluster.Rules.Phases.Count * Ms(40)));
    }

    [Fact]
    public void One_client_cannot_take_all_of_a_gateways_mempool()
    {
        var run = new DefaultCluster(DefaultProtocol, delayMs: 1);
        var mempool = new Mempool(maxCommands: 100, maxBytes: 1_000_000);
        var flooder = run.NewClient();

        var taken = Enumerable.Range(1, 100).Count(sequence => mempool.Add(run.Batch(flooder, sequence), own: true));

        Assert.InRange(taken, 80, 90);
        Assert.True(mempool.Add(run.Batch(run.NewClient(), 1, commands: 10), own: true));
    }
}
