using HotStuff.Consensus;

namespace HotStuff.Simulation.Tests;

/// <summary>When leaders hold commands back. Four hosts each submit their next batch a while after the last one has run.</summary>
public class BatchingTests
{
    public static TheoryData<string> Misbehaviours => [.. Behaviours.Names];

    [Theory]
    [InlineData("hotstuff2", 32)]
    [InlineData("basic", 64)]
    public void Callers_that_return_at_different_times_share_a_block(string protocol, int commandsPerView)
    {
        var hosts = new Hosts(callers: 16, protocol: protocol);

        hosts.Run(blocks: 60);

        Assert.Equal(commandsPerView, hosts.Chain.TakeLast(20).Average(block => block.CommandCount));
        Assert.All(hosts.Cluster.Replicas, replica => Assert.Equal(0, replica.Status.Timeouts));
    }

    [Theory]
    [InlineData("a heavy load", 600, 1, 4_096, "hotstuff2")]
    [InlineData("a wide network", 16, 100, 4_096, "hotstuff2")]
    [InlineData("small blocks", 16, 1, 16, "hotstuff2")]
    [InlineData("the one-round protocol", 16, 1, 4_096, "fast")]
    public void Leaders_do_not_wait_with(string situation, int callers, int delayMs, int blockCommands, string protocol)
    {
        var hosts = new Hosts(callers, delayMs, blockCommands, protocol);

        hosts.Run(blocks: 40);

        Assert.True(hosts.Waits.Count == 0, $"{hosts.Waits.Count} waits with {situation}");
    }

    [Theory]
    [InlineData(1, 24)]
    [InlineData(15, 62.5)]
    public void A_wait_starts_once_and_is_bounded_by_the_view_length_and_the_timeout(int delayMs, double maxMs)
    {
        var hosts = new Hosts(callers: 16, delayMs);

        hosts.Run(blocks: 40);

        Assert.Distinct(hosts.Waits.Select(wait => wait.Timer.View));
        Assert.InRange(hosts.Waits.Max(wait => wait.After.TotalMilliseconds), maxMs / 2, maxMs);
    }

    [Theory]
    [InlineData(1, 8)]
    [InlineData(1_000, 7)]
    public void Arrivals_that_do_not_depend_on_results_fill_every_block(int clients, int batch)
    {
        var hosts = new Hosts(callers: 1) { Returning = 0 };

        for (var i = 0; i < 200; i++)
        {
            hosts.Cluster.Submit(new ReplicaId(i % 4), SignedCommands(100 + (i % clients), first: (i / clients * batch) + 1, batch));
            hosts.Cluster.Run(TimeSpan.FromMilliseconds(0.5));
        }

        Assert.Equal(20, hosts.Chain.TakeLast(20).Count(block => !block.IsEmpty));
        Assert.Empty(hosts.Waits);
    }

    [Fact]
    public void A_light_load_never_waits()
    {
        var hosts = new Hosts(callers: 10) { Returning = 2 };

        hosts.Run(blocks: 40);

        Assert.Empty(hosts.Waits);
    }

    [Fact]
    public void Callers_that_do_not_return_cause_no_timeout()
    {
        var hosts = new Hosts(callers: 16);
        hosts.Run(blocks: 40);

        hosts.Returning = 2;
        hosts.Run(blocks: 10);

        Assert.All(hosts.Cluster.Replicas, replica => Assert.Equal(0, replica.Status.Timeouts));
    }

    [Theory]
    [MemberData(nameof(Misbehaviours))]
    [Trait("Run", "long")]
    public void A_Byzantine_replica_starves_no_host(string behaviour)
    {
        var hosts = new Hosts(callers: 16);
        hosts.Run(blocks: 20);
        var wanted = hosts.Rounds.Max() + 5;

        hosts.Cluster.Replicas[3].Behaviour = Behaviours.Create(behaviour, seed: 1);

        Assert.True(hosts.Cluster.RunUntil(() => hosts.Rounds[..3].Min() >= wanted, TimeSpan.FromSeconds(10)));
    }

    private sealed class Hosts
    {
        private readonly Dictionary<SegmentKey, int> _inFlight = [];
        private readonly int _callers;
        private readonly TimeSpan _delay;

        public Hosts(int callers, int delayMs = 1, int blockCommands = 4_096, string protocol = "hotstuff2")
        {
            (_callers, _delay) = (callers, TimeSpan.FromMilliseconds(delayMs));
            var options = DefaultOptions with { BatchCommands = blockCommands };
            Cluster = DefaultCluster(4, protocol, LeaderElections.DefaultOf(protocol), options);
            Cluster.Latency = _ => _delay;
            Cluster.Executed += (replica, block, _) => Answer(replica.Node, block);
            Cluster.Doing += (_, effect) =>
            {
                if (effect is Effect.StartTimer { Timer.Kind: TimerKind.Batch } wait)
                    Waits.Add(wait);
            };
            foreach (var replica in Cluster.Replicas)
            {
                replica.Settings = new DriverSettings(SpreadAbove: 1024 * 1024, ViewsInTimeout: 4);
                Submit(replica.Node);
            }

            Cluster.Start();
        }

        public SimulatedCluster Cluster { get; }

        public IReadOnlyList<Block> Chain => Cluster.Replicas[0].Committed;

        public List<Effect.StartTimer> Waits { get; } = [];

        public int[] Rounds { get; } = new int[4];

        /// <summary>How many of the hosts keep submitting.</summary>
        public int Returning { get; set; } = 4;

        public void Run(int blocks)
        {
            var end = Chain.Count + blocks;
            Assert.True(Cluster.RunUntil(() => Chain.Count >= end, TimeSpan.FromMinutes(1)));
        }

        private void Answer(int host, Block block)
        {
            foreach (var segment in block.Segments)
            {
                if (_inFlight.GetValueOrDefault(segment.Key, -1) == host && _inFlight.Remove(segment.Key) && host < Returning)
                    Submit(host);
            }
        }

        private void Submit(int host)
        {
            var batch = SignedCommands(client: host + 1, first: (Rounds[host]++ * _callers) + 1, _callers);
            _inFlight.Add(batch.Key, host);
            Cluster.Schedule((host + 0.5) * _delay, () => Cluster.Submit(new ReplicaId(host), batch));
        }
    }
}
