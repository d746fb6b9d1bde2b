using System.Buffers;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.TestKit;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sharding;

namespace HotStuff.Persistence.Tests;

[Trait("Run", "long")]
public sealed class ClusterTests
{
    // Terminating a system does not leave the cluster, so the other node sees a crash.
    private const string QuickFailover = """
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        akka.coordination.lease.hotstuff { heartbeat-timeout = 12s, heartbeat-interval = 1s, lease-operation-timeout = 1m }
        akka.cluster {
          gossip-interval = 200ms, leader-actions-interval = 200ms
          failure-detector.acceptable-heartbeat-pause = 6s
          sharding { retry-interval = 300ms, waiting-for-state-timeout = 1m, updating-state-timeout = 1m }
          split-brain-resolver { stable-after = 2s, down-all-when-unstable = off, lease-majority.acquire-lease-delay-for-minority = 0s }
        }
        """;

    private static readonly TestClusterOptions Options =
        new() { Chain = ChainOptions.Default, Limits = ChainOptions.Default.Limits with { SnapshotBlocks = 100 } };

    [Fact]
    public async Task The_sample_loses_no_event_when_a_node_crashes_a_replica_loses_its_disk_and_another_hides_events()
    {
        // Hiding wraps the event store, so it can write only full snapshots.
        var limits = Options.Limits with { PagedCheckpoints = false };
        await using var chain = await TestCluster.CreateAsync<EventStore>(Options with { Limits = limits });
        await chain.UpgradeAsync<Hiding>(0);
        await using var link = new ReconnectingClient(new ClientOptions { Genesis = Genesis.Load(chain.GenesisFile) });
        var port = FreePorts.BasePort(2);
        using IHost oldest = Node(port, link), survivor = Node(port + 1, client: null);
        try
        {
            await oldest.StartAsync();
            await survivor.StartAsync();
            var cluster = Akka.Cluster.Cluster.Get(SystemOf(survivor));
            await Eventually.Holds(() => cluster.SelfMember.Status == Akka.Cluster.MemberStatus.Up);
            await DepositAsync(1, 6);
            await Task.WhenAll(chain.KillAsync(2, loseDisk: true), DepositAsync(7, 12));
            await TotalReachesAsync(8 * 12);

            // Without its client, the node cannot release the singleton's lease.
            await link.DisposeAsync();
            await SystemOf(oldest).Terminate().Soon();
            await chain.StartAsync(2);

            // Remembered entities restart without a message.
            await Eventually.Holds(async () => cluster.State.Members.Count == 1
                && (await Actor<Account>().Ask<CurrentShardRegionState>(GetShardRegionState.Instance).Soon()).Shards.Sum(shard => shard.EntityIds.Count) == 8);
            await DepositAsync(13, 14);
            await TotalReachesAsync(8 * 14);
            Assert.NotEqual(0, Hiding.Lies);
            var resolverLease = StoreClient.InSpace("bank", StoreClient.Request(EventOperation.Lease, "bank-akka-sbr"));
            Assert.True(StoreClient.Open((await chain.Client.ReadAsync(resolverLease)).Result).HasMore);
        }
        finally
        {
            await Task.WhenAll(SystemOf(oldest).Terminate(), SystemOf(survivor).Terminate()).Soon();
        }

        await chain.WhenSameStateAsync();

        IHost Node(int ownPort, IHotStuffClient? client)
        {
            var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
            builder.Services.AddAkka("bank", akka => (client is null ? akka : akka.AddSetup(new HotStuffClientSetup(client)))
                .WithBank(chain.GenesisFile, ownPort, port).AddHocon($"{App.Patient}\n{QuickFailover}", HoconAddMode.Prepend));
            return builder.Build();
        }

        static ActorSystem SystemOf(IHost node) => node.Services.GetRequiredService<ActorSystem>();

        IActorRef Actor<T>() => ActorRegistry.For(SystemOf(survivor)).Get<T>();

        Task DepositAsync(int first, int last) => Task.WhenAll(Enumerable.Range(0, 8).Select(async id =>
        {
            for (var balance = first; balance <= last; balance++)
                Assert.Equal(balance, await Actor<Account>().Ask<long>(new ShardingEnvelope($"{id}", new Deposit(1))).Soon());
        }));

        Task TotalReachesAsync(long cents) => Eventually.Holds(async () => await Actor<Total>().Ask<long>(new GetBalance()).Soon() == cents);
    }

