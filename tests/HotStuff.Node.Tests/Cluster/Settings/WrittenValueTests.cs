using System.Collections;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

/// <summary>Values as people write them, tested through environment variables: files and options are parsed by the same code.</summary>
[Trait("Run", "long")]
public sealed class WrittenValueTests
{
    [Theory]
    [InlineData("500MS")]
    [InlineData("0.5 S")]
    [InlineData("0.5 sec")]
    [InlineData("0,5 s")]
    [InlineData("500 milliseconds")]
    [InlineData("500millis")]
    [InlineData("500000us")]
    [InlineData("PT0.5S")]
    [InlineData("00:00:00.5")]
    [InlineData("\"500 ms\"")]
    [InlineData("+500ms")]
    [InlineData("5e2ms")]
    [InlineData("5_00 ms\r")]
    public void A_duration_has_many_spellings(string text) =>
        Assert.Equal(TimeSpan.FromSeconds(0.5), Read("VIEW_TIMEOUT__BASE", text).Pacemaker.BaseTimeout);

    [Theory]
    [InlineData("2 seconds", 2)]
    [InlineData("1min", 60)]
    [InlineData("1m30s", 90)]
    [InlineData("1 m 30 s", 90)]
    [InlineData("90_000ms", 90)]
    [InlineData("90 000 ms", 90)]
    public void A_longer_duration_has_many_spellings(string text, int seconds) =>
        Assert.Equal(TimeSpan.FromSeconds(seconds), Read("RECOVERY_TIMEOUT", text).Pacemaker.RecoveryTimeout);

    [Theory]
    [InlineData("1 GB", 1_000_000_000)]
    [InlineData("1e9", 1_000_000_000)]
    [InlineData("128 MB", 128_000_000)]
    [InlineData("128,000,000", 128_000_000)]
    [InlineData("1gib", 1L << 30)]
    [InlineData("1G", 1L << 30)]
    [InlineData("1Gi", 1L << 30)]
    [InlineData("512m", 512L << 20)]
    [InlineData("1_000 MiB", 1000L << 20)]
    [InlineData("134217728", 128L << 20)]
    [InlineData("134217728 bytes", 128L << 20)]
    public void A_size_has_many_spellings(string text, long bytes) =>
        Assert.Equal(bytes, Read("BOUNDS__MEMPOOL_BYTES", text).Bounds.MempoolBytes);

    [Theory]
    [InlineData("100_000")]
    [InlineData("100 000")]
    [InlineData("1e5")]
    [InlineData("100000.0")]
    public void A_number_has_many_spellings(string text) =>
        Assert.Equal(100_000, Read("BOUNDS__MEMPOOL_COMMANDS", text).Bounds.MempoolCommands);

    [Fact]
    public void Words_and_switches_are_case_insensitive_and_log_levels_accept_common_aliases()
    {
        Assert.Equal(Durability.Memory, Read("DURABILITY", "Memory").Durability);
        Assert.Equal(Durability.Os, Read("DURABILITY", "\"OS\"").Durability);
        Assert.All(["OFF", "False", "0", "n", "No"], text => Assert.False(Read("HTTP__ENABLED", text).Http.Enabled));
        Assert.All(["ON", "True", "1", "y", "Yes"], text => Assert.True(Read("HTTP__GATEWAY", text).Http.Gateway));
        Assert.Equal("debug", Read("LOG_LEVEL", "Debug").LogLevel);
        Assert.Equal("warning", Read("LOG_LEVEL", "warn").LogLevel);
        Assert.Equal("info", Read("LOG_LEVEL", "Information").LogLevel);
        Assert.Equal(0.1, Read("TRACES__SAMPLE", "10%").Traces.Sample);
    }

