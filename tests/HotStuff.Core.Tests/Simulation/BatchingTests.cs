using HotStuff.Consensus;

namespace HotStuff.Simulation.Tests;

/// <summary>When leaders hold commands back. Four hosts each submit their next batch a while after the last one has run.</summary>
[Trait("Run", "long")]
public class BatchingTests
{
    public static TheoryData<string> Misbehaviours => [.. Behaviours.Names];

    [Theory]
    [InlineData("hotstuff2", 32)]
    [InlineData("basic", 64)]
    public void Callers_that_return_at_different_times_share_a_block(string protocol, int commandsPerView)
    {
        var hosts = new Hosts(callers: 16, protocol: protocol);

        hosts.Run(blocks: 200);

        // A leader that underestimates the view length runs out of its budget now and then.
        Assert.InRange(hosts.Chain.TakeLast(150).Average(block => block.CommandCount), 0.98 * commandsPerView, commandsPerView);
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
    [InlineData("sends now and then", 0.95, 1_000, 70)]
    [InlineData("uses each session once", 0.95, 1, 1)]
    [InlineData("alternates between prompt and late", 0.95, 1_000, 1, 40)]
    [InlineData("leaves each session when it is awaited", 0.7, 4, 1)]
    [InlineData("returns just within the wait", 0.95, 1_000, 20)]
    [InlineData("returns as late as a prompt client can", 0.7, 1_000, 12)]
    [Trait("Run", "long")]
    public void The_hosts_keep_their_throughput_beside_a_client_that(string habit, double retained, int sessionBatches, params int[] pausesMs)
    {
        var hosts = new Hosts(callers: 16);
        hosts.Run(blocks: 40);
        var undisturbed = hosts.BatchesPerSecond(seconds: 0.3);

        hosts.AddGuest(sessionBatches, pausesMs);
        // The first waits use up the budget that the leaders have saved.
        hosts.Run(blocks: 80);

        var ratio = hosts.BatchesPerSecond(seconds: 0.8) / undisturbed;
        Assert.True(ratio >= retained, $"{ratio:0.00} remains beside a client that {habit}");
    }

    [Fact]
    public void Leaders_do_not_wait_for_new_sessions()
    {
        var hosts = new Hosts(callers: 32) { Returning = 0 };
        hosts.AddGuest(sessionBatches: 3, [1]);

        hosts.Run(blocks: 40);

        Assert.Empty(hosts.Waits);
    }

    [Fact]
    public void A_prompt_client_that_is_delayed_once_still_shares_the_block()
    {
        var hosts = new Hosts(callers: 16);
        hosts.AddGuest(sessionBatches: 1_000, [.. Enumerable.Repeat(1, 30), 18]);

        hosts.Run(blocks: 100);

        Assert.Equal(40, hosts.Chain.TakeLast(50).Average(block => block.CommandCount));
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

        Assert.True(hosts.Cluster.RunUntil(() => hosts.Rounds.Take(3).Min() >= wanted, TimeSpan.FromSeconds(10)));
    }

    private sealed class Hosts
    {
        private readonly Dictionary<BatchKey, int> _inFlight = [];
        private readonly int _callers;
        private readonly TimeSpan _delay;

        public Hosts(int callers, int delayMs = 1, int blockCommands = 4_096, string protocol = "hotstuff2")
        {
            (_callers, _delay) = (callers, TimeSpan.FromMilliseconds(delayMs));
            var options = DefaultOptions with { ProposalMaxCommands = blockCommands };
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

        public double BatchesPerSecond(double seconds)
        {
            var before = Rounds.Sum();
            Cluster.Run(TimeSpan.FromSeconds(seconds));
            return (Rounds.Sum() - before) / seconds;
        }

        /// <summary>Adds a fifth client, which takes the pauses in turn between a result and its next batch.</summary>
        public void AddGuest(int sessionBatches, int[] pausesMs)
        {
            var sent = 0;
            var awaited = Send();
            Cluster.Executed += (replica, block, _) =>
            {
                if (replica.Node == 0 && block.Batches.Any(batch => batch.Key == awaited))
                    awaited = Send();
            };

            BatchKey Send()
            {
                var batch = SignedCommands(client: 100 + (sent / sessionBatches), first: (sent % sessionBatches * _callers) + 1, _callers);
                Cluster.Schedule(TimeSpan.FromMilliseconds(pausesMs[sent++ % pausesMs.Length]), () => Cluster.Submit(new ReplicaId(0), batch));
                return batch.Key;
            }
        }

        private void Answer(int host, Block block)
        {
            foreach (var batch in block.Batches)
            {
                if (_inFlight.GetValueOrDefault(batch.Key, -1) == host && _inFlight.Remove(batch.Key) && host < Returning)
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
