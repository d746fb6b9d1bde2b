using System.Collections;
using System.Collections.Concurrent;
using Akka.Event;

namespace HotStuff.Cluster.Tests;

/// <summary>A setting takes effect, or the node says that it does not.</summary>
public sealed class EffectiveSettingsTests : IAsyncLifetime
{
    private const string DotNetty = "akka.remote.enabled-transports = [akka.remote.dot-netty.tcp]";

    private readonly TestNodes _chain = new(1);
    private readonly ConcurrentQueue<(LogLevel Level, string Text)> _log = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _chain.DisposeAsync().AsTask();

    [Theory]
    [Trait("Run", "long")]
    [InlineData("akka.loglevel = DEBUG", "akka.loglevel is ignored: set hotstuff.log-level instead")]
    [InlineData("akka.remote.dot-netty.tcp.port = 1", "akka.remote.dot-netty.tcp.port is ignored: set hotstuff.consensus.port instead")]
    [InlineData("akka.actor.serialize-messages = on", "akka.actor.serialize-messages is ignored: a replica needs its own value")]
    [InlineData("akka.remote.handshake-timout = 1s", "akka.remote.handshake-timout is ignored: did you mean akka.remote.handshake-timeout?")]
    [InlineData("akka { extensions = [], log-level = DEBUG, mine.key = 1 }", "akka.log-level is ignored: set hotstuff.log-level instead")]
    [InlineData("akka.persistence { a = 1, b = 2 }", "akka.persistence is ignored: ")]
    [InlineData("akka.cluster.seed-nodes = []", "akka.cluster.seed-nodes is ignored: set hotstuff.ops.seeds instead")]
    [InlineData("akka { hotstuff.tls = off }", "akka.hotstuff.tls is ignored: set hotstuff.tls instead")]
    [InlineData("production.hotstuff.tls = required", "production.hotstuff.tls is ignored: set hotstuff.tls instead")]
    [InlineData(DotNetty, "hotstuff.tls does not encrypt connections between replicas")]
    public async Task A_node_warns_once_of_a_setting_that_has_no_effect(string text, string warning)
    {
        await RunAsync(text);

        Assert.StartsWith(warning, Assert.Single(Warnings()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("\"HotStuff:DataDirectory\": x", "\"HotStuff:DataDirectory\" is ignored: set hotstuff.data-directory instead")]
    [InlineData("hotstuff { \"http.enabled\": false }", "hotstuff.\"http.enabled\" is ignored: set hotstuff.http.enabled instead")]
    [InlineData("HOTSTUFF__TLS=off", "HOTSTUFF__TLS is ignored: set hotstuff.tls instead")]
    [InlineData("HOTSTUFF__TSL=off", "HOTSTUFF__TSL is ignored: hotstuff settings lists all keys")]
    [InlineData("\"akka.log-dead-letters\" = on", "\"akka.log-dead-letters\" is ignored: set akka.log-dead-letters instead")]
    [InlineData("petabridge.cmd.port = 1", "petabridge.cmd.port is ignored: set hotstuff.commands.port instead")]
    [InlineData("hotstuff { include \"conf.d/*.conf\" }", "include \"conf.d/*.conf\" is ignored: include each file by its name")]
    public void A_key_in_another_form_is_reported_with_the_right_one(string text, string warning) =>
        Assert.Equal([warning], IgnoredSettings.Warnings(Read(text)));

    [Fact]
    [Trait("Run", "long")]
    public async Task The_log_begins_with_the_changed_settings_without_secrets_and_with_the_bound_addresses()
    {
        await RunAsync("""
            site.hotstuff.fetch-delay = 60 ms
            hotstuff = ${site.hotstuff}
            hotstuff { http.enabled = true, traces { enabled = on, endpoint = "https://me:secret@127.0.0.1/secret?key=secret" } }
            akka.remote.log-buffer-size-exceeding = 12345
            Logging.LogLevel { "HotStuff.Transport" = Debug }
            ConnectionStrings.Orders = secret
            """);

        var ports = _chain.Genesis.Validators[0].Address.Ports;
        Assert.Equal(
            "settings that differ from the defaults: hotstuff.durability = memory; hotstuff.fetch-delay = 60 ms; "
            + "hotstuff.ops.enabled = off; hotstuff.traces.enabled = on; hotstuff.traces.endpoint = https://127.0.0.1/(hidden); "
            + "akka.remote.log-buffer-size-exceeding = (hidden)",
            _log.First().Text);
        Assert.Contains((LogLevel.InfoLevel, $"listening for replicas on 127.0.0.1:{ports.Consensus}"), _log);
        Assert.Contains((LogLevel.InfoLevel, $"listening for clients on 127.0.0.1:{ports.Client}"), _log);
        Assert.Empty(Warnings());
    }

    [Theory]
    [InlineData($"hotstuff.tls = required, {DotNetty}", "hotstuff.tls is 'required', which akka.remote.dot-netty.tcp does not apply")]
    [InlineData("hotstuff.tls = required, akka.remote.sockets.transport-class = Own", "hotstuff.tls is 'required', which Own does not")]
    [InlineData("akka.remote.enabled-transports = [akka.remote.sockets, own]", "as its only element")]
    [InlineData("HOTSTUFF__TLS=required", "protection would be missing: set hotstuff.tls instead")]
    [InlineData("HOTSTUFF_COMMANDS_TOKEN_FILE=t", "protection would be missing: set hotstuff.commands.token-file instead")]
    [InlineData("akka.hotstuff.commands.token-file = t", "protection would be missing: set hotstuff.commands.token-file instead")]
    public async Task A_node_does_not_start_without_the_protection_that_its_file_asks_for(string text, string problem) =>
        Assert.Contains(problem, (await Assert.ThrowsAsync<SettingsException>(() => RunAsync(text))).Message, StringComparison.Ordinal);

    [Fact]
    public void An_override_that_substitutions_do_not_see_is_reported() => Assert.StartsWith(
        "hotstuff.durability is overridden outside ",
        Assert.Single(IgnoredSettings.Warnings(Read("hotstuff.data-directory = ${hotstuff.durability}${hotstuff.tls}"))),
        StringComparison.Ordinal);

    [Fact]
    public void An_include_that_matches_two_files_names_the_one_that_is_not_read()
    {
        File.WriteAllText(Path.Combine(_chain.Directory, "both.conf"), "{}");
        File.WriteAllText(Path.Combine(_chain.Directory, "both.json"), "{}");

        Assert.Equal(["include \"both.json\" is ignored: include each file by its name"], IgnoredSettings.Warnings(Read("include \"both\"")));
    }

    [Fact]
    public void A_token_in_place_of_its_unused_file_is_reported_but_not_logged()
    {
        var settings = Read("hotstuff.signer.token-file = pasted");

        Assert.EndsWith("hotstuff.signer.token-file = (hidden)", ChangedSettings.Describe(settings.Source, []), StringComparison.Ordinal);
        Assert.Equal(["hotstuff.signer.token-file is ignored: hotstuff.signer.address is not set"], IgnoredSettings.Warnings(settings));
    }

    [Fact]
    public void A_seed_that_requires_TLS_does_not_start_without_a_secret() => Assert.EndsWith(
        "hotstuff.ops.secret-file",
        Assert.Throws<SettingsException>(() => OpsSeed.Start(Read($"hotstuff {{ tls = required, ops.port = {PeerPorts.Next()} }}"))).Message,
        StringComparison.Ordinal);

    [Fact]
    public void Appending_and_substitution_work_across_spellings()
    {
        var settings = Read("""
            hotstuff { ops.seeds = [a:1], data-directory = d }
            HotStuff { Ops.Seeds += b:2, KeyFile = ${?HotStuff.DataDirectory}/k }
            """);

        Assert.Equal(["a:1", "b:2"], settings.Ops.Seeds);
        Assert.Equal("d/k", settings.KeyFile);
    }

    private IEnumerable<string> Warnings() => _log.Where(line => line.Level == LogLevel.WarningLevel).Select(line => line.Text);

    private NodeSettings Read(string text)
    {
        var file = Path.Combine(_chain.Directory, "node.conf");
        File.WriteAllText(file, text);
        return NodeSettings.From(
            NodeConfiguration.Load(file, new Hashtable { ["HOTSTUFF__DURABILITY"] = "memory", ["HOTSTUFF__OPS__ENABLED"] = "off" }));
    }

    private async Task RunAsync(string text)
    {
        var settings = Read(text) with { Log = new ActorLog((entry, line) => _log.Enqueue((entry.LogLevel(), line))) };
        using var signer = _chain.KeysOf(0).CreateSigner();
        await using var node = await ReplicaNode.StartAsync(settings, _chain.Genesis, signer, new KeyValueStore());
        await Eventually.Holds(() => _log.Any(line => line.Text.StartsWith("listening for clients", StringComparison.Ordinal)));
    }
}
