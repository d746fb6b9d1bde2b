using HotStuff.Consensus;

namespace HotStuff.Simulation.Tests;

/// <summary>Situations that random plans reach only in long runs. Each test forces its faults, and asserts that the situation occurred.</summary>
[Trait("Run", "long")]
public sealed class RareSituationTests
{
    private const int MaxSeeds = 200;

    [Fact]
    public void A_replica_that_has_committed_the_closing_block_still_fetches_blocks_that_need_its_vote() =>
        AssertHolds(Calm("chained", 7), plan => [Change(plan), Loss(plan)], cluster =>
        {
            var (delivers, hasFetched) = (cluster.Deliver, false);
            // The first replica that commits the closing block misses the next proposals, and cannot tell the others.
            cluster.Deliver = sent => delivers(sent) && (hasFetched || cluster.Now.TotalSeconds > 0.5
                || cluster.Replicas.Count(HasClosed) != 1
                || !(HasClosed(cluster.Replicas[sent.FromNode]) || (HasClosed(cluster.Replicas[sent.ToNode]) && sent.Message is Proposal)));
            cluster.Doing += (replica, effect) => hasFetched |= effect is Effect.FetchBlocks && HasClosed(replica);
            return () => hasFetched;

            static bool HasClosed(SimulatedReplica replica) => replica.Committed is [.., var last] && EpochChange.In(last) is not null;
        });

    [Theory]
    [InlineData("chained")]
    [InlineData("hotstuff2")]
    public void Two_stale_proposers_do_not_answer_each_other_forever(string protocol) => AssertHolds(
        Calm(protocol, 7),
        plan => [.. Byzantine(plan, "stale-justify", 2), Loss(plan)],
        cluster => () => cluster.Replicas.Count(replica => replica.Behaviour?.Acts > 0) == 2);

    [Theory]
    [InlineData(4, 1)]
    [InlineData(7, 2)]
    public void A_replica_that_a_selective_leader_leaves_out_of_the_last_commands_fetches_them(int replicas, int faulty) =>
        AssertHolds(Calm("basic", replicas), plan => Byzantine(plan, "selective", faulty), cluster =>
        {
            List<BlockId> fetched = [];
            cluster.Doing += (replica, effect) =>
            {
                if (replica.Behaviour is null && effect is Effect.FetchBlocks fetch)
                    fetched.Add(fetch.Head);
            };
            return () => cluster.Replicas[0].Committed is var chain && chain.Last(block => !block.IsEmpty) is var last
                && fetched.Exists(head => !chain.Any(block => block.Id == head && block.Height < last.Height));
        });

    [Fact]
    public void No_block_inherits_a_time_that_only_two_faulty_replicas_voted_for() =>
        AssertHolds(Calm("fast", 9), _ => [DayAhead(1), DayAhead(2)], cluster =>
        {
            var (refused, named) = (new HashSet<View>(), new HashSet<(View View, ReplicaId By)>());
            cluster.Doing += (_, effect) =>
            {
                if (effect is Effect.Refused { Reason: Refusal.FromTheFuture } refusal)
                    refused.Add(refusal.View);
            };
            cluster.Watch += sent =>
            {
                if (sent.Message is Vote vote)
                    named.Add((vote.Statement.View, sent.From));
            };
            return () => refused.Any(view => named.Count(vote => vote.View == view) == 2);
        });

    [Theory]
    [InlineData("chained")]
    [InlineData("fast")]
    public void A_batch_that_its_lane_has_lost_is_executed_within_the_bound_of_views(string protocol) =>
        AssertHolds(Calm(protocol, 4) with { Lanes = true }, plan => [Loss(plan)], cluster =>
        {
            var (delivers, lost) = (cluster.Deliver, 0);
            cluster.Deliver = sent =>
            {
                var isDelivered = delivers(sent);
                lost += !isDelivered && sent.Message is LaneBatch ? 1 : 0;
                return isDelivered;
            };
            return () => lost > 1;
        });

    [Fact]
    public void A_replica_that_misses_an_epoch_change_in_a_silent_partition_is_reconnected()
    {
        var plan = Planner.Draw(1, Calm("basic", 4)) with { Clients = [], Gst = TimeSpan.FromSeconds(2) };
        var wasBehind = false;

        var result = World.Run(plan with { Faults = [Change(plan)] }, Isolate);

        Assert.Null(result.Violation);
        Assert.True(wasBehind);

        void Isolate(SimulatedCluster cluster)
        {
            var end = plan.Gst + Liveness.SyncWithin;
            cluster.Deliver = sent => (sent.ToNode != 3 && sent.FromNode != 3) || cluster.Now < plan.Gst / 8 || cluster.Now >= end;
            cluster.Schedule(end, () => wasBehind = cluster.Replicas[3].Epoch != cluster.Latest);
        }
    }