    [Theory]
    [InlineData("VIEW_TIMEOUT__BASE", "1,500 ms", ", whose comma could be a decimal or a thousands separator; allowed: 1 ms to 10 m")]
    [InlineData("VIEW_TIMEOUT__BASE", "2", ", which needs a unit: ns, us, ms, s, m, h or d; allowed: 1 ms to 10 m")]
    [InlineData("VIEW_TIMEOUT__BASE", "2 fortnights", ", whose unit is not one of ns, us, ms, s, m, h or d; allowed: 1 ms to 10 m")]
    [InlineData("VIEW_TIMEOUT__BASE", "1 2 s", "; allowed: 1 ms to 10 m")]
    [InlineData("BOUNDS__MEMPOOL_BYTES", "1 gig", ", whose unit is not one of B, kB, KiB, MB, MiB, GB or GiB; allowed: 64 KiB to 16 GiB")]
    [InlineData("BOUNDS__MEMPOOL_BYTES", "1 TiB", "; allowed: 64 KiB to 16 GiB")]
    [InlineData("BOUNDS__MEMPOOL_COMMANDS", "100.000", ", whose dot could be a thousands separator; allowed: 1 to 10000000")]
    [InlineData("BOUNDS__MEMPOOL_COMMANDS", "100,000", ", whose comma could be a decimal or a thousands separator; allowed: 1 to 10000000")]
    [InlineData("LOG_LEVEL", "trace", "; allowed: debug, info, warning, error, off")]
    [InlineData("GATEWAY__HOST", "http://localhost", ", which is a URL; allowed: a host name or an IP address")]
    [InlineData("GATEWAY__HOST", "0.0.0.0:6053", ", which has a port; allowed: a host name or an IP address")]
    [InlineData("OPS__HOST", "10.0.0.300", ", which is not a valid IPv4 address; allowed: a host name or an IP address")]
    [InlineData("OPS__HOST", "fe80::x", ", which is not a valid IPv6 address; allowed: a host name or an IP address")]
    [InlineData("OPS__SEEDS", "::1:4053", ", whose IPv6 address needs brackets: [ADDRESS]:PORT; allowed: host:port for each seed")]
    [InlineData("OPS__SEEDS", "http://seed-0:4053", ", which is a URL; allowed: host:port for each seed")]
    [InlineData("DATA_DIRECTORY", "~/data", ", whose ~ only a shell expands; allowed: a literal path")]
    [InlineData("DATA_DIRECTORY", "~user/data", ", whose ~ only a shell expands; allowed: a literal path")]
    [InlineData("DATA_DIRECTORY", "y;comment", ", whose semicolon would be part of the name; allowed: a literal path")]
    [InlineData("DATA_DIRECTORY", "y;see/docs", ", whose semicolon would be part of the name; allowed: a literal path")]
    [InlineData("DATA_DIRECTORY", "$HOME/data", ", whose variable only a shell expands; allowed: a literal path")]
    [InlineData("COMMANDS__TOKEN_FILE", "${HOME}/token", ", whose variable only a shell expands; allowed: a literal path")]
    [InlineData("KEY_FILE", "\"/etc/replica.key\"", ", whose quotes would be part of the name; allowed: a literal path")]
    [InlineData("DATA_DIRECTORY", "\u201c./data\u201d", ", whose quotes would be part of the name; allowed: a literal path")]
    [InlineData("DATA_DIRECTORY", "r0 ; the disk", ", whose semicolon would be part of the name; allowed: a literal path")]
    [InlineData("DATA_DIRECTORY", "/srv/r0;", ", whose semicolon would be part of the name; allowed: a literal path")]
    [InlineData("KEY_FILE", "C:\node", ", which has the control character \\n (\\\\ in quotes is a backslash); allowed: a literal path")]
    [InlineData("DATA_DIRECTORY", "/srv/caf\uFFFD", ", which is not UTF-8; allowed: a literal path")]
    public void An_unclear_value_is_rejected_with_the_reason(string variable, string text, string reason)
    {
        var refused = Assert.Throws<SettingsException>(() => Read(variable, text));
        Assert.Equal($"{NodeConfiguration.KeyOf($"HOTSTUFF__{variable}")} is '{text}'{reason}", refused.Message);
    }

    [Fact]
    public void A_folder_that_exists_may_have_a_semicolon()
    {
        var folder = Directory.CreateTempSubdirectory("hotstuff;");
        var data = Path.Combine(folder.FullName, "data");

        Assert.Equal(data, Read("DATA_DIRECTORY", data).DataDirectory);
        folder.Delete();
    }

