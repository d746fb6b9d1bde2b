using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Hosting.SBR;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Remote.Hosting;
using HotStuff.Persistence;

namespace Sharding;

/// <summary>The only part of the application that knows about the chain.</summary>
public static class BankSetup
{
    public static AkkaConfigurationBuilder WithBank(this AkkaConfigurationBuilder akka, string genesisFile, int port, int seedPort) => akka
        .WithHotStuffPersistence(genesisFile, journalBuilder: journal => journal
            .AddWriteEventAdapter<DepositTagger>("tagger", [typeof(Deposited)])
            .WithHealthCheck())
        .WithRemoting("127.0.0.1", port)
        .WithClustering(new ClusterOptions
        {
            SeedNodes = [$"akka.tcp://bank@127.0.0.1:{seedPort}"],
            SplitBrainResolver = new LeaseMajorityOption { LeaseImplementation = HotStuffPersistence.Lease },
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
            (system, _, _) => Props.Create<Total>(system.ReadJournalFor<HotStuffReadJournal>(HotStuffReadJournal.Identifier)),
            new ClusterSingletonOptions { LeaseImplementation = HotStuffPersistence.Lease, LeaseRetryInterval = TimeSpan.FromSeconds(1) });
}
