using System.Collections;
using Akka.Configuration;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

[Trait("Run", "long")]
public sealed class NodeSettingsTests : IDisposable
{
    private readonly DirectoryInfo _files = Directory.CreateTempSubdirectory("hotstuff-settings-");

    public void Dispose() => _files.Delete(recursive: true);

    [Fact]
    public void Every_key_of_the_reference_is_read_and_every_key_that_is_read_is_in_the_reference()
    {
        var read = new SettingsReader(NodeConfiguration.Reference);
        _ = new NodeSettings(NodeConfiguration.Reference, read);
        Assert.Equal(NodeConfiguration.Keys.Order(StringComparer.Ordinal), read.KeysRead.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Every_key_and_section_of_the_reference_is_commented()
    {
        var lines = ReferenceLines();
        var uncommented = lines.Where((line, i) => IsEntry(line) && !lines[i - 1].TrimStart().StartsWith('#')).ToList();
        Assert.Equal(["hotstuff {"], uncommented);
        Assert.True(lines.Count(IsEntry) > 20);
    }

    [Fact]
    public void The_defaults_are_those_that_the_reference_states()
    {
        var settings = Read();
        // A simulation has no slow warm-up, so only a node has a start timeout.
        var pacemaker = new PacemakerSettings { StartTimeout = TimeSpan.FromSeconds(2) };
        Assert.Equal(pacemaker, settings.Pacemaker);
        Assert.Equal(Durability.Fsync, settings.Durability);
        Assert.Equal(new BoundsSettings(200_000, 64 << 20, 1024), settings.Bounds);
        Assert.Equal((int.MaxValue, int.MaxValue), (settings.Block.MaxCommands, settings.Block.MaxBytes));
        Assert.Null(settings.Consensus.Host);
        Assert.True(settings.Ops.Enabled);
        Assert.Empty(settings.Ops.Seeds);
        var limits = ChainOptions.Default.Limits;
        Assert.Equal(new ReplicaOptions { Limits = limits, Pacemaker = pacemaker }, settings.ReplicaOptions(limits));
    }

    [Fact]
    public void The_command_line_overrides_the_environment_which_overrides_the_file()
    {
        var file = WriteFile("hotstuff { data-directory = file, log-level = debug, key-file = file }");
        var environment = new Hashtable { ["HOTSTUFF__DATA_DIRECTORY"] = "environment", ["HOTSTUFF__LOG_LEVEL"] = "warning", ["PATH"] = "x" };
        var commandLine = new Dictionary<string, string>(StringComparer.Ordinal) { ["hotstuff.data-directory"] = "C:\\a \"quoted\" path" };
        var settings = NodeSettings.From(NodeConfiguration.Load(file, environment, commandLine));
        Assert.Equal("C:\\a \"quoted\" path", settings.DataDirectory);
        Assert.Equal("warning", settings.LogLevel);
        Assert.Equal("file", settings.KeyFile);
        Assert.Equal("genesis.json", settings.GenesisFile);
    }

    [Fact]
    public void The_log_file_is_found_also_when_another_setting_is_wrong()
    {
        var file = WriteFile("hotstuff { log-file.path = file.log, durability = paper }");
        var environment = new Hashtable { ["HOTSTUFF__LOG_FILE__PATH"] = "environment.log", ["HOTSTUFF__NO_SUCH_KEY"] = "1" };
        var commandLine = new Dictionary<string, string>(StringComparer.Ordinal);

        Assert.Equal("file.log", NodeConfiguration.FindLogFile(file, new Hashtable(), commandLine));
        Assert.Equal("environment.log", NodeConfiguration.FindLogFile(file, environment, commandLine));
        commandLine["hotstuff.log-file.path"] = "given.log";
        Assert.Equal("given.log", NodeConfiguration.FindLogFile(file, environment, commandLine));
        Assert.Null(NodeConfiguration.FindLogFile(WriteFile("hotstuff {"), new Hashtable(), new Dictionary<string, string>()));
        Assert.Null(NodeConfiguration.FindLogFile(null, new Hashtable(), new Dictionary<string, string>()));
    }

    [Theory]
    [InlineData("~/node.log")]
    [InlineData("$LOGS/node.log")]
    [InlineData("node.log # the log")]
    public void A_refused_log_path_is_not_used_to_log_its_refusal(string path) => Assert.Null(
        NodeConfiguration.FindLogFile(null, new Hashtable { ["HOTSTUFF__LOG_FILE__PATH"] = path }, new Dictionary<string, string>()));

    [Theory]
    [InlineData("ops.host = 0.0.0.0", null, "0.0.0.0")]
    [InlineData("ops { host = \"::\", bind-host = 10.0.0.1 }", null, "10.0.0.1")]
    [InlineData("ops { host = a.example, bind-host = 0.0.0.0 }", "a.example", "0.0.0.0")]
    public void A_wildcard_address_is_used_only_for_binding(string written, string? host, string bindHost)
    {
        var ops = Read(written).Ops;

        Assert.Equal((host, bindHost), (ops.Host, ops.BindHost));
    }

    [Fact]
    public void An_environment_variable_can_hold_a_list_and_a_nested_key()
    {
        var settings = NodeSettings.From(NodeConfiguration.Load(null, new Hashtable
        {
            ["HOTSTUFF__OPS__SEEDS"] = "a:4053, b:4054",
            ["HOTSTUFF__VIEW_TIMEOUT__BASE"] = "1s",
            ["HOTSTUFF__CONSENSUS__MAILBOX__MAX_PEER_MESSAGES"] = "123",
        }));
        Assert.Equal(["a:4053", "b:4054"], settings.Ops.Seeds);
        Assert.Equal(TimeSpan.FromSeconds(1), settings.Pacemaker.BaseTimeout);
        Assert.Equal(123, settings.Consensus.MailboxPeerMessages);
    }

    [Fact]
    public void A_list_in_the_environment_can_have_a_variable_for_each_element()
    {
        var variables = new Hashtable
        {
            ["HOTSTUFF__OPS__SEEDS__1"] = "b:2",
            ["HOTSTUFF__OPS__SEEDS__0"] = "a:1",
            ["HOTSTUFF__OPS__SEEDS__10"] = "c:3",
        };
        var file = WriteFile("hotstuff.ops.seeds = [d:4]");
        Assert.Equal(["a:1", "b:2", "c:3"], NodeSettings.From(NodeConfiguration.Load(file, variables)).Ops.Seeds);
        variables["HOTSTUFF__OPS__SEEDS"] = "e:5";
        Assert.Equal(["e:5"], NodeSettings.From(NodeConfiguration.Load(null, variables)).Ops.Seeds);
    }

    [Theory]
    [InlineData("durability = disk", "hotstuff.durability is 'disk'; allowed: fsync, os, memory")]
    [InlineData("durability = 1", "hotstuff.durability is '1'; allowed: fsync, os, memory")]
    [InlineData("moved-to = 0.0.0.0", "hotstuff.moved-to is '0.0.0.0'; allowed: the host name or address at which others reach this replica")]
    [InlineData("consensus.max-queued-bytes = 1 KiB", "hotstuff.consensus.max-queued-bytes is '1 KiB'; allowed: 1 MiB to 1 GiB")]
    [InlineData("data-directory = \"\"", "hotstuff.data-directory is empty; allowed: something")]
    [InlineData("data-directory = [a]", "hotstuff.data-directory is '[...]'; allowed: one value")]
    [InlineData("view-timeout.base = fast", "hotstuff.view-timeout.base is 'fast'; allowed: 1 ms to 10 m")]
    [InlineData("view-timeout.base = 0 s", "hotstuff.view-timeout.base is '0 s'; allowed: 1 ms to 10 m")]
    [InlineData("view-timeout.max = 100 ms", "hotstuff.view-timeout.max is '100 ms'; allowed: at least view-timeout.base")]
    [InlineData("batch.max-commands = -1", "hotstuff.batch.max-commands is '-1'; allowed: 1 to 1000000, or 0")]
    [InlineData("batch.max-bytes = 17 MiB", "hotstuff.batch.max-bytes is '17 MiB'; allowed: 1 KiB to 16 MiB, or 0")]
    [InlineData("consensus.test-delay = 11 s", "hotstuff.consensus.test-delay is '11 s'; allowed: 0 ms to 10 s")]
    [InlineData("gateway.port = 65536", "hotstuff.gateway.port is '65536'; allowed: 0 to 65535")]
    [InlineData("ops.enabled = perhaps", "hotstuff.ops.enabled is 'perhaps'; allowed: on, off")]
    [InlineData("ops.seeds = [nowhere]", "hotstuff.ops.seeds is 'nowhere'; allowed: host:port for each seed")]
    [InlineData("signer.address = 7053", "hotstuff.signer.address is '7053'; allowed: unix:PATH, or HOST:PORT")]
    [InlineData(
        "signer.address = \"unix:~/signer.sock\"",
        "hotstuff.signer.address is 'unix:~/signer.sock', whose ~ only a shell expands; allowed: unix:PATH, or HOST:PORT")]
    [InlineData("signer.address = \"10.0.0.7:7053\"", "hotstuff.signer.token-file is empty; allowed: a file with the token of the signer at 10.0.0.7:7053, because the signer is on another machine")]
    [InlineData("traces.sample = 1.5", "hotstuff.traces.sample is '1.5'; allowed: 0 to 1")]
    [InlineData("traces.sample = NaN", "hotstuff.traces.sample is 'NaN'; allowed: 0 to 1")]
    [InlineData("traces.endpoint = \"collector:4318\"", "hotstuff.traces.endpoint is 'collector:4318'; allowed: http://... or https://...")]
    public void A_value_that_is_not_allowed_gives_a_one_line_error_with_key_value_and_what_is_allowed(string line, string message)
    {
        var refused = Assert.Throws<SettingsException>(() => Read(line));
        Assert.Equal(message, refused.Message);
    }

    [Fact]
    public void A_key_that_does_not_exist_is_reported_with_a_suggestion()
    {
        var file = WriteFile("hotstuff.pacemaker.base = 1s");
        var refused = Assert.Throws<SettingsException>(() => NodeConfiguration.Load(file, new Hashtable()));
        Assert.Equal($"{file}: there is no key hotstuff.pacemaker.base; did you mean hotstuff.view-timeout.base?", refused.Message);
        refused = Assert.Throws<SettingsException>(() => NodeConfiguration.Load(null, new Hashtable { ["HOTSTUFF__TYPO"] = "1" }));
        Assert.Equal("HOTSTUFF__TYPO: there is no key hotstuff.typo; hotstuff settings lists all keys", refused.Message);
    }

    [Theory]
    [InlineData("gatway.host", "hotstuff.gateway.host")]
    [InlineData("http.prot", "hotstuff.http.port")]
    [InlineData("leave-timeout", "hotstuff.ops.leave-timeout")]
    [InlineData("data", "hotstuff.data-directory")]
    public void Of_several_similar_keys_the_nearest_is_suggested(string key, string nearest)
    {
        var file = WriteFile($"hotstuff.{key} = 1");
        var refused = Assert.Throws<SettingsException>(() => NodeConfiguration.Load(file, new Hashtable()));
        Assert.EndsWith($"; did you mean {nearest}?", refused.Message);
    }

    [Fact]
    public void The_reference_starts_with_the_essential_settings_and_ends_with_the_syntax()
    {
        Assert.Equal("genesis-file key-file data-directory", string.Join(' ', DescribedSetting.All().Take(3).Select(s => s.Key.Split('.')[1])));
        Assert.StartsWith("# You can also set every key with an environment variable.", DescribedSetting.Syntax()[0], StringComparison.Ordinal);
    }

    [Fact]
    public void The_settings_are_listed_as_the_reference_has_them()
    {
        var listed = DescribedSetting.All().ToList();

        Assert.Equal(NodeConfiguration.Keys, listed.Select(setting => setting.Key));
        Assert.All(listed, setting => Assert.NotEmpty(setting.Comment));
        Assert.StartsWith("# The port for browsers, ", listed.Single(setting => setting.Key == "hotstuff.http.port").Section[0]);
        var file = WriteFile(string.Join('\n', listed.Select(setting => $"{setting.Key} = {setting.Default}")));
        Assert.Equal(NodeConfiguration.Reference.Root.ToString(), NodeConfiguration.Load(file, new Hashtable()).Root.ToString());
    }

    [Fact]
    public void A_file_that_cannot_be_read_or_parsed_is_reported()
    {
        var missing = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());
        Assert.StartsWith($"{missing} cannot be read: ", Assert.Throws<SettingsException>(() => NodeConfiguration.Load(missing, new Hashtable())).Message);
        var broken = WriteFile("hotstuff { data-directory = ${nowhere} }");
        var refused = Assert.Throws<SettingsException>(() => NodeConfiguration.Load(broken, new Hashtable()));
        Assert.StartsWith($"{broken} is not HOCON: ", refused.Message);
        Assert.DoesNotContain('\n', refused.Message);
    }

    [Theory]
    [InlineData("hotstuff { durability = os", "the '{' in line 1 is never closed")]
    [InlineData("hotstuff {\n durability = os\n}\n}", "the '}' in line 4 has no opening bracket")]
    [InlineData("}{", "the '}' in line 1 has no opening bracket")]
    [InlineData("hotstuff {\n ops.seeds = [a:1, b:2\n}", "the '}' in line 3 has no opening bracket")]
    public void A_file_whose_brackets_do_not_match_is_refused_rather_than_read_in_part(string text, string problem)
    {
        var file = WriteFile(text);
        Assert.Equal($"{file} is not HOCON: {problem}", Assert.Throws<SettingsException>(() => NodeConfiguration.Load(file, new Hashtable())).Message);
    }

    [Fact]
    public void Brackets_in_text_and_comments_are_not_brackets()
    {
        var file = WriteFile(
            "hotstuff { # }\n data-directory = \"a}\\\"{\" // {\n key-file = \"\"\"x\"]}\"\"\"\n ops { seeds = [\"a:1\"] }\n}");
        Assert.Equal("a}\"{", NodeSettings.From(NodeConfiguration.Load(file, new Hashtable())).DataDirectory);
    }

    [Theory]
    [InlineData("hotstuf { durability = os }", "there is no section hotstuf; allowed: hotstuff, akka, and custom sections whose names do not resemble these or their keys")]
    [InlineData("durabilty = os", "there is no section durabilty; allowed: hotstuff, akka, and custom sections whose names do not resemble these or their keys")]
    [InlineData("durability = os", "there is no section durability; allowed: hotstuff, akka, and custom sections whose names do not resemble these or their keys")]
    [InlineData("hotstuff = 3", "hotstuff is a value; allowed: a section hotstuff { }")]
    public void Keys_outside_the_sections_are_rejected_rather_than_ignored(string text, string problem)
    {
        var file = WriteFile(text);
        Assert.Equal($"{file}: {problem}", Assert.Throws<SettingsException>(() => NodeConfiguration.Load(file, new Hashtable())).Message);
    }

    [Theory]
    [InlineData("replica.conf")]
    [InlineData("seed.conf")]
    public void The_example_files_are_valid(string name) =>
        NodeSettings.From(NodeConfiguration.Load(Path.Combine(Checkout.Root, "hocon", name), new Hashtable()));

    [Fact]
    public void A_section_of_akka_settings_is_passed_through()
    {
        var settings = Read("x", "akka.remote.enabled-transports = [\"own.transport\"]");
        Assert.Equal(["own.transport"], settings.Akka.GetStringList("akka.remote.enabled-transports"));
    }

    private static NodeSettings Read(string line = "", string akka = "") => NodeSettings.From(
        ConfigurationFactory.ParseString($"hotstuff {{\n{(line == "x" ? "" : line)}\n}}\n{akka}").WithFallback(NodeConfiguration.Reference));

    private static bool IsEntry(string line) => line.TrimStart() is var text && !text.StartsWith('#') && (text.Contains('=') || text.EndsWith('{'));

    private static string[] ReferenceLines() => File.ReadAllLines(Path.Combine(Checkout.Root, "hocon", "hotstuff.conf"));

    private string WriteFile(string text)
    {
        var file = Path.Combine(_files.FullName, $"{Guid.NewGuid():N}.conf");
        File.WriteAllText(file, text);
        return file;
    }
}