    [Theory]
    [InlineData("/srv/r0  # the disk")]
    [InlineData("/srv/r0 #disk")]
    public void A_comment_behind_a_variable_is_no_part_of_a_path(string text) => Assert.Equal(
        $"HOTSTUFF__DATA_DIRECTORY is '{text}', whose comment would become part of the value; allowed: the value without a comment",
        Assert.Throws<SettingsException>(() => Read("DATA_DIRECTORY", text)).Message);

    [Theory]
    [InlineData("seed-0:4053,seed-1:4053")]
    [InlineData("seed-0:4053 ; seed-1:4053")]
    [InlineData("seed-0:4053 seed-1:4053")]
    [InlineData("[\"seed-0:4053\", \"seed-1:4053\"]")]
    [InlineData("akka.tcp://ops@seed-0:4053,akka.tcp://ops@seed-1:4053")]
    public void Seeds_are_parsed_with_any_separator(string text) =>
        Assert.Equal(["seed-0:4053", "seed-1:4053"], Read("OPS__SEEDS", text).Ops.Seeds);

    [Fact]
    public void An_IPv6_address_has_brackets_before_a_port_and_none_elsewhere()
    {
        Assert.Equal("::1", Read("GATEWAY__HOST", "[::1]").Gateway.Host);
        Assert.Equal("::", Read("GATEWAY__HOST", "::").Gateway.Host);
        Assert.Equal(["[::1]:4053"], Read("OPS__SEEDS", "[0:0:0:0:0:0:0:1]:4053").Ops.Seeds);
    }

    [Fact]
    public void An_existing_directory_may_have_special_characters_in_its_name()
    {
        var directory = Directory.CreateTempSubdirectory("hotstuff-names-");
        try
        {
            var path = directory.CreateSubdirectory("$odd").FullName;
            Assert.Equal(path, Read("DATA_DIRECTORY", path).DataDirectory);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData("HOTSTUFF_DATA_DIRECTORY")]
    [InlineData("hotstuff__data_directory")]
    [InlineData("Hotstuff__Data_Directory")]
    [InlineData("HOTSTUFF__DATADIRECTORY")]
    [InlineData("HOTSTUFF__DATA__DIRECTORY")]
    public void A_variable_that_can_only_mean_one_key_sets_it(string name)
    {
        Assert.Equal("/mine", NodeSettings.From(NodeConfiguration.Load(null, new Hashtable { [name] = "/mine" })).DataDirectory);
        var both = new Hashtable { [name] = "/mine", ["HOTSTUFF__DATA_DIRECTORY"] = "/exact" };
        Assert.Equal("/exact", NodeSettings.From(NodeConfiguration.Load(null, both)).DataDirectory);
    }

    [Fact]
    public void Any_dictionary_can_stand_for_the_environment()
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal) { ["HOTSTUFF__DATA_DIRECTORY"] = "/mine", ["PATH"] = "/bin" };
        Assert.Equal("/mine", NodeSettings.From(NodeConfiguration.Load(null, environment)).DataDirectory);
    }

    [Fact]
    public void Unrelated_environment_variables_are_ignored()
    {
        // Kubernetes sets the first two for a service that is called hotstuff-gateway.
        var settings = NodeSettings.From(NodeConfiguration.Load(null, new Hashtable
        {
            ["HOTSTUFF_GATEWAY_PORT"] = "tcp://10.0.0.1:6053",
            ["HOTSTUFF_GATEWAY_SERVICE_HOST"] = "10.0.0.1",
            ["HOTSTUFF_HOME"] = "/opt/hotstuff",
        }));
        Assert.Equal((0, null), (settings.Gateway.Port, settings.Gateway.Host));
    }

    [Fact]
    public void An_unknown_HOTSTUFF_variable_is_reported_with_the_most_similar_key()
    {
        var refused = Assert.Throws<SettingsException>(() => Read("DATA_DIR", "/data"));
        Assert.Equal("HOTSTUFF__DATA_DIR: there is no key hotstuff.data-dir; did you mean hotstuff.data-directory?", refused.Message);
    }

    private static NodeSettings Read(string variable, string text) =>
        NodeSettings.From(NodeConfiguration.Load(null, new Hashtable { [$"HOTSTUFF__{variable}"] = text }));
}
