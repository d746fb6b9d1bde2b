using System.Text;
using Akka.Actor;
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
    private const string LeasePath = "akka.coordination.lease.hotstuff";

    /// <summary>The default settings, as a fallback for your HOCON. They select the journal and the snapshot store.</summary>
    public static Config DefaultConfiguration { get; } =
        ConfigurationFactory.FromResource<StoreClient>("HotStuff.Persistence.reference.conf");

    /// <summary>The default settings of the lease alone. They select no journal and no snapshot store.</summary>
    public static Config LeaseConfiguration { get; } = DefaultConfiguration.GetConfig(LeasePath).MoveTo(LeasePath);

    /// <summary>The <c>LeaseImplementation</c> for sharding, singletons and the split brain resolver.</summary>
    public static LeaseOptionBase Lease { get; } = new LeaseOption();

    /// <summary>Adds the journal and the snapshot store as the default plugins, and the read journal and the lease.</summary>
    /// <param name="builder">The actor system's builder.</param>
    /// <param name="genesisFile">The chain's genesis file; null if HOCON or a <see cref="HotStuffClientSetup"/> names the chain.</param>
    /// <param name="space">Separates this application's data from that of others; null for the default.</param>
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
        var (journal, snapshots) = (new Journal(), new Snapshots());
        SetConnection(builder, StoreSettings.Section, genesisFile, space, clientKeyFile, grantFile);
        return builder.WithJournalAndSnapshot(journal, snapshots, journalBuilder, snapshotBuilder)
            .AddHocon(DefaultConfiguration, HoconAddMode.Append)
            .WithActors((system, _) => ValidateAsync(system, journal.PluginId, snapshots.PluginId));
    }

    /// <summary>Adds only the <see cref="Lease"/>, for an application that keeps its events elsewhere.</summary>
    /// <param name="builder">The actor system's builder.</param>
    /// <param name="genesisFile">The chain's genesis file; null if HOCON or a <see cref="HotStuffClientSetup"/> names the chain.</param>
    /// <param name="space">Separates this application's leases from those of others; null for the default.</param>
    /// <param name="clientKeyFile">The client's key, on a chain with authorities.</param>
    /// <param name="grantFile">The grant for that key.</param>
    public static AkkaConfigurationBuilder WithHotStuffLease(
        this AkkaConfigurationBuilder builder,
        string? genesisFile = null,
        string? space = null,
        string? clientKeyFile = null,
        string? grantFile = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        SetConnection(builder, LeasePath, genesisFile, space, clientKeyFile, grantFile);
        return builder.AddHocon(LeaseConfiguration, HoconAddMode.Append)
            .WithActors((system, _) => StoreClient.Of(system, system.Settings.Config.GetConfig(LeasePath)).ValidateAsync());
    }

    // Invalid settings stop the host, instead of failing each actor later.
    private static Task ValidateAsync(ActorSystem system, string journalId, string snapshotStoreId)
    {
        var root = system.Settings.Config;
        var (journal, snapshots) = (PluginSections.Journal(root, journalId), PluginSections.SnapshotStore(root, snapshotStoreId));
        Payloads.OfJournal(system, journalId, journal).Validate();
        Payloads.OfSnapshotStore(system, snapshotStoreId, snapshots).Validate();
        // The application may use neither of these two, so they need no connection.
        foreach (var path in (string[])[LeasePath, HotStuffReadJournal.Identifier])
        {
            if (StoreClient.Of(system, root.GetConfig(path)).Problem is { } problem)
                throw new ConfigurationException(problem);
        }

        return Task.WhenAll(StoreClient.Of(system, journal).ValidateAsync(), StoreClient.Of(system, snapshots).ValidateAsync());
    }

    // Akka.Hosting puts this line in front of the application's HOCON, where it would hide the application's setting.
    private static StringBuilder WithoutSerializer(StringBuilder hocon) => hocon.Replace("serializer = null", "");

    private static void SetConnection(
        AkkaConfigurationBuilder builder, string section, string? genesisFile, string? space, string? clientKeyFile, string? grantFile)
    {
        Set("genesis-file", genesisFile);
        Set("space", space);
        Set("client-key-file", clientKeyFile);
        Set("grant-file", grantFile);

        void Set(string key, string? value)
        {
            if (value?.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal) is { } escaped)
                builder.AddHocon($"{section}.{key} = \"{escaped}\"", HoconAddMode.Prepend);
        }
    }

    private sealed class Journal() : JournalOptions(isDefault: true)
    {
        public override string Identifier { get; set; } = "hotstuff";

        protected override Config InternalDefaultConfig => DefaultConfiguration.GetConfig(PluginId);

        protected override StringBuilder Build(StringBuilder sb) => WithoutSerializer(base.Build(sb));
    }

    private sealed class Snapshots() : SnapshotOptions(isDefault: true)
    {
        public override string Identifier { get; set; } = "hotstuff";

        protected override Config InternalDefaultConfig => DefaultConfiguration.GetConfig(PluginId);

        protected override StringBuilder Build(StringBuilder sb) => WithoutSerializer(base.Build(sb));
    }

    private sealed class LeaseOption : LeaseOptionBase
    {
        public override string ConfigPath => LeasePath;

        public override Type Class => typeof(ChainLease);

        public override void Apply(AkkaConfigurationBuilder builder, Setup? setup = null) =>
            builder.AddHocon(LeaseConfiguration, HoconAddMode.Append);
    }
}

/// <summary>Gives the plugins your own client, such as an <see cref="InMemoryClient"/> in a test. You dispose it.</summary>
public sealed class HotStuffClientSetup(IHotStuffClient client) : Setup
{
    internal IHotStuffClient Client => client;

    internal TimeProvider Clock { get; init; } = TimeProvider.System;
}
