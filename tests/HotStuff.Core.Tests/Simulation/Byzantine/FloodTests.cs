using HotStuff.Consensus;

namespace HotStuff.Simulation.Tests;

/// <summary>
/// Byzantine replicas forward more fake commands than fit the blocks, and withhold the commands that they receive. A client submits one
/// command at a time to honest replicas.
/// </summary>
public class FloodTests
{
    private const int BlockCommands = 100;

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(4);
    private static readonly ClientId Client = ClientOf(42);

    public static TheoryData<string> Protocols => [.. Scenario.Electing];

    [Theory]
    [Trait("Run", "long")]
    [MemberData(nameof(Protocols))]
    public void A_client_of_honest_replicas_has_at_least_two_fifths_as_many_commands_executed_as_without_the_flood(string protocol) =>
        AssertServed(protocol, 4);

    [Theory]
    [Trait("Run", "long")]
    [MemberData(nameof(Protocols))]
    public void A_client_is_still_served_with_two_flooders_among_seven(string protocol) => AssertServed(protocol, 7);

    private static void AssertServed(string protocol, int replicas)
    {
        var (calm, _) = Run(protocol, replicas, floods: false);
        var (flooded, longest) = Run(protocol, replicas, floods: true);

        Assert.True(5 * flooded >= 2 * calm, $"{flooded} commands, {calm} without the flood");
        Assert.True(longest <= 2 * new PacemakerSettings().BaseTimeout, $"a command waited for {longest}");
    }

    /// <summary>Returns the number of the client's commands that were executed, and their highest latency.</summary>
    private static (long Executed, TimeSpan Longest) Run(string protocol, int replicas, bool floods)
    {
        var limits = DefaultOptions.Limits with { MaxBlockCommands = BlockCommands };
        var options = new ReplicaOptions { Limits = limits, MempoolCommands = 20 * BlockCommands };
        var cluster = new SimulatedCluster(replicas, options, protocol: protocol, leaders: committee => new Reputation(committee));
        _ = new Invariants(cluster);
        var flooders = cluster.Replicas.Where(replica => replica.Node % 3 == 1).Take(cluster.Keys.Committee.MaxFaulty).ToList();
        var honest = cluster.Replicas.Except(flooders).ToList();
        cluster.Start();
        cluster.Run(TimeSpan.FromSeconds(1));
        if (floods)
        {
            cluster.Deliver = envelope => envelope.Message is not Effect.Forward || flooders.All(flooder => flooder.Node != envelope.ToNode);
            foreach (var flooder in flooders)
                Flood(cluster, flooder, honest);
        }

        var random = new Random(1);
        var (end, given, longest) = (cluster.Now + Duration, 0L, TimeSpan.Zero);
        while (cluster.Now < end)
        {
            cluster.Run(TimeSpan.FromMilliseconds(random.NextDouble() * 5));
            var since = cluster.Now;
            var command = SignedCommands(client: 42, ++given);
            for (var gateway = 0; cluster.Now < end && !HasExecuted(); gateway++)
            {
                cluster.Submit(honest[gateway % honest.Count].Id, command);
                cluster.RunUntil(HasExecuted, TimeSpan.FromMilliseconds(50));
            }

            longest = cluster.Now - since > longest ? cluster.Now - since : longest;
        }

        return (honest[0].State.HighestExecuted(Client), longest);

        bool HasExecuted() => honest[0].State.HighestExecuted(Client) >= given;
    }

    /// <summary>Two blocks of commands each millisecond, each batch as large as a block.</summary>
    private static void Flood(SimulatedCluster cluster, SimulatedReplica flooder, List<SimulatedReplica> honest)
    {
        var client = (flooder.Node + 1) * 1_000_000;
        Again();

        void Again()
        {
            for (var i = 0; i < 2; i++)
            {
                var batch = EmptyCommands(++client, BlockCommands);
                foreach (var replica in honest)
                    cluster.Send(flooder.Id, replica.Id, new Effect.Forward(replica.Id, [batch]));
            }

            cluster.Schedule(TimeSpan.FromMilliseconds(1), Again);
        }
    }
}
