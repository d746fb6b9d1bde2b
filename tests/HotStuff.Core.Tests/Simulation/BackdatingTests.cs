using HotStuff.Consensus;

namespace HotStuff.Simulation.Tests;

/// <summary>Voters keep a leader from giving commands an old time, and that rule stops no honest cluster.</summary>
[Trait("Run", "long")]
public sealed class BackdatingTests
{
    private static readonly TimeSpan Idle = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    public static TheoryData<string> Protocols { get; } = [.. ProtocolRules.Names];

    [Theory]
    [MemberData(nameof(Protocols))]
    public void A_leader_can_give_a_command_the_time_of_an_idle_chain_only_in_typed_format_1(string protocol)
    {
        TimeSpan LargestLag(int format) => Enumerable.Range(0, 4).Max(liar => LagWithBackdatingReplica(protocol, format, liar));

        Assert.InRange(LargestLag(format: 1), Idle - SimulatedReplica.MaxAhead, TimeSpan.MaxValue);
        Assert.InRange(LargestLag(Latest.Format), TimeSpan.MinValue, TimeSpan.FromSeconds(1));
    }

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void A_command_whose_block_grows_old_in_an_outage_is_executed_afterwards(string protocol)
    {
        for (var delays = 0; delays < 5; delays++)
        {
            var cluster = Started(protocol);
            Assert.True(Executes(cluster, 1, Patience));
            cluster.Run(TimeSpan.FromSeconds(1));
            // Without this replica, every quorum includes those that voted for the old block.
            cluster.Replicas[3].Crash();
            Submit(cluster, 2);
            cluster.Run(TimeSpan.FromMilliseconds(delays + 0.5));
            cluster.Deliver = _ => false;
            cluster.Run(cluster.Options.MaxBlockAge + Patience);
            cluster.Deliver = _ => true;

            Assert.True(Executes(cluster, 2, Idle), $"the outage began after {delays} message delays");
        }
    }

    [Theory]
    [InlineData("chained")]
    [InlineData("hotstuff2")]
    [InlineData("basic")]
    public void The_voters_of_a_block_whose_QC_is_withheld_report_it_until_a_later_block_is_committed(string protocol)
    {
        var cluster = Started(protocol);
        Assert.True(Executes(cluster, 1, Patience));
        cluster.Run(Patience);
        var liar = cluster.Replicas[0].Status.Leader;
        var honest = cluster.Replicas.Where(replica => replica.Id != liar).ToList();
        // Two honest votes and the leader's own make a QC, which nobody else can form.
        cluster.Deliver = sent => sent.From != liar || (sent.Message is Proposal { Block.IsEmpty: false } && sent.To != honest[0].Id);

        cluster.Submit(liar, SignedCommands(client: 42, 2));
        cluster.Run(Idle);

        Assert.Equal([false, true, true], honest.Select(replica => replica.Status.HasAbandonedCommands));
        Assert.True(Executes(cluster, 2, Patience));
        Assert.DoesNotContain(honest, replica => replica.Status.HasAbandonedCommands);
    }

    [Theory]
    [Trait("Run", "long")]
    [MemberData(nameof(Protocols))]
    public void In_typed_format_1_a_cluster_is_safe_and_live_under_any_faults(string protocol) =>
        Assert.Empty(new SeedRange(new WorldSpec { Protocol = protocol }, 1, 100).Run().Violations);

    /// <summary>How far the time of a command's block is behind the time at which the command was submitted.</summary>
    private static TimeSpan LagWithBackdatingReplica(string protocol, int format, int liar)
    {
        var cluster = Started(protocol, format);
        Assert.True(Executes(cluster, 1, Patience));
        cluster.Run(Idle);
        // With a clock that is far behind, a leader gives its blocks the time of their parents.
        cluster.Replicas[liar].ClockSet = TimeSpan.FromDays(-1);
        // In the one-round protocol, the liar's status names its block, and reaches the next leader first.
        cluster.Latency = sent => TimeSpan.FromMilliseconds(sent.From.Index == liar ? 1 : 5);
        var submitted = SimulatedReplica.FirstDay + cluster.Now;
        var times = new List<DateTimeOffset>();
        cluster.Executed = (_, block, _) => times.AddRange(block.Batches.Select(_ => block.Time!.Value));

        Assert.True(Executes(cluster, 2, Patience));

        return submitted - times.Min();
    }

    private static SimulatedCluster Started(string protocol, int format = Latest.Format)
    {
        var options = new ReplicaOptions { Limits = DefaultOptions.Limits with { TypedFormat = format } };
        var cluster = new SimulatedCluster(4, options, protocol: protocol);
        cluster.Start();
        return cluster;
    }

    private static bool Executes(SimulatedCluster cluster, long sequence, TimeSpan limit)
    {
        Submit(cluster, sequence);
        return cluster.RunUntil(() => cluster.Replicas.Count(replica => replica.IsUp && replica.State.CommandsExecuted >= sequence) >= 3, limit);
    }

    private static void Submit(SimulatedCluster cluster, long sequence)
    {
        foreach (var replica in cluster.Replicas.Where(replica => replica.IsUp))
            cluster.Submit(replica.Id, SignedCommands(client: 42, sequence));
    }
}
