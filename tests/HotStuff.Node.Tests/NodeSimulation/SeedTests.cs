using System.Globalization;
using HotStuff.Simulation;
using Xunit.Abstractions;

namespace HotStuff.NodeSimulation.Tests;

public sealed class SeedTests(ITestOutputHelper output)
{
    /// <summary>For each rare path, the faults that lead to it soonest, and a seed that did. An outdated seed only costs time.</summary>
    private static readonly Dictionary<string, (string Faults, int FirstSeed)> Searches = new(StringComparer.Ordinal)
    {
        ["BlocksFetched"] = ("crash", 1),
        ["RangesFetched"] = ("absence", 1),
        ["SnapshotFetched"] = ("restore", 1),
        ["PagesFetched"] = ("restore", 8),
        ["MissingStateFetched"] = ("corruption", 38),
        ["SnapshotRestored"] = ("crash", 1),
        ["StateResumed"] = ("crash", 1),
        ["DamagedStateDistrusted"] = ("corruption", 3),
        ["SnapshotAbandoned"] = ("restore", 4),
        ["ExecutionPaused"] = ("stall", 1),
        ["LaneRepaired"] = ("loss", 1),
        ["OldRecordDetected"] = ("restore", 1),
        ["EpochJoinedAtCheckpoint"] = ("reconfigure,restore", 1),
        ["SessionExpired"] = ("clients", 165),
        ["SlowReaderDisconnected"] = ("clients", 60),
        ["PagePushed"] = ("liars", 1),
    };

    [Fact]
    [Trait("Run", "long")]
    public void A_seed_gives_the_same_run_twice_whether_it_is_traced_or_not()
    {
        var (plain, traced) = (NodeWorld.Run(1, new NodeSpec()), NodeWorld.Run(1, new NodeSpec(), isTraced: true));

        Assert.Null(plain.Violation);
        Assert.True(plain.Counts["blocks"] > 0);
        Assert.Equal(plain.Fingerprint, traced.Fingerprint);
        Assert.Equal(plain.Counts, traced.Counts);
    }

    [Theory]
    [InlineData("hotstuff2", 7, 2)]
    [InlineData("fast", 7, 1)]
    [InlineData("fast", 9, 2)]
    public void As_many_replicas_are_faulty_as_the_variant_tolerates(string protocol, int replicas, int faulty) =>
        Assert.Equal(faulty, NodePlan.Draw(new Dice(1), new NodeSpec { Protocol = protocol, Replicas = replicas }).Victims.Length);

    /// <summary>Some of these seeds replace the only replica after it has got new keys. No seed may choose a variant that needs four.</summary>
    [Fact]
    [Trait("Run", "long")]
    public void A_chain_of_one_replica_survives_reconfigurations()
    {
        var spec = new NodeSpec { Replicas = 1, Faults = ["reconfigure"] };

        Assert.All(Enumerable.Range(1, 15), seed => Assert.Null(NodeWorld.Run(seed, spec).Violation));
    }

    [Theory]
    [Trait("Run", "long")]
    [InlineData("rules")]
    [InlineData("contracts")]
    public void Seeds_restart_a_replica_with_a_changed_program_which_stops_it(string changed)
    {
        var runs = Enumerable.Range(1, 100).Select(seed => NodeWorld.Run(seed, new NodeSpec { Faults = ["restart"] }));

        Assert.Null(runs.First(run => run.Violation is not null || run.Counts.ContainsKey($"errors of changed {changed}")).Violation);
    }

    [Fact]
    public void Seeds_draw_every_order_of_two_events_and_some_have_seven_replicas()
    {
        var plans = Enumerable.Range(1, 10_000).Select(seed => NodePlan.Draw(new Dice((ulong)seed), new NodeSpec { Replicas = null }))
            .Where(plan => plan.Faults.Any(fault => fault.Kind == NodeFaults.LifeCycle)).ToList();

        var kinds = Enum.GetValues<LifeEvent>().Length;
        Assert.Equal(kinds * kinds, plans.SelectMany(plan => plan.Events.Zip(plan.Events.Skip(1))).Distinct().Count());
        Assert.Equal([4, 7], plans.Select(plan => plan.Replicas).Distinct().Order());
    }

    [Fact]
    [Trait("Run", "long")]
    public void Observers_of_every_kind_leave_the_chain_intact()
    {
        string[] missing = ["added", "crashed", "slow", "frozen", "hostile", "promoted", "removed"];
        for (var seed = 1; missing.Length > 0; seed++)
        {
            Assert.True(seed <= 50, $"no seed has observers that are {string.Join(", ", missing)}");
            var run = NodeWorld.Run(seed, new NodeSpec { Faults = ["observers"] });
            Assert.True(run.Violation is null, $"seed {seed}: {run.Violation}");
            missing = [.. missing.Where(kind => !run.Counts.ContainsKey($"observers {kind}"))];
        }
    }

    /// <summary>NODE_SEEDS sets the number of seeds, as tests/coverage.sh does.</summary>
    [Fact]
    [Trait("Run", "long")]
    public void Seeds_with_all_faults_hold()
    {
        var count = int.Parse(Environment.GetEnvironmentVariable("NODE_SEEDS") ?? "20", CultureInfo.InvariantCulture);
        var seeds = new NodeSeeds(new NodeSpec { Replicas = null }, 1, count);

        seeds.Run(CancellationToken.None);

        Assert.Empty(seeds.Failed.Select(run => $"seed {run.Seed}: {run.Violation}"));
        Assert.Equal(count, seeds.Done);
    }

    [Fact]
    [Trait("Run", "long")]
    public void Every_rare_path_is_reached()
    {
        var reached = new HashSet<string>(StringComparer.Ordinal);
        foreach (var path in NodeSeeds.RarePaths)
        {
            var (faults, first) = Searches[path];
            for (var seed = first; !reached.Contains(path); seed++)
            {
                Assert.True(seed < first + 300, $"no seed with {faults} reaches {path}");
                var run = NodeWorld.Run(seed, new NodeSpec { Faults = faults.Split(',') });
                Assert.True(run.Violation is null, $"seed {seed} with {faults}: {run.Violation}");
                reached.UnionWith(run.Counts.Keys);
                if (reached.Contains(path))
                    output.WriteLine($"{path}: seed {seed}");
            }
        }
    }
}
