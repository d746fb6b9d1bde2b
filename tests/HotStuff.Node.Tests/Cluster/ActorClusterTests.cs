using System.Buffers;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Typed;

namespace HotStuff.Cluster.Tests;

/// <summary>The test kit itself, through its public members.</summary>
public sealed class ActorClusterTests : ActorTests
{
    private static readonly byte[] One = [1];

    private enum Problem { Negative }

    [Theory]
    [InlineData(1, "ed25519")]
    [InlineData(4, "ed25519")]
    [InlineData(4, "bls")]
    [Trait("Run", "long")]
    public void A_plain_state_machine_gets_commands_in_order_and_keeps_them_when_all_replicas_restart(int replicas, string signatures)
    {
        var chain = new ChainOptions { Signatures = signatures };
        using var cluster = ActorCluster.Start(() => new Sum(), new ActorClusterOptions { Replicas = replicas, Chain = chain });
        var requests = Enumerable.Range(0, 3).Select(_ => cluster.Submit(One)).ToList();
        Assert.DoesNotContain(requests, request => request.IsCompleted);
        Assert.Equal([1, 2, 3], requests.Select(request => (int)request.WaitForResponse().Result.Span[0]));

        cluster.Replicas.ToList().ForEach(replica => cluster.Kill(replica));
        Assert.Throws<InvalidOperationException>(() => cluster.Leader);
        cluster.Replicas.ToList().ForEach(cluster.Restart);

        Assert.Equal(4, cluster.Submit(One).WaitForResponse().Result.Span[0]);
        var genesis = cluster.World.Genesis;
        Assert.Equal((chain.Protocol, chain.Election, signatures, chain.Limits with { ResponseQuota = 64L << 30 }), (genesis.Protocol, genesis.Leaders, genesis.Signatures, genesis.Limits));
    }

    [Fact]
    public void A_typed_state_machine_runs_its_latest_version_with_timers_and_refusals()
    {
        using var cluster = ActorCluster.Start(() => new Counter());
        cluster.Subscribe<CommandCommitted>(TestActor, replica: 2);

        Assert.Equal(2, cluster.Send(new AddLater(5)).WaitForResponse());
        Assert.Equal(0, cluster.Read(new Total()).WaitForResponse());
        cluster.Kill(2, loseDisk: true);
        cluster.Restart(2);
        cluster.Advance(TimeSpan.FromSeconds(5));

        Assert.Equal(5, cluster.Read(new Total()).WaitForResponse());
        ExpectMsg<CommandCommitted>(commit => commit.Replica == 2);
        ExpectNoMsg(TimeSpan.Zero);
        Assert.True(Assert.Throws<RefusedException>(() => cluster.Send(new Add(-1)).WaitForResponse()).Is(Problem.Negative));
    }

