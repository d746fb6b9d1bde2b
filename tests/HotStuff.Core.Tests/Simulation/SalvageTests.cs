using HotStuff.Consensus;
using static HotStuff.Consensus.Tests.Scenario;
using static HotStuff.Simulation.Tests.ReplacedDisksTests;

namespace HotStuff.Simulation.Tests;

/// <summary>
/// Too many replicas have lost their safety records for the others to continue, and operators decide from which block the chain continues.
/// </summary>
public sealed class SalvageTests
{
    private const int Commands = ReplacedDisksTests.Commands;

    public static TheoryData<string, int> Clusters => ReplacedDisksTests.Clusters;

    public static TheoryData<string> Protocols => [.. ProtocolRules.Names];

    [VariantTheory]
    [MemberData(nameof(Clusters))]
    public void When_all_replicas_but_f_have_new_disks_a_salvage_continues_with_the_remaining_data(string protocol, int replicas)
    {
        var cluster = Start(protocol, replicas);
        foreach (var replica in cluster.Replicas.Skip(cluster.Keys.Committee.MaxFaulty))
            ReplaceDisk(cluster, replica);
        cluster.Submit(new ReplicaId(0), SignedCommands(client: 1, first: Commands + 1));
        cluster.Run(10 * Second);
        Assert.Equal(Epoch.Genesis, cluster.Latest.Committee.Epoch);

        Decide(cluster);

        AssertAnswers(cluster, Commands + 1);
        AssertAnswers(cluster, Commands + 2);
        Assert.Equal(new Epoch(1), cluster.Latest.Committee.Epoch);
    }

