using HotStuff.Simulation;

namespace HotStuff.Consensus.Tests;

/// <summary>Shared by this project's scenarios: the variants, and the invariants of every run.</summary>
internal static class Scenario
{
    public static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>Each variant of the protocol with each way to choose leaders.</summary>
    public static TheoryData<string, string> Variants
    {
        get
        {
            var variants = new TheoryData<string, string>();
            foreach (var (protocol, leaders) in Pairs)
                variants.Add(protocol, leaders);
            return variants;
        }
    }

    /// <summary>As <see cref="Variants"/>.</summary>
    public static IEnumerable<(string Protocol, string Leaders)> Pairs =>
        Electing.SelectMany(protocol => LeaderElections.Names.Select(leaders => (protocol, leaders)))
            .Concat(ProtocolRules.Names.Except(Electing).Select(protocol => (protocol, LeaderElections.DefaultOf(protocol))));

    /// <summary>The variants in which leaders that fail can be passed over.</summary>
    public static IEnumerable<string> Electing =>
        ProtocolRules.Names.Where(protocol => LeaderElections.DefaultOf(protocol) == LeaderElections.Default);

    /// <summary>The command batches in a replica's committed blocks.</summary>
    public static IEnumerable<CommandBatch> CommittedBatches(this SimulatedReplica replica) =>
        replica.Committed.SelectMany(block => block.Batches);

    public static bool HasExecuted(this SimulatedReplica replica, long commands) => replica.IsUp && replica.State.CommandsExecuted >= commands;

    /// <summary>CommitsLinear, CommitOldestFirst and NoCommitWithoutChain, of protocol.md.</summary>
    public static void AssertSafe(this SimulatedCluster cluster)
    {
        var longest = cluster.Replicas.MaxBy(replica => replica.Committed.Count)!.Committed;
        foreach (var replica in cluster.Replicas)
        {
            Assert.Equal(longest.Take(replica.Committed.Count).Select(block => block.Id), replica.Committed.Select(block => block.Id));
            Assert.Equal(Enumerable.Range(1, replica.Committed.Count), replica.Committed.Select(block => (int)block.Height.Number));
        }
    }

    public static void AssertSameState(this SimulatedCluster cluster) =>
        Assert.Single(cluster.Replicas.Where(replica => replica.IsUp).Select(replica => replica.State.Digest()).Distinct());
}