    [Fact]
    public async Task A_scenario_has_the_same_events_in_every_run_also_if_it_changes_threads()
    {
        var first = await EventsAsync(step => { step(); return Task.CompletedTask; });

        Assert.Equal(first, await EventsAsync(step => Task.Factory.StartNew(step, default, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
        Assert.Equal(5, first.DistinctBy(line => line.Split(' ')[0], StringComparer.Ordinal).Count());
        Assert.False(HasMessages, "the replicas must not take the TestActor for a sender");

        async Task<List<string>> EventsAsync(Func<Action, Task> run)
        {
            var events = new List<string>();
            using var cluster = ActorCluster.Start(() => new Sum());
            cluster.Subscribe<ProtocolEvent>(Recorder(one => events.Add($"{one} {cluster.Now:O}")));
            await run(() => cluster.Kill(cluster.Leader));
            await run(() => cluster.Submit(One).WaitForResponse());
            return events;
        }
    }

    [Fact]
    public void A_filter_also_drops_messages_that_are_sent_in_fragments()
    {
        using var cluster = ActorCluster.Start(() => new Sum());
        cluster.Subscribe<CommandCommitted>(TestActor, replica: 3);
        cluster.Kill(3);
        cluster.Submit(Enumerable.Repeat((byte)1, 60_000).ToArray()).WaitForResponse();
        cluster.Advance(TimeSpan.FromSeconds(1));
        cluster.Drop(message => message.Kind == ReplicaMessageKind.Blocks);
        cluster.Restart(3);
        cluster.Advance(TimeSpan.FromSeconds(3));
        ExpectNoMsg(TimeSpan.Zero);

        cluster.Heal();
        cluster.AdvanceUntilSameState();

        ExpectMsg<CommandCommitted>(commit => commit.Command.Length == 60_000);
    }

    [Fact]
    [Trait("Run", "long")]
    public void Waiting_without_a_quorum_fails_with_the_condition_and_the_state_of_each_replica()
    {
        using var cluster = ActorCluster.Start(() => new Sum());
        cluster.Kill(0);
        cluster.Partition(1);
        var request = cluster.Submit(One);

        var failure = Assert.Throws<TestKitException>(() => cluster.AdvanceUntil(() => request.IsCompleted, TimeSpan.FromSeconds(1)));

        Assert.Contains("request.IsCompleted after 1 s: r0 is down, r1 is in view 1 at height 0", failure.Message, StringComparison.Ordinal);
        Assert.Throws<HotStuffClientException>(() => request.WaitForResponse());
    }

    [Fact]
    public void An_exception_in_a_state_machine_fails_the_scenario()
    {
        using var plain = ActorCluster.Start(() => new Sum());
        using var typed = ActorCluster.Start(() => new Counter());

        Assert.All<Action>(
            [() => plain.Submit(new byte[1]).WaitForResponse(), () => typed.Send(new Add(0)).WaitForResponse()],
            scenario => Assert.Contains("a bug", Assert.Throws<TestKitException>(scenario).Message, StringComparison.Ordinal));
    }

    [Fact]
    public void Replicas_with_different_states_fail_the_scenario()
    {
        byte instances = 0;
        using var cluster = ActorCluster.Start(() => new Sum(factor: ++instances));
        cluster.Submit(One);

        Assert.Throws<TestKitException>(() =>
        {
            cluster.Advance(Ms(100));
            cluster.AdvanceUntilSameState();
        });
    }

    [Fact]
    public void Invalid_options_are_rejected_before_any_replica_starts()
    {
        var shared = new Sum();
        var limits = ChainOptions.Default.Limits with { Authorities = new ClientAuthorities([TestAuthorities.OwnerOf("bank")]) };

        Assert.Throws<ArgumentException>("machine", () => ActorCluster.Start(() => shared));
        Assert.Throws<ArgumentOutOfRangeException>(() => ActorCluster.Start(() => new Sum(), new() { Replicas = 0 }));
        Assert.Throws<ConfigurationProblemException>(() => ActorCluster.Start(() => new Sum(), new() { Chain = new() { Protocol = "raft" } }));
        Assert.Throws<ArgumentException>("options", () => ActorCluster.Start(() => new Sum(), new() { Chain = new() { Limits = limits } }));
    }

    [Fact]
    public void Invalid_calls_throw_and_leave_the_cluster_usable()
    {
        var cluster = ActorCluster.Start(() => new Sum());

        Assert.Throws<ArgumentOutOfRangeException>("replica", () => cluster.Kill(4));
        Assert.Throws<ArgumentOutOfRangeException>("replica", () => cluster.Subscribe<ViewEntered>(TestActor, -1));
        Assert.Throws<ArgumentOutOfRangeException>("gateway", () => cluster.Submit(One, gateway: 4));
        Assert.Throws<ArgumentOutOfRangeException>("duration", () => cluster.Advance(Timeout.InfiniteTimeSpan));
        Assert.Throws<ArgumentOutOfRangeException>("duration", () => cluster.Advance(TimeSpan.MaxValue));
        Assert.Throws<ArgumentException>("replicas", () => cluster.Partition());
        Assert.Throws<ArgumentException>("replicas", () => cluster.Partition(0, 1, 2, 3));
        Assert.Throws<InvalidOperationException>(() => cluster.Send(new Add(1)));
        Assert.Throws<InvalidOperationException>(() => cluster.AdvanceUntil(() => cluster.Submit(One).IsCompleted));
        Assert.Equal(1, cluster.Submit(One).WaitForResponse().Result.Span[0]);

        cluster.Drop(_ => throw new FormatException("in the test's own filter"));
        Assert.Throws<FormatException>(() => cluster.Submit(One).WaitForResponse());
        cluster.Dispose();
        Assert.Throws<ObjectDisposedException>(cluster.Heal);
    }

    public sealed record Add(int Amount) : ICommand<int>;

    public sealed record AddLater(int Amount) : ICommand<int>;

    public sealed record Total : IQuery<int>;

    private sealed class Counter : TypedStateMachine
    {
        private readonly Table<int, int> _totals = new("totals");

        public override int LatestVersion => 2;

        public int Apply(Add add)
        {
            Refuse(add.Amount < 0, Problem.Negative);
            return _totals[0] = add.Amount == 0 ? throw new InvalidOperationException("a bug") : _totals.GetValueOrDefault(0) + add.Amount;
        }

        public int Apply(AddLater later)
        {
            Schedule(Now.AddSeconds(2), new Add(later.Amount));
            return Version;
        }

        public int Query(Total total) => _totals.GetValueOrDefault(0);
    }

    private sealed class Sum(byte factor = 1) : IStateMachine
    {
        private byte _sum;

        public void Apply(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result) =>
            result.Write([_sum += command[0] == 0 ? throw new InvalidOperationException("a bug") : (byte)(factor * command[0])]);

        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => Snapshot(result);

        public void Snapshot(IBufferWriter<byte> destination) => destination.Write([_sum]);

        public void Restore(ReadOnlySpan<byte> snapshot) => _sum = snapshot[0];
    }
}