    [Fact]
    public void Small_steps_of_one_clock_do_not_add_up_to_one_more_faulty_replica()
    {
        var repeated = Enumerable.Range(1, 5000)
            .SelectMany(seed => Planner.Draw((ulong)seed, DefaultWorld with { Faults = ["time"] }).Faults.OfType<Fault.ClockSet>()
                .Where(step => step.IsTolerated).GroupBy(step => step.Replica))
            .Where(steps => steps.Count() > 1).ToList();

        Assert.NotEmpty(repeated);
        Assert.All(repeated, steps => Assert.True(steps.Aggregate((sum, step) => sum with { By = sum.By + step.By }).IsTolerated));
    }

    [Theory]
    [InlineData("basic", 8076)] // Honest and hostile sessions share blocks of four commands.
    [InlineData("chained", 7762)] // The first gateway is Byzantine, and the views pass before the client's retry reaches an honest one.
    public void A_command_is_committed_although_a_flood_makes_more_views_pass_than_the_usual_deadline(string protocol, ulong seed) =>
        AssertFloodHolds(protocol, seed, (result, _) => result.Counters.MostViewsToExecute > Liveness.ExecuteWithin(4));

    [Fact]
    public void The_states_agree_although_the_backlog_of_a_flood_outlasts_the_run() =>
        AssertFloodHolds("basic", seed: 6741, (_, cluster) => cluster.Replicas.Any(replica => replica is { IsUp: true, Status.PendingCommands: > 0 }));

    /// <summary>A flood takes too long to search for a seed in every test run, so the test fails when its seed loses the situation.</summary>
    private static void AssertFloodHolds(string protocol, ulong seed, Func<WorldResult, SimulatedCluster, bool> hasOccurred)
    {
        SimulatedCluster cluster = null!;
        var result = World.Run(Planner.Draw(seed, DefaultWorld with { Protocol = protocol }), started => cluster = started);

        Assert.Null(result.Violation);
        Assert.True(
            result.Plan.Faults.OfType<Fault.HostileClient>().Any(client => client.Tactics.Contains(ClientTactic.Flood)) && hasOccurred(result, cluster),
            $"seed {seed} no longer has the situation: search for one that has it");
    }

    private static WorldSpec Calm(string protocol, int replicas) => DefaultWorld with { Protocol = protocol, Replicas = replicas, Faults = [] };

    private static IEnumerable<Fault> Byzantine(WorldPlan plan, string behaviour, int count) =>
        Enumerable.Range(1, count)
            .Select(replica => new Fault.Byzantine(new Dice((plan.Seed * 10) + (ulong)replica).Next(), replica, behaviour));

    private static Fault.Loss Loss(WorldPlan plan) => new(TimeSpan.Zero, plan.Gst, plan.Seed, PerMille: 250);

    private static Fault.Reconfigure Change(WorldPlan plan) => new(plan.Gst / 4, plan.Gst / 4, plan.Seed, null, null, "hotstuff2");

    private static Fault.ClockSet DayAhead(int replica) => new(TimeSpan.Zero, Chance: 0, replica, TimeSpan.FromDays(1));

    /// <summary>Runs seeds until three have had the situation. <paramref name="watch"/> returns the test for it, which runs at the end.</summary>
    private static void AssertHolds(WorldSpec spec, Func<WorldPlan, IEnumerable<Fault>> added, Func<SimulatedCluster, Func<bool>> watch)
    {
        for (var (seed, occurred) = (1ul, 0); occurred < 3; seed++)
        {
            Assert.True(seed <= MaxSeeds, $"only {occurred} seeds have the situation");
            var plan = Planner.Draw(seed, spec);
            Func<bool> hasOccurred = null!;
            var result = World.Run(plan with { Faults = [.. plan.Faults, .. added(plan)] }, cluster => hasOccurred = watch(cluster));
            Assert.True(result.Violation is null, $"seed {seed}: {result.Violation}");
            occurred += hasOccurred() ? 1 : 0;
        }
    }
}