    [Fact]
    public async Task An_outage_fails_writes_and_ends_leases_but_loses_no_event_and_no_live_query()
    {
        await using var chain = await TestCluster.CreateAsync<EventStore>(Options);
        await using App app = App.Of(chain.GenesisFile), hasty = App.Of(chain.GenesisFile, """
            akka.persistence.journal.hotstuff.circuit-breaker.call-timeout = 6s
            akka.coordination.lease.hotstuff { heartbeat-timeout = 7s, heartbeat-interval = 1s }
            """);
        var (live, lost) = (app.AllAsync(app.Queries.EventsByPersistenceId("a", 0, 2)), new TaskCompletionSource());
        var entity = await app.RecoverAsync("a");
        Assert.Equal("ok", await entity.PersistAsync("before"));
        var doomed = await hasty.RecoverAsync("b");
        Assert.True(await hasty.Lease("holder").Acquire(_ => lost.SetResult()));
        await Eventually.Holds(async () => await app.HealthAsync() == PersistenceHealthStatus.Healthy);

        await Task.WhenAll(chain.KillAsync(0), chain.KillAsync(1));
        var (waiting, health) = (entity.PersistAsync("during"), app.HealthAsync());

        Assert.StartsWith("failed", await doomed.PersistAsync("unknown"));
        Assert.Equal(PersistenceHealthStatus.Unhealthy, await health);
        await Task.WhenAll(doomed.Actor.WatchAsync(), lost.Task).Soon();
        await Task.WhenAll(chain.StartAsync(0), chain.StartAsync(1));
        Assert.Equal("ok", await waiting);
        Assert.Equal(["before", "during"], (await app.RecoverAsync("a")).Events);
        Assert.Equal(["before", "during"], (await live).Select(one => one.Event));
    }

    [Fact]
    public async Task The_client_reports_the_command_limit_the_height_and_an_oversized_answer()
    {
        await using var chain = await TestCluster.CreateAsync<Verbose>(Options with { Replicas = 1, Limits = Options.Limits with { MaxCommandBytes = 4096 } });

        var result = await chain.Client.SubmitAsync(new byte[1]);
        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => chain.Client.QueryAsync(new byte[1]));

        Assert.Equal(4096, chain.Client.MaxCommandBytes);
        Assert.Equal(BitConverter.ToInt64(result.Result.Span), result.Height.Number);
        Assert.Equal(ClientFailure.AnswerTooLarge, failure.Reason);
    }

    private sealed class Verbose : StoredStateMachine
    {
        protected override void OnCommand(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result) =>
            result.Write(BitConverter.GetBytes(context.Height.Number));

        protected override void OnQuery(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => result.Write(new byte[16 << 20]);
    }

    /// <summary>Keeps the true state, but tells readers that there are no events, snapshots or leases.</summary>
    private sealed class Hiding : IStateMachine
    {
        private readonly EventStore _store = new();

        public static int Lies { get; private set; }

        public void Apply(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result) => _store.Apply(context, command, result);

        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result)
        {
            Lies++;
            if (query[0] == (byte)EventOperation.Page)
                result.Write(new WireWriter().Number((long)EventStatus.Ok).Number(int.MaxValue).Span);
            else
                new EventStore().Query(query, result);
        }

        public void Snapshot(IBufferWriter<byte> destination) => _store.Snapshot(destination);

        public void Restore(ReadOnlySpan<byte> snapshot) => _store.Restore(snapshot);
    }
}
