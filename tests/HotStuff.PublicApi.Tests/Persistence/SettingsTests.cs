using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Configuration;
using Akka.Coordination;
using Akka.Delivery;
using Akka.Hosting;
using Akka.Serialization;
using Google.Protobuf.WellKnownTypes;
using HotStuff.Client;
using HotStuff.StateMachine;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Type = System.Type;

namespace HotStuff.Persistence.Tests;

[Trait("Run", "long")]
public sealed class SettingsTests
{
    internal const string Secret = """akka.actor.serializers.secret = "HotStuff.Persistence.Tests.Reversing, HotStuff.PublicApi.Tests" """;

    private readonly Tap _chain = new(new InMemoryClient(new EventStore()));

    [Theory]
    [InlineData("akka.persistence.journal.hotstuff.serializer = secret", "")]
    [InlineData("akka.persistence { journal.hotstuff.serializer = secret, snapshot-store.hotstuff.serializer = json }", "ReplaceSnapshot")]
    [InlineData("akka.persistence.journal-plugin-fallback.serializer = secret", "")]
    [InlineData("akka.persistence.snapshot-store.hotstuff.serializer = secret", "Append")]
    [InlineData("""akka.actor.serialization-bindings { "System.Object" = secret }""", "")]
    public async Task Each_plugin_uses_its_own_serializer_and_snapshots_inherit_the_journals(string setting, string readable)
    {
        await using var app = new App(_chain, $"{Secret}\n{setting}");
        var entity = await app.RecoverAsync("a");
        await entity.RunAsync(actor => actor.SaveSnapshot(new Pair(1, 2)));
        await entity.PersistAsync(new Pair(3, 4));

        Assert.True(await app.RecoverAsync("a") is { Snapshot: Pair(1, 2), Events: [Pair(3, 4)] });
        Assert.Equal(readable, string.Concat(_chain.Requests.Where(one => one.Bytes.Span.IndexOf("Left"u8) >= 0).Select(one => one.Operation)));
    }

    [Fact]
    public async Task The_serializer_applies_to_the_types_that_Akka_has_bound_but_not_to_those_of_the_application()
    {
        await using var app = new App(_chain, $$"""
            {{Secret}}
            akka.actor { provider = remote, serialization-bindings { "Google.Protobuf.WellKnownTypes.Api, Google.Protobuf" = proto } }
            akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }
            akka.persistence { journal.hotstuff.serializer = secret, snapshot-store.hotstuff.serializer = secret }
            """);
        object[] values = ["salary"u8.ToArray(), "salary", new StringValue { Value = "salary" }, 7, 8L];
        Assert.Equal("ok", await (await app.RecoverAsync("a")).PersistAsync([.. values, new Api { Name = "bound" }]));

        foreach (var (number, value) in values.Index())
        {
            Assert.True(await app.SaveAsync($"{number}", 0, day: 1, value));
            Assert.Equal(value, (await app.RecoverAsync($"{number}")).Snapshot);
        }

        Assert.Equal(values, (await app.RecoverAsync("a")).Events[..^1]);
        Assert.DoesNotContain(_chain.Requests, one => one.Bytes.Span.IndexOf("salary"u8) >= 0);
        Assert.Contains(_chain.Requests, one => one.Bytes.Span.IndexOf("bound"u8) >= 0);
    }

