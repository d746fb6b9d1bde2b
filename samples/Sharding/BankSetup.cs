using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Hosting.SBR;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Hosting.Coordination;
using Akka.Persistence.Query;
using Akka.Remote.Hosting;
using HotStuff.Persistence;

namespace Sharding;

/// <summary>The only part of the application that knows where its events are.</summary>
public static class BankSetup
{
    public static AkkaConfigurationBuilder WithBank(this AkkaConfigurationBuilder akka, string genesisFile, int port, int seedPort) => akka
        .WithHotStuffPersistence(genesisFile, journalBuilder: journal => journal
            .AddWriteEventAdapter<DepositTagger>("tagger", [typeof(Deposited)])
            .WithHealthCheck())
        .WithCluster(port, seedPort, HotStuffReadJournal.Identifier, HotStuffPersistence.Lease);

    /// <summary>The same bank before its move, on a database and without leases.</summary>
    public static AkkaConfigurationBuilder WithBank(this AkkaConfigurationBuilder akka, Database database, int port, int seedPort) => akka
        .AddHocon(database.Settings, HoconAddMode.Prepend)
        .AddHocon($$"""
            akka.persistence { journal.plugin = {{Database.Journal}}, snapshot-store.plugin = {{Database.SnapshotStore}} }
            {{Database.Journal}} {
              event-adapters.tagger = "Sharding.DepositTagger, Sharding"
              event-adapter-bindings { "Sharding.Deposited, Sharding" = tagger }
            }
            """, HoconAddMode.Prepend)
        .WithCluster(port, seedPort, Database.ReadJournal, lease: null);

    /// <summary>For a move: both stores, and no actors.</summary>
    public static AkkaConfigurationBuilder WithBothStores(this AkkaConfigurationBuilder akka, string genesisFile, Database database) => akka
        .WithHotStuffPersistence(genesisFile)
        .AddHocon(database.Settings, HoconAddMode.Append)
        // Nothing writes during a move, so queries need not wait for gaps to fill.
        .AddHocon($"{Database.ReadJournal}.journal-sequence-retrieval {{ max-tries = 1, query-delay = 200ms }}", HoconAddMode.Prepend)
        // MoveOut deserializes the events of sharding, which contain remote actor references.
        .AddHocon(ClusterSharding.DefaultConfig(), HoconAddMode.Append)
        .WithRemoting("127.0.0.1", port: 0);

    private static AkkaConfigurationBuilder WithCluster(
        this AkkaConfigurationBuilder akka, int port, int seedPort, string readJournal, LeaseOptionBase? lease) => akka
        .WithRemoting("127.0.0.1", port)
        .WithClustering(new ClusterOptions
        {
            SeedNodes = [$"akka.tcp://bank@127.0.0.1:{seedPort}"],
            SplitBrainResolver = lease is null ? new KeepMajorityOption() : new LeaseMajorityOption { LeaseImplementation = lease },
        })
        .WithShardRegion<Account>(
            "accounts",
            id => Props.Create(() => new Account(id)),
            // All messages come in a ShardingEnvelope, from which Akka takes the id itself.
            HashCodeMessageExtractor.Create(12, _ => null),
            new ShardOptions
            {
                StateStoreMode = StateStoreMode.Persistence,
                RememberEntities = true,
                RememberEntitiesStore = RememberEntitiesStore.Eventsourced,
            })
        .WithSingleton<Total>(
            "total",
            (system, _, _) => Props.Create<Total>(system.ReadJournalFor<IEventsByTagQuery>(readJournal)),
            new ClusterSingletonOptions { LeaseImplementation = lease, LeaseRetryInterval = TimeSpan.FromSeconds(1) });
}