    [VariantTheory]
    [MemberData(nameof(Clusters))]
    public void A_salvage_recovers_from_a_power_failure_that_loses_the_last_writes_of_all_disks(string protocol, int replicas)
    {
        var cluster = Start(protocol, replicas);
        var copies = new List<SimulatedDisk>();
        var sequence = Commands;
        foreach (var replica in cluster.Replicas)
        {
            Remind(cluster);
            copies.Add(replica.Disk.Copy());
            for (var i = 0; i < 5; i++)
                AssertAnswers(cluster, ++sequence);
        }

        // Let the messages in flight drain, so that none knows more than the disks.
        cluster.Run(Second);
        foreach (var replica in cluster.Replicas)
            replica.Crash();
        foreach (var (replica, copy) in cluster.Replicas.Zip(copies))
            replica.Replace(copy);
        foreach (var replica in cluster.Replicas)
            replica.Start();
        cluster.Run(10 * Second);
        Assert.True(cluster.Replicas.Count(replica => replica.Replica.Record.Floor > View.Genesis) > cluster.Keys.Committee.MaxFaulty);

        Decide(cluster);

        // Commands that no disk has are lost.
        AssertAnswers(cluster, sequence - 4);
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_salvage_of_a_healthy_chain_loses_nothing()
    {
        for (var after = 0; after < 40; after++)
        {
            var cluster = Start(DefaultProtocol, 4);
            for (var i = 1; i <= after; i++)
            {
                cluster.Submit(new ReplicaId(i % 4), SignedCommands(client: 1, first: Commands + i));
                cluster.Run(TimeSpan.FromMilliseconds(1));
            }

            Decide(cluster, asked: after % 4);
            AssertAnswers(cluster, Commands + after + 1);
        }
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_replica_repeats_the_salvage_decision_until_the_epoch_ends()
    {
        var cluster = Start(DefaultProtocol, 4);
        foreach (var replica in cluster.Replicas.Skip(1))
            ReplaceDisk(cluster, replica);
        cluster.Run(10 * Second);
        cluster.Deliver = envelope => envelope.FromNode != 1;
        Decide(cluster);
        cluster.Run(5 * Second);
        cluster.Deliver = _ => true;

        AssertAnswers(cluster, Commands + 1);
        Assert.Equal(new Epoch(1), cluster.Latest.Committee.Epoch);
    }

    [Fact]
    public void A_salvage_completes_if_its_only_recipient_dies_after_telling_one_peer()
    {
        var cluster = Start(DefaultProtocol, 4);
        foreach (var replica in cluster.Replicas.Skip(1))
            ReplaceDisk(cluster, replica);
        cluster.Run(10 * Second);
        cluster.Deliver = envelope => envelope.FromNode != 1 || envelope.To == new ReplicaId(2);
        Decide(cluster);
        cluster.Run(TimeSpan.FromMilliseconds(5));
        cluster.Replicas[1].Crash();
        cluster.Deliver = _ => true;

        Assert.True(cluster.RunUntil(() => cluster.Latest.Committee.Epoch == new Epoch(1), 30 * Second));
    }

    /// <summary>
    /// A command that is submitted while replicas follow the decision does not split them, in whichever order they receive the two.
    /// </summary>
    [VariantTheory]
    [MemberData(nameof(Clusters))]
    public void A_command_concurrent_with_an_unnecessary_salvage_is_executed(string protocol, int replicas)
    {
        for (var seed = 0; seed < TestDepth.Of(40); seed++)
        {
            var dice = new Random(seed);
            var cluster = Start(protocol, replicas);
            cluster.Latency = _ => TimeSpan.FromMilliseconds(0.5 + dice.NextDouble());
            var decision = Decision(cluster);
            foreach (var replica in cluster.Replicas)
                cluster.Schedule(TimeSpan.FromMilliseconds(10 + dice.NextDouble()), () => cluster.Submit(replica.Id, decision));
            cluster.Schedule(
                TimeSpan.FromMilliseconds(4 + (12 * dice.NextDouble())),
                () => cluster.Submit(new ReplicaId(0), SignedCommands(client: 1, first: Commands + 1)));

            cluster.Run(20 * Second);
            AssertAnswers(cluster, Commands + 2);
        }
    }

    /// <summary>
    /// Two of nine replicas lose their disks, and a third one, which is down, has executed a block that no other has committed.
    /// </summary>
    [Fact]
    [Trait("Run", "long")]
    public void A_block_that_an_absent_replica_executed_in_one_round_is_kept_when_enough_others_voted_for_it()
    {
        var ahead = 0;
        for (var seed = 0; seed < 20; seed++)
        {
            var dice = new Random(seed);
            var cluster = Start("fast", 9);
            cluster.Latency = _ => TimeSpan.FromMilliseconds(0.5 + dice.NextDouble());
            var all = cluster.Replicas;
            // The last messages of the three replicas are lost with them, but the absent one may still receive the others' messages.
            cluster.Submit(new ReplicaId(0), SignedCommands(client: 1, first: Commands + 1));
            cluster.Run(TimeSpan.FromMilliseconds(2 * dice.NextDouble()));
            cluster.Deliver = envelope => envelope.FromNode < 6;
            if (!cluster.RunUntil(
                () => all[8].Committed.Count > all.Take(6).Max(replica => replica.Committed.Count), TimeSpan.FromMilliseconds(6)))
            {
                continue;
            }

            ahead++;
            cluster.Deliver = _ => true;
            all[8].Crash();
            foreach (var replica in all.Skip(6).Take(2))
                ReplaceDisk(cluster, replica);
            cluster.Run(10 * Second);
            Decide(cluster);
            Assert.True(cluster.RunUntil(() => cluster.Latest.Committee.Epoch == new Epoch(1), 30 * Second));
            all[8].Start();
            AssertAnswers(cluster, Commands + 2);
            Assert.All(all[8].Committed.Zip(all[0].Committed), pair => Assert.Equal(pair.First.Id, pair.Second.Id));
        }

        Assert.True(ahead > 0);
    }

    /// <summary>
    /// One replica is down, two have new disks, and the one with an intact disk crashed right after its last command. Some replicas learn
    /// only after the decision what they had signed, and then wait for no other replica.
    /// </summary>
    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void Blocks_executed_on_the_only_intact_disk_are_kept_and_the_chain_continues_without_the_absent_replica(string protocol)
    {
        for (var run = 0; run < 120; run++)
        {
            var dice = new Random(run);
            var cluster = new SimulatedCluster(4, DefaultOptions with { Pacemaker = WorldPlan.Pacemaker }, protocol: protocol)
            {
                Latency = _ => TimeSpan.FromMilliseconds(0.3 + (dice.Next(4) * dice.NextDouble())),
            };
            cluster.Start();
            SimulatedReplica[] all = [.. cluster.Replicas];
            dice.Shuffle(all);
            var (absent, whole) = (all[0], all[3]);
            var commands = 1 + dice.Next(3);
            for (var i = 1; i <= commands; i++)
            {
                cluster.Submit(new ReplicaId(dice.Next(4)), SignedCommands(client: 1, first: i));
                Assert.True(cluster.RunUntil(() => whole.HasExecuted(i), Second));
            }

            whole.Crash();
            cluster.Run(dice.Next(2) * Second);
            absent.Crash();
            ReplaceDisk(cluster, all[1]);
            ReplaceDisk(cluster, all[2]);
            whole.Start();
            cluster.Run(TimeSpan.FromMilliseconds(dice.Next(300) * dice.NextDouble()));

            cluster.Submit(all[1 + dice.Next(3)].Id, Decision(cluster));

            Assert.True(cluster.RunUntil(() => cluster.Latest.Committee.Epoch == new Epoch(1), 30 * Second), $"run {run}");
            cluster.Submit(whole.Id, SignedCommands(client: 1, first: commands + 1));
            Assert.True(cluster.RunUntil(() => whole.HasExecuted(commands + 1), 30 * Second), $"run {run}");
        }
    }

    /// <summary>The leader after the decision is Byzantine: it extends the named block, though a quorum voted for a later one.</summary>
    [Fact]
    public void A_replica_that_voted_for_a_later_block_than_the_salvage_names_votes_for_no_other()
    {
        var cluster = Start("fast", 9);
        var (committee, all, traitor) = (cluster.Keys.Committee, cluster.Replicas, new ReplicaId(0));
        var (named, parent) = (all[0].Replica.HighestCertified!, all[0].Committed[^1]);
        // Only r8 hears the votes, executes the block, and dies. Two others forget theirs.
        cluster.Deliver = envelope => envelope.Message is not Vote || envelope.ToNode == 8;
        cluster.Submit(traitor, SignedCommands(client: 1, first: Commands + 1));
        Assert.True(cluster.RunUntil(() => all[8].HasExecuted(Commands + 1), Second));
        all[8].Crash();
        ReplaceDisk(cluster, all[6]);
        ReplaceDisk(cluster, all[7]);
        cluster.Run(Second);

        var view = Salvage.FirstView;
        while (new RoundRobin(committee).LeaderOf(view) != traitor)
            view = view.Next;
        TimeoutCertificate? entry = null;
        cluster.Watch += envelope =>
            entry = envelope.Message is NextView { TimeoutCertificate: { } formed } && formed.View.Next == view ? formed : entry;
        cluster.Deliver = envelope => envelope.Message is not Proposal;
        cluster.Submit(new ReplicaId(1), ModelEpochs.Create(committee, [.. committee.Validators], "fast", new Salvage(view, named)));
        Assert.True(cluster.RunUntil(() => entry is not null && all[1].Status.View == view, Second));
        var other = DefaultBlock(
            committee.Chain, Epoch.Genesis, view, parent.Height.Next, traitor, named,
            [SignedCommands(client: 1, first: Commands + 2)], time: parent.Time);
        cluster.Deliver = envelope => envelope.Message is not Proposal { Block: var block } || block == other;
        var signature = cluster.Keys.Signers[traitor.Index].Sign(SignedBytes.Proposal(committee.Chain, Epoch.Genesis, view, other.Id));
        cluster.Send(traitor, new ReplicaId(1), new Proposal(other, entry, signature));
        cluster.Run(TimeSpan.FromMilliseconds(3));

        Assert.Equal(1, all[1].Refusals.GetValueOrDefault(Refusal.ConflictsWithLock));
        Assert.True(all[1].Replica.Record.LastVote!.Statement.View < view);
    }

    [Fact]
    public void A_replica_that_has_executed_what_the_others_lost_stops_and_says_so()
    {
        var cluster = Start(DefaultProtocol, 4);
        var copies = cluster.Replicas.Select(replica => replica.Disk.Copy()).ToList();
        AssertAnswers(cluster, Commands + 1);
        cluster.Run(Second);
        foreach (var replica in cluster.Replicas)
            replica.Crash();
        foreach (var replica in cluster.Replicas.Take(3))
        {
            replica.Replace(copies[replica.Node]);
            replica.Start();
        }

        cluster.Run(10 * Second);
        Decide(cluster);
        Assert.True(cluster.RunUntil(() => cluster.Latest.Committee.Epoch == new Epoch(1), 30 * Second));

        Assert.Throws<AbandonedStateException>(() =>
        {
            cluster.Replicas[3].Start();
            cluster.Run(30 * Second);
        });
    }

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void A_restore_ends_at_the_approved_block_although_one_replica_runs_on_its_old_disk(string protocol)
    {
        for (var old = 0; old < 4; old++)
        {
            var cluster = Start(protocol, 4);
            var (backup, from) = (cluster.Replicas[0].Disk.Copy(), cluster.Replicas[0].Replica.HighestCertified!);
            backup.Persist(SafetyRecord.Initial(from) with { Floor = Salvage.FirstView }, block: null);
            for (var lost = 1; lost <= 5; lost++)
                AssertAnswers(cluster, Commands + lost);
            cluster.Run(Second);
            var restored = cluster.Replicas.Where(replica => replica.Node != old).ToList();
            restored.ForEach(replica => replica.Crash());
            restored.ForEach(replica => replica.Replace(backup.Copy()));
            restored.ForEach(replica => replica.Start());
            cluster.Run(10 * Second);

            // The old replica would stop at the end certificate.
            cluster.Deliver = envelope => envelope.To.Index != old || envelope.Message is not (EndShare or EpochEnd);
            var committee = cluster.Latest.Committee;
            var salvage = new Salvage(Salvage.FirstView.Plus(100), from) { IsExact = true, Restores = new([Salvage.FirstView]) };
            cluster.Submit(restored[0].Id, ModelEpochs.Create(committee, [.. committee.Validators], protocol, salvage));

            Assert.True(cluster.RunUntil(() => restored.TrueForAll(replica => replica.Replica.Epoch > Epoch.Genesis), 30 * Second));
            Assert.All(restored, replica => Assert.Equal(from.Block, replica.Committed.Single(block => EpochChange.In(block) is not null).Parent));
        }
    }

    /// <summary>Replicas remind each other of their views, as nodes do every few seconds.</summary>
    private static void Remind(SimulatedCluster cluster)
    {
        foreach (var replica in cluster.Replicas)
            replica.Advance(new ReplicaEvent.PeerAuthenticated(cluster.Replicas[(replica.Node + 1) % cluster.Replicas.Count].Id));
        cluster.Run(Second);
    }

    /// <summary>Salvages the chain from the highest certified block of any replica, or of the given replica.</summary>
    private static void Decide(SimulatedCluster cluster, int? asked = null) => cluster.Submit(new ReplicaId(1), Decision(cluster, asked));

    private static CommandBatch Decision(SimulatedCluster cluster, int? asked = null)
    {
        var from = cluster.Replicas.Where(replica => replica.IsUp && (asked is null || replica.Node == asked))
            .Select(replica => replica.Replica.HighestCertified).MaxBy(certificate => certificate?.Step)!;
        var committee = cluster.Latest.Committee;
        var salvage = new Salvage(Salvage.FirstView.Plus(cluster.Now.Ticks), from);
        return ModelEpochs.Create(committee, [.. committee.Validators], cluster.Latest.Rules.Name, salvage);
    }
}
