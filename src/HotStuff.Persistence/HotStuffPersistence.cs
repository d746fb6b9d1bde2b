using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Hosting.Coordination;
using Akka.Persistence.Hosting;
using HotStuff.Client;

namespace HotStuff.Persistence;

/// <summary>Configures an actor system to keep its events, snapshots and leases on a chain that runs the event store.</summary>
public static class HotStuffPersistence
{
    /// <summary>The default settings, as a fallback for your HOCON. They select the journal and the snapshot store.</summary>
    public static Config DefaultConfiguration { get; } =
        ConfigurationFactory.FromResource<StoreClient>("HotStuff.Persistence.reference.conf");

    /// <summary>The <c>LeaseImplementation</c> for sharding, singletons and the split brain resolver.</summary>
    public static LeaseOptionBase Lease { get; } = new LeaseOption();

    /// <summary>Adds the journal and the snapshot store as the default plugins, and the read journal and the lease.</summary>
    /// <param name="builder">The actor system's builder.</param>
    /// <param name="genesisFile">The chain's genesis file; null if HOCON or a <see cref="HotStuffClientSetup"/> names the chain.</param>
    /// <param name="space">Separates this application's data from that of others; by default the actor system's name.</param>
    /// <param name="clientKeyFile">The client's key, on a chain with authorities.</param>
    /// <param name="grantFile">The grant for that key.</param>
    /// <param name="journalBuilder">Adds event adapters and a health check.</param>
    /// <param name="snapshotBuilder">Adds a health check.</param>
    public static AkkaConfigurationBuilder WithHotStuffPersistence(
        this AkkaConfigurationBuilder builder,
        string? genesisFile = null,
        string? space = null,
        string? clientKeyFile = null,
        string? grantFile = null,
        Action<AkkaPersistenceJournalBuilder>? journalBuilder = null,
        Action<AkkaPersistenceSnapshotBuilder>? snapshotBuilder = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        Set("genesis-file", genesisFile);
        Set("space", space);
        Set("client-key-file", clientKeyFile);
        Set("grant-file", grantFile);
        return builder.WithJournalAndSnapshot(new Journal(), new Snapshots(), journalBuilder, snapshotBuilder)
            .AddHocon(DefaultConfiguration, HoconAddMode.Append)
            // Invalid settings stop the host, instead of failing each actor later.
            .WithActors((system, _) => StoreClient.Of(system).Validate());

        void Set(string key, string? value)
        {
            if (value?.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal) is { } escaped)
                builder.AddHocon($"{StoreClient.Section}.{key} = \"{escaped}\"", HoconAddMode.Prepend);
        }
    }

    private sealed class Journal() : JournalOptions(isDefault: true)
    {
        public override string Identifier { get; set; } = "hotstuff";

        protected override Config InternalDefaultConfig => DefaultConfiguration.GetConfig(PluginId);
    }

    private sealed class Snapshots() : SnapshotOptions(isDefault: true)
    {
        public override string Identifier { get; set; } = "hotstuff";

        protected override Config InternalDefaultConfig => DefaultConfiguration.GetConfig(PluginId);
    }

    private sealed class LeaseOption : LeaseOptionBase
    {
        public override string ConfigPath => "akka.coordination.lease.hotstuff";

        public override Type Class => typeof(ChainLease);

        public override void Apply(AkkaConfigurationBuilder builder, Setup? setup = null) =>
            builder.AddHocon(DefaultConfiguration, HoconAddMode.Append);
    }
}

/// <summary>Gives the plugins your own client, such as an <see cref="InMemoryClient"/> in a test. You dispose it.</summary>
public sealed class HotStuffClientSetup(IHotStuffClient client) : Setup
{
    internal IHotStuffClient Client => client;

    internal TimeProvider LeaseClock { get; init; } = TimeProvider.System;
}
