using System.Collections.Immutable;
using HotStuff.Consensus;
using static HotStuff.Consensus.Tests.Scenario;

namespace HotStuff.Simulation.Tests;

/// <summary>A chain continues with other members and other rules.</summary>
public sealed class EpochTests
{
    private int _sequence;

    public static TheoryData<string> Protocols => [.. ProtocolRules.Names];

    [Theory]
    [MemberData(nameof(Protocols))]
    public void A_replica_is_replaced_by_a_new_one_that_gets_the_whole_state(string protocol)
    {
        var cluster = Start(protocol, joining: 1);
        Order(cluster, 10);

        Change(cluster, protocol, 0, 2, 3, 4);
        cluster.Replicas[1].Crash();
        Order(cluster, 10);

        Assert.Equal([true, false, true, true, true], cluster.Replicas.Select(replica => replica.IsValidator));
        Assert.Equal(20, cluster.Replicas[4].State.CommandsExecuted);
        cluster.AssertSameState();
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public void A_cluster_grows_until_it_tolerates_two_dead_replicas_and_shrinks_again(string protocol)
    {
        var size = Enumerable.Range(4, 10).First(size => Committee.Of(protocol, size).MaxFaulty == 2);
        var cluster = Start(protocol, joining: size - 4);
        Order(cluster, 5);
        Change(cluster, protocol, [.. Enumerable.Range(0, size)]);
        cluster.Replicas[0].Crash();
        cluster.Replicas[1].Crash();
        Order(cluster, 5);

        Change(cluster, protocol, [.. Enumerable.Range(size - 4, 4)]);
        foreach (var replica in cluster.Replicas.SkipLast(3))
            replica.Crash();
        Order(cluster, 5);

        Assert.Equal(15, cluster.Replicas[^1].State.CommandsExecuted);
        cluster.AssertSameState();
    }

    [Theory]
    [InlineData("chained", "basic")]
    [InlineData("basic", "hotstuff2")]
    [InlineData("hotstuff2", "chained")]
    [InlineData("chained", "fast")]
    [InlineData("fast", "hotstuff2")]
    public void A_chain_continues_with_another_variant_of_the_protocol(string protocol, string next)
    {
        var cluster = Start(protocol);
        Order(cluster, 5);
        Change(cluster, next, 0, 1, 2, 3);
        Order(cluster, 5);

        Assert.Equal(next, cluster.Latest.Rules.Name);
        cluster.AssertSameState();
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public void A_replica_that_missed_two_epoch_changes_catches_up(string protocol)
    {
        var cluster = Start(protocol);
        Order(cluster, 5);
        cluster.Replicas[2].Crash();
        Change(cluster, protocol, 0, 1, 2, 3);
        Order(cluster, 5);
        Change(cluster, protocol, 0, 1, 2, 3);
        Order(cluster, 5);

        cluster.Replicas[2].Start();
        Order(cluster, 5);

        Assert.All(cluster.Replicas, replica => Assert.Equal(new Epoch(2), replica.Epoch.Committee.Epoch));
        Assert.True(cluster.RunUntil(() => cluster.Replicas[2].HasExecuted(20), 10 * Second));
        cluster.AssertSameState();
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public void All_replicas_lose_their_power_between_the_closing_block_and_the_next_epoch_which_begins_anyway(string protocol)
    {
        var cluster = Start(protocol);
        Order(cluster, 5);
        cluster.Deliver = envelope => envelope.Message is not EndShare;
        Submit(cluster, protocol, 0, 1, 2, 3);
        Assert.True(cluster.RunUntil(() => cluster.Replicas.All(replica => EpochChange.In(replica.Committed[^1]) is not null), 10 * Second));
        foreach (var replica in cluster.Replicas)
        {
            replica.Crash();
            replica.Disk.Lose(replica.Disk.Unflushed);
        }

        cluster.Deliver = _ => true;
        cluster.Start();

        Assert.True(cluster.RunUntil(() => cluster.Replicas.All(replica => replica.Epoch.Committee.Epoch == new Epoch(1)), 10 * Second));
        Order(cluster, 5);
        cluster.AssertSameState();
    }

    [Fact]
    public void Commands_that_wait_when_the_epoch_ends_are_executed_once_in_the_next()
    {
        var cluster = Start(DefaultProtocol);
        Submit(cluster, DefaultProtocol, 0, 1, 2, 3);
        for (var i = 0; i < 50; i++)
        {
            cluster.Submit(new ReplicaId(i % 4), SignedCommands(client: 1, first: ++_sequence));
            cluster.Run(TimeSpan.FromMilliseconds(1));
        }

        Assert.True(cluster.RunUntil(() => cluster.Replicas.All(replica => replica.HasExecuted(_sequence)), 10 * Second));
        Assert.Equal(new Epoch(1), cluster.Latest.Committee.Epoch);
        Assert.Equal(_sequence, cluster.Replicas[0].State.CommandsExecuted);
    }

    [Fact]
    public void Only_one_of_two_concurrent_changes_is_applied()
    {
        var cluster = Start(DefaultProtocol, joining: 2);
        var committee = cluster.Latest.Committee;
        cluster.Submit(new ReplicaId(0), ModelEpochs.Create(committee, Members(0, 1, 2, 3, 4), DefaultProtocol));
        cluster.Submit(new ReplicaId(2), ModelEpochs.Create(committee, Members(0, 1, 2, 3, 5), DefaultProtocol));
        cluster.Run(5 * Second);
        Order(cluster, 5);

        Assert.Equal(new Epoch(1), cluster.Latest.Committee.Epoch);
        Assert.Equal(5, cluster.Latest.Committee.Size);
        Assert.Single(cluster.Replicas[0].Committed, block => EpochChange.In(block) is not null);
    }

    [Fact]
    public void A_change_that_comes_again_after_its_epoch_has_begun_is_refused_and_nobody_waits_for_it()
    {
        var cluster = Start(DefaultProtocol);
        var change = ModelEpochs.Create(cluster.Latest.Committee, Members(0, 1, 2, 3), DefaultProtocol);
        cluster.Submit(new ReplicaId(0), change);
        cluster.Run(5 * Second);
        cluster.Replicas[1].Advance(new ReplicaEvent.CommandsArrived([change], IsForwarded: false));
        cluster.Run(5 * Second);

        Assert.Equal(new Epoch(1), cluster.Latest.Committee.Epoch);
        Assert.All(cluster.Replicas, replica => Assert.Equal(0, replica.Status.Timeouts));
    }

    [Fact]
    public void A_cluster_is_idle_after_a_change()
    {
        var cluster = Start(DefaultProtocol, joining: 1);
        Change(cluster, DefaultProtocol, 0, 1, 2, 4);
        cluster.Run(5 * Second);
        var said = 0;
        cluster.Watch += _ => said++;
        cluster.Run(5 * Second);

        Assert.Equal(0, said);
        Assert.All(cluster.Replicas, replica => Assert.Equal(0, replica.Status.Timeouts));
    }

    private static SimulatedCluster Start(string protocol, int joining = 0)
    {
        var cluster = new SimulatedCluster(4, DefaultOptions, protocol: protocol);
        cluster.AddReplicas(joining);
        _ = new Invariants(cluster);
        cluster.Start();
        return cluster;
    }

    private static ImmutableArray<ReplicaId> Members(params int[] members) => [.. members.Select(member => new ReplicaId(member))];

    private static void Submit(SimulatedCluster cluster, string protocol, params int[] members)
    {
        var change = ModelEpochs.Create(cluster.Latest.Committee, Members(members), protocol);
        cluster.Submit(cluster.Latest.Committee.Validators.First(member => cluster.Replicas[member.Index].IsUp), change);
    }

    /// <summary>Changes the epoch, and waits until all of its members that are up have started it.</summary>
    private static void Change(SimulatedCluster cluster, string protocol, params int[] members)
    {
        var next = cluster.Latest.Committee.Epoch.Next;
        Submit(cluster, protocol, members);
        var up = members.Select(member => cluster.Replicas[member]).Where(replica => replica.IsUp).ToList();
        Assert.True(cluster.RunUntil(() => up.All(replica => replica.Epoch.Committee.Epoch == next), 30 * Second));
    }

    /// <summary>Orders commands, and waits until all validators that are up have executed them.</summary>
    private void Order(SimulatedCluster cluster, int commands)
    {
        for (var i = 0; i < commands; i++)
        {
            var batch = SignedCommands(client: 1, first: ++_sequence);
            foreach (var replica in cluster.Replicas.Where(replica => replica is { IsUp: true, IsValidator: true }).ToList())
                cluster.Submit(replica.Id, batch);
        }

        Assert.True(
            cluster.RunUntil(() => cluster.Replicas.All(replica => !replica.IsUp || !replica.IsValidator || replica.HasExecuted(_sequence)), 30 * Second),
            $"{_sequence}: {string.Join(' ', cluster.Replicas.Select(replica => $"{replica.Id} {(replica.IsUp ? replica.State.CommandsExecuted : -1)}"))}");
    }
}
