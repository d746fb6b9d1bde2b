using System.Collections;
using System.Collections.Concurrent;
using Akka.Event;

namespace HotStuff.Cluster.Tests;

/// <summary>A setting takes effect, or the node does not start.</summary>
public sealed class EffectiveSettingsTests : IAsyncLifetime
{
    private readonly TestNodes _chain = new(1);
    private readonly ConcurrentQueue<(LogLevel Level, string Text)> _log = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _chain.DisposeAsync().AsTask();

    [Theory]
    [InlineData("akka.loglevel = DEBUG", "akka.loglevel has no effect: set hotstuff.log-level instead")]
    [InlineData("akka.remote.dot-netty.tcp.port = 1", "akka.remote.dot-netty.tcp.port has no effect: set hotstuff.consensus.port instead")]
    [InlineData("akka.actor.serialize-messages = on", "akka.actor.serialize-messages has no effect: a replica needs its own value")]
    [InlineData("akka.remote.handshake-timout = 1s", "akka.remote.handshake-timout has no effect: did you mean akka.remote.handshake-timeout?")]
    [InlineData("akka { extensions = [], log-level = DEBUG, mine.key = 1 }", "akka.log-level has no effect: set hotstuff.log-level instead")]
    [InlineData("akka.persistence { a = 1, b = 2 }", "akka.persistence has no effect: ")]
    [InlineData("akka.cluster.seed-nodes = []", "akka.cluster.seed-nodes has no effect: set hotstuff.ops.seeds instead")]
    [InlineData("akka { hotstuff.tls = off }", "akka.hotstuff.tls has no effect: set hotstuff.tls instead")]
    [InlineData("production.hotstuff.tls = required", "production.hotstuff.tls has no effect: set hotstuff.tls instead")]
    [InlineData("akka.remote.handshake-timeout = 15", "akka.remote.handshake-timeout is '15'; allowed: a duration with a unit")]
    [InlineData("akka.hotstuff.archive-directory = a", "akka.hotstuff.archive-directory has no effect: set hotstuff.archive-directory")]
    [InlineData("hotstuff.view-timeout.base = 2", "hotstuff.view-timeout.base is '2', which needs a unit")]
    [InlineData("\"HotStuff:DataDirectory\": x", "\"HotStuff:DataDirectory\" has no effect: set hotstuff.data-directory instead")]
    [InlineData("hotstuff { \"http.enabled\": false }", "hotstuff.\"http.enabled\" has no effect: set hotstuff.http.enabled instead")]
    [InlineData("HOTSTUFF__TLS=off", "HOTSTUFF__TLS has no effect: set hotstuff.tls instead")]
    [InlineData("HOTSTUFF__TSL=off", "HOTSTUFF__TSL has no effect: hotstuff settings lists all keys")]
    [InlineData("\"akka.log-dead-letters\" = on", "\"akka.log-dead-letters\" has no effect: set akka.log-dead-letters instead")]
    [InlineData("petabridge.cmd.port = 1", "petabridge.cmd.port has no effect: set hotstuff.commands.port instead")]
    [InlineData("hotstuff { include \"conf.d/*.conf\" }", "include \"conf.d/*.conf\" does not name one file")]
    [InlineData("hotstuff.data-directory = ${hotstuff.durability}${hotstuff.tls}", "hotstuff.durability is overridden outside ")]
    public async Task A_node_does_not_start_with_a_setting_that_would_have_no_effect_or_another_one(string text, string problem) =>
        Assert.Contains(problem, (await Assert.ThrowsAsync<SettingsException>(() => RunAsync(text))).Message, StringComparison.Ordinal);

    [Fact]
    public void A_custom_section_may_hold_the_values_of_another_environment()
    {
        var settings = Read("""
            staging.hotstuff.data-directory = small
            production.hotstuff.data-directory = large
            hotstuff = ${production.hotstuff}
            """);

        Assert.Equal("large", settings.DataDirectory);
    }

    [Theory]
    [InlineData("//")]
    [InlineData("#")]
    public void A_comment_may_stand_between_a_section_and_its_brace(string sign) =>
        Assert.Equal("large", Read($"hotstuff {sign} the node in the north\n{{\n  data-directory = large\n}}").DataDirectory);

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
    [InlineData("akka.remote.enabled-transports = [akka.remote.dot-netty.tcp]", "has no effect: a replica needs its own value")]
    [InlineData("akka.remote.sockets.transport-class = Own", "has no effect: a replica needs its own value")]
    [InlineData("akka.remote.enabled-transports = [akka.remote.sockets, own]", "has no effect: a replica needs its own value")]
    [InlineData("HOTSTUFF__TLS=required", "has no effect: set hotstuff.tls instead")]
    [InlineData("HOTSTUFF_COMMANDS_TOKEN_FILE=t", "has no effect: set hotstuff.commands.token-file instead")]
    [InlineData("akka.hotstuff.commands.token-file = t", "has no effect: set hotstuff.commands.token-file instead")]
    public async Task A_node_does_not_start_without_the_protection_that_its_file_asks_for(string text, string problem) =>
        Assert.Contains(problem, (await Assert.ThrowsAsync<SettingsException>(() => RunAsync(text))).Message, StringComparison.Ordinal);

    [Fact]
    public void An_include_that_matches_two_files_is_an_error()
    {
        File.WriteAllText(Path.Combine(_chain.Directory, "both.conf"), "{}");
        File.WriteAllText(Path.Combine(_chain.Directory, "both.json"), "{}");

        Assert.Contains("does not name one file", Assert.Throws<SettingsException>(() => Read("include \"both\"")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_token_in_place_of_its_unused_file_is_reported_but_not_logged()
    {
        var settings = Read("hotstuff.signer.token-file = pasted");

        Assert.EndsWith("hotstuff.signer.token-file = (hidden)", ChangedSettings.Describe(settings.Source, []), StringComparison.Ordinal);
        Assert.Equal(["hotstuff.signer.token-file is ignored: hotstuff.signer.address is not set"], IdleSettings.Warnings(settings));
    }

    [Theory]
    [InlineData("hotstuff.warm-up = 30 s", "hotstuff.warm-up")]
    [InlineData("HotStuff { WarmUp = 0 ms }", "hotstuff.warm-up")]
    [InlineData("hotstuff.transport = dotnetty", "hotstuff.transport")]
    public async Task A_node_starts_with_a_removed_setting_and_warns_once(string text, string key)
    {
        await RunAsync(text);

        Assert.StartsWith($"{key} is ignored: ", Assert.Single(Warnings()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("HOTSTUFF__WARM_UP", "1 m", "hotstuff.warm-up")]
    [InlineData("HOTSTUFF_ED25519_VERIFIER", "builtin", "hotstuff.ed25519-verifier")]
    public void A_variable_of_a_removed_setting_is_a_warning(string variable, string value, string key)
    {
        var settings = NodeSettings.From(NodeConfiguration.Load(file: null, new Hashtable { [variable] = value }));

        Assert.StartsWith($"{key} is ignored: ", Assert.Single(IdleSettings.Warnings(settings)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_host_finds_a_removed_setting_by_its_own_spelling() => Assert.Equal("hotstuff.warm-up", NodeConfiguration.Find("WarmUp"));

    [Theory]
    [InlineData("auto")]
    [InlineData("required")]
    public void A_seed_does_not_start_without_a_secret(string tls) => Assert.EndsWith(
        "hotstuff.ops.secret-file",
        Assert.Throws<SettingsException>(() => OpsSeed.Start(Read($"hotstuff {{ tls = {tls}, ops.port = {PeerPorts.Next()} }}"))).Message,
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
