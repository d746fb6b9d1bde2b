using Akka.Coordination;
using Akka.Event;
using Akka.Hosting;
using Akka.Serialization;
using HotStuff.Client;
using HotStuff.StateMachine;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HotStuff.Persistence.Tests;

public sealed class SettingsTests
{
    internal const string Secret = """akka.actor.serializers.secret = "HotStuff.Persistence.Tests.Reversing, HotStuff.PublicApi.Tests" """;

    private readonly Tap _chain = new(new InMemoryClient(new EventStore()));

    [Theory]
    [InlineData("akka.persistence.journal.hotstuff.serializer = secret", "ReplaceSnapshot")]
    [InlineData("akka.persistence.journal-plugin-fallback.serializer = secret", "ReplaceSnapshot")]
    [InlineData("akka.persistence.snapshot-store.hotstuff.serializer = secret", "Append")]
    [InlineData("""akka.actor.serialization-bindings { "System.Object" = secret }""", "")]
    public async Task Each_plugin_uses_its_own_serializer_even_for_the_same_type(string setting, string readable)
    {
        await using var app = new App(_chain, $"{Secret}\n{setting}");
        var entity = await app.RecoverAsync("a");
        await entity.RunAsync(actor => actor.SaveSnapshot(new Pair(1, 2)));
        await entity.PersistAsync(new Pair(3, 4));

        Assert.True(await app.RecoverAsync("a") is { Snapshot: Pair(1, 2), Events: [Pair(3, 4)] });
        Assert.Equal(readable, string.Concat(_chain.Requests.Where(one => one.Bytes.Span.IndexOf("Left"u8) >= 0).Select(one => one.Operation)));
    }

    [Theory]
    [InlineData("journal.hotstuff.serializer = typo", "serializer is 'typo'")]
    [InlineData("hotstuff.serializer = json", "akka.persistence.hotstuff.serializer is not a setting")]
    [InlineData("journal.hotstuff.serialiser = json", "serialiser, which is not a setting")]
    [InlineData("snapshot-store.hotstuff.spaec = other", "spaec, which is not a setting")]
    [InlineData("journal.hotstuff.genesis-file = other.json", "HotStuffClientSetup")]
    public async Task A_setting_without_effect_gets_a_warning_and_the_application_runs(string setting, string reason)
    {
        await using var app = new App(_chain, $"akka {{ loglevel = WARNING, stdout-loglevel = OFF }}\nakka.persistence.{setting}");
        var warning = app.System.ActorOf(Props.Empty).Ask<Warning>(asker => app.System.EventStream.Subscribe(asker, typeof(Warning)), Eventually.Deadline, default);

        Assert.Equal("ok", await (await app.RecoverAsync("a")).PersistAsync("event"));
        Assert.Contains(reason, $"{(await warning).Message}");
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
        await (await app.RecoverAsync("mine")).PersistAsync("event");
        await (await usual.RecoverAsync("theirs")).PersistAsync("event");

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
            akka.AddHocon($"{keys[0]} = secret\n{keys[1]} = secret", HoconAddMode.Prepend).WithHotStuffPersistence());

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
