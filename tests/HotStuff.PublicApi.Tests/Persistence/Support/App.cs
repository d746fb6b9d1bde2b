using System.Threading.Channels;
using Akka;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Coordination;
using Akka.Streams;
using Akka.Streams.Dsl;
using HotStuff.Client;

namespace HotStuff.Persistence.Tests;

/// <summary>An actor system with the plugins. Akka's timeouts are long enough for a busy machine.</summary>
internal sealed class App : IAsyncDisposable
{
    public const string Patient = """
        akka.loglevel = OFF
        akka.persistence.journal-plugin-fallback { circuit-breaker.call-timeout = 2m, recovery-event-timeout = 2m }
        akka.persistence.snapshot-store-plugin-fallback.circuit-breaker.call-timeout = 2m
        """;

    public App(IHotStuffClient? client, Config? settings = null, TimeProvider? clock = null, string name = "app")
    {
        var config = (settings ?? Config.Empty).WithFallback(Patient).WithFallback(HotStuffPersistence.DefaultConfiguration);
        var setup = ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config));
        System = ActorSystem.Create(
            name, client is null ? setup : setup.And(new HotStuffClientSetup(client) { Clock = clock ?? TimeProvider.System }));
    }

    public ActorSystem System { get; }

    public HotStuffReadJournal Queries => System.ReadJournalFor<HotStuffReadJournal>(HotStuffReadJournal.Identifier);

    public IActorRef Journal => Akka.Persistence.Persistence.Instance.Apply(System).JournalFor("");

    public IActorRef Snapshots => Akka.Persistence.Persistence.Instance.Apply(System).SnapshotStoreFor("");

    public static App Of(string genesisFile, string settings = "") =>
        new(null, $"akka.persistence.hotstuff.genesis-file = {HoconPath.Quote(genesisFile)}\n{settings}");

    public Lease Lease(string owner) => LeaseProvider.Get(System).GetLease("lease", HotStuffPersistence.Lease.ConfigPath, owner);

    public async Task<Entity> RecoverAsync(string id, Recovery? recovery = null)
    {
        var recovered = new TaskCompletionSource<Entity>(TaskCreationOptions.RunContinuationsAsynchronously);
        System.ActorOf(Props.Create<EntityActor>(id, recovery ?? Recovery.Default, recovered));
        return await recovered.Task.Soon();
    }

    /// <summary>Saves a snapshot as a node whose clock shows that day, and returns whether it was acknowledged.</summary>
    public async Task<bool> SaveAsync(string id, long sequence, int day, object state) =>
        await Snapshots.Ask(new SaveSnapshot(new(id, sequence, DateTime.UnixEpoch.AddDays(day)), state)).Soon() is SaveSnapshotSuccess;

    public async Task<PersistenceHealthStatus> HealthAsync() =>
        (await Akka.Persistence.Persistence.Instance.Apply(System).CheckJournalHealthAsync("").Soon()).Status;

    public async Task<List<T>> AllAsync<T>(Source<T, NotUsed> source) => [.. await source.RunWith(Sink.Seq<T>(), System.Materializer()).Soon()];

    public ChannelReader<T> Follow<T>(Source<T, NotUsed> source) => source.RunWith(ChannelSink.AsReader<T>(10_000), System.Materializer());

    public async ValueTask DisposeAsync() => await System.Terminate().Soon();
}