    [Theory]
    [InlineData("", "rejected: the plugin's serializer cannot reach")]
    [InlineData("""akka.actor.serialization-bindings { "HotStuff.Persistence.Tests.Pair, HotStuff.PublicApi.Tests" = secret }""", "ok")]
    public async Task Data_inside_Akkas_own_events_needs_a_binding_to_the_serializer(string binding, string outcome)
    {
        await using var app = new App(_chain, ConfigurationFactory.ParseString($"{Secret}\n{binding}\nakka.persistence.journal.hotstuff.serializer = secret")
            .WithFallback(ConfigurationFactory.FromResource<Akka.Cluster.Cluster>("Akka.Cluster.Configuration.Cluster.conf")));

        var sent = new DurableProducerQueue.MessageSent<Pair>(1, new Pair(1, 2), false, "", 0);

        Assert.StartsWith(outcome, await (await app.RecoverAsync("a")).PersistAsync(sent));
        Assert.DoesNotContain(_chain.Requests, one => one.Bytes.Span.IndexOf("Left"u8) >= 0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Data_inside_Akkas_envelopes_is_stored_only_with_a_binding_to_the_serializer(bool isBound)
    {
        var binding = isBound ? $"akka.actor.serialization-bindings {{ \"{typeof(Pair).AssemblyQualifiedName}\" = secret }}" : "";
        await using var app = new App(_chain, ConfigurationFactory.ParseString($"{Secret}\n{binding}\nakka.persistence.journal.hotstuff.serializer = secret")
            .WithFallback(ClusterSharding.DefaultConfig()).WithFallback(DistributedPubSub.DefaultConfig()));
        var (entity, data) = (await app.RecoverAsync("a"), new Pair(1, 2));

        foreach (var envelope in (object[])[new ShardingEnvelope("e", data), new Publish("t", data), new Publish("t", new ShardingEnvelope("e", data))])
        {
            Assert.StartsWith(isBound ? "ok" : "rejected: the plugin's serializer cannot reach", await entity.PersistAsync(envelope));
            Assert.Equal(isBound, await app.SaveAsync("b", 0, day: 1, new AtLeastOnceDeliverySnapshot(1, [new(1, app.Journal.Path, envelope)])));
        }

        Assert.Contains("System.String", await entity.PersistAsync(new ShardingEnvelope("e", "Left")));
        Assert.Equal("ok", await entity.PersistAsync(new ShardRegion.StartEntity("e")));
        Assert.DoesNotContain(_chain.Requests, one => one.Bytes.Span.IndexOf("Left"u8) >= 0);
    }

    [Theory]
    [InlineData("Pair", "typo", "to 'typo'")]
    [InlineData("Typo", "secret", "no such type")]
    public async Task Nothing_is_stored_with_a_misspelled_binding(string type, string serializer, string reason)
    {
        await using var app = new App(
            _chain, $"{Secret}\nakka.actor.serialization-bindings {{ \"HotStuff.Persistence.Tests.{type}, HotStuff.PublicApi.Tests\" = {serializer} }}");

        Assert.Contains(reason, await (await app.RecoverAsync("a")).PersistAsync(new Pair(1, 2)));
        Assert.False(await app.SaveAsync("a", 0, day: 1, new Pair(1, 2)));
    }

    [Fact]
    public async Task Nothing_is_stored_with_a_misspelled_serializer()
    {
        await using var app = new App(_chain, "akka.persistence { journal.hotstuff.serializer = typo, snapshot-store.hotstuff.serializer = typo }");

        Assert.Contains("serializer is 'typo'", await (await app.RecoverAsync("a")).PersistAsync("event"));
        Assert.False(await app.SaveAsync("a", 0, day: 1, "state"));
    }

    [Theory]
    [InlineData("hotstuff.serializer = json", "akka.persistence.hotstuff.serializer is not a setting")]
    [InlineData("journal.hotstuff.serialiser = json", "serialiser, which is not a setting")]
    [InlineData("snapshot-store.hotstuff.spaec = other", "spaec, which is not a setting")]
    [InlineData("journal.HotStuff.serializer = json", "no plugin reads akka.persistence.journal.HotStuff")]
    [InlineData("snapshot.hotstuff.space = other", "no plugin reads akka.persistence.snapshot.hotstuff")]
    [InlineData("journal.serializer = json", "no plugin reads akka.persistence.journal.serializer")]
    [InlineData("journal.hotstuf.serializer = json", "no plugin reads akka.persistence.journal.hotstuf.serializer")]
    [InlineData("journal.hotstuff.genesis-file = other.json", "HotStuffClientSetup")]
    public async Task A_setting_without_effect_fails_each_recovery(string setting, string reason)
    {
        await using var app = new App(_chain, $"akka.persistence.{setting}");

        Assert.Contains(reason, (await Assert.ThrowsAsync<ConfigurationException>(() => app.RecoverAsync("a"))).Message);
    }

    [Fact]
    public async Task A_query_fails_for_an_unknown_key_of_its_journal()
    {
        await using var app = new App(_chain, "akka.persistence.journal.hotstuff.spaec = other");

        await Assert.ThrowsAsync<ConfigurationException>(() => app.AllAsync(app.Queries.CurrentAllEvents(null)));
    }

    [Theory]
    [InlineData("persistence.journal.hotstuff.serializer")]
    [InlineData("persistence.snapshot-store.hotstuff.serializer")]
    [InlineData("persistence.hotstuff.typo")]
    [InlineData("persistence.query.journal.hotstuff.typo")]
    [InlineData("coordination.lease.hotstuff.typo")]
    public async Task A_misspelled_key_or_serializer_stops_the_host(string key)
    {
        var start = StartAsync(akka => akka.AddHocon($"akka.{key} = typo", HoconAddMode.Prepend).WithHotStuffPersistence());

        Assert.Contains("typo", (await Assert.ThrowsAsync<ConfigurationException>(() => start)).Message);
    }

    [Fact]
    public async Task A_serializer_whose_class_is_missing_is_not_bypassed()
    {
        await using var app = new App(_chain, "akka.actor.serializers.secret = Missing\nakka.persistence.journal.hotstuff.serializer = secret");

        Assert.Contains("no such class", await (await app.RecoverAsync("a")).PersistAsync("event"));
    }

    [Fact]
    public async Task Each_plugin_may_have_its_own_space_and_queries_follow_their_journal()
    {
        await using App usual = new(_chain), app = new(_chain, """
            akka.persistence.journal.hotstuff.space = events
            akka.coordination.lease.hotstuff.space = leases
            theirs { class = "HotStuff.Persistence.ReadJournalProvider, HotStuff.Persistence", space = app }
            """);
        await (await usual.RecoverAsync("theirs")).PersistAsync("event");
        await (await app.RecoverAsync("mine")).PersistAsync("event");

        Assert.Equal(["mine"], await app.AllAsync(app.Queries.CurrentPersistenceIds()));
        Assert.Equal(["theirs"], await app.AllAsync(app.System.ReadJournalFor<HotStuffReadJournal>("theirs").CurrentPersistenceIds()));
        Assert.True(await app.Lease("one").Acquire() && await usual.Lease("other").Acquire());
    }

    [Fact]
    public async Task Customary_keys_and_those_of_Akkas_fallback_sections_are_accepted_and_queries_follow_them()
    {
        await using var app = new App(_chain, """
            akka.persistence.journal-plugin-fallback { space = events, for-another-plugin = on }
            akka.persistence.journal.hotstuff { auto-initialize = on, max-message-batch-size = 10 }
            akka.persistence.query.journal.hotstuff { refresh-interval = 1s, max-buffer-size = 100 }
            akka.coordination.lease.kubernetes.namespace = other
            """);
        await (await app.RecoverAsync("a")).PersistAsync("event");

        Assert.Equal(["a"], await app.AllAsync(app.Queries.CurrentPersistenceIds()));
        Assert.True(await app.Lease("one").Acquire());
    }

    [Fact]
    public async Task A_plugin_reads_its_own_genesis_file()
    {
        await using var app = App.Of("shared.json", "akka.persistence.snapshot-store.hotstuff.genesis-file = own.json");

        Assert.Contains("own.json", (await Assert.ThrowsAnyAsync<Exception>(() => app.RecoverAsync("a"))).Message);
    }

    [Fact]
    public async Task The_lease_works_alone_and_selects_no_journal()
    {
        using var host = await StartAsync(akka => akka.WithHotStuffLease());
        var system = host.Services.GetRequiredService<ActorSystem>();

        Assert.True(await LeaseProvider.Get(system).GetLease("job", HotStuffPersistence.Lease.ConfigPath, "me").Acquire());
        Assert.DoesNotContain("hotstuff", system.Settings.Config.GetString("akka.persistence.journal.plugin", ""));
        await host.StopAsync();
    }

    [Fact]
    public async Task Hosting_keeps_the_serializers_of_the_applications_hocon()
    {
        string[] keys = ["akka.persistence.journal.hotstuff.serializer", "akka.persistence.snapshot-store.hotstuff.serializer"];
        using var host = await StartAsync(akka =>
            akka.AddHocon($"{Secret}\n{keys[0]} = secret\n{keys[1]} = secret", HoconAddMode.Prepend).WithHotStuffPersistence());

        Assert.All(keys, key => Assert.Equal("secret", host.Services.GetRequiredService<ActorSystem>().Settings.Config.GetString(key)));
        await host.StopAsync();
    }

    private async Task<IHost> StartAsync(Action<AkkaConfigurationBuilder> configure)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddAkka("app", akka => configure(akka.AddSetup(new HotStuffClientSetup(_chain)).AddHocon(App.Patient, HoconAddMode.Prepend)));
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}

/// <summary>Stands for a serializer that encrypts.</summary>
public sealed class Reversing(ExtendedActorSystem owner) : NewtonSoftJsonSerializer(owner)
{
    public override int Identifier => 777;

    public override byte[] ToBinary(object obj) => [.. Enumerable.Reverse(base.ToBinary(obj))];

    public override object FromBinary(byte[] bytes, Type type) => base.FromBinary([.. Enumerable.Reverse(bytes)], type);
}
