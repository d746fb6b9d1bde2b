using System.Collections;

namespace HotStuff.Host.Tests;

/// <summary>What <c>bench</c> reports as different from a default deployment.</summary>
public sealed class ChangedSettingTests
{
    [Fact]
    public void A_plain_bench_has_a_default_chain_and_reports_how_its_nodes_differ() => Assert.Equal(
        ["encryption", "hotstuff.commands.enabled", "hotstuff.http.enabled", "hotstuff.ops.enabled", "hotstuff.recovery-timeout"],
        Changes("").Select(setting => setting.Name).Order(StringComparer.Ordinal));

    [Theory]
    [InlineData("--bandwidth 625000", "hotstuff.consensus.test-bandwidth", "625000", "0")]
    [InlineData("--spread-above 80000", "hotstuff.spread-above", "80000", "1 MiB")]
    [InlineData("--tls", "hotstuff.tls", "required", "auto")]
    [InlineData("--block-bytes 1MiB", "genesis.limits.maxBlockBytes", "1048576", "524288")]
    [InlineData("--outstanding 80000", "genesis.limits.clientWindow", "20000", "16384")]
    [InlineData("--protocol chained", "genesis.protocol", "chained", "hotstuff2")]
    public void An_option_is_reported_as_the_one_setting_that_it_changes(string options, string name, string value, string usual) =>
        Assert.Equal([new ChangedSetting(name, value, usual)], Changes(options).Except(Changes("")));

    [Fact]
    public void A_setting_from_the_environment_is_reported_unless_it_restores_the_default()
    {
        var changes = Changes("", new Hashtable { ["HOTSTUFF__LOG_LEVEL"] = "debug", ["HOTSTUFF__OPS__ENABLED"] = "true" });

        Assert.Contains(new ChangedSetting("hotstuff.log-level", "debug", "info"), changes);
        Assert.DoesNotContain(changes, setting => setting.Name == "hotstuff.ops.enabled");
    }

    [Fact]
    public void A_secret_in_a_setting_is_not_reported() => Assert.Contains(
        new ChangedSetting("hotstuff.traces.endpoint", "http://localhost/(hidden)", "none"),
        Changes("", new Hashtable { ["HOTSTUFF__TRACES__ENDPOINT"] = "http://localhost/?key=secret" }));

    [Fact]
    public void Several_runs_get_one_line_for_each_setting() => Assert.Equal(
        ["a = 1 or 2 (default: 0)", "b = on in 1 of 2 runs (default: off)"],
        ChangedSetting.Describe([[new("a", "1", "0")], [new("a", "2", "0"), new("b", "on", "off")]]));

    private static ChangedSetting[] Changes(string options, Hashtable? environment = null)
    {
        using var temporary = new TemporaryDirectory();
        var (bench, directory) = (new BenchCommand(), new ClusterDirectory(temporary.Path));
        var genesis = bench.Read(bench.Parse(options)).Cluster.CreateFiles(directory);
        return [.. ChangedSetting.OfChain(genesis), .. ChangedSetting.OfLocalNodes(directory.ConfigFile, environment ?? [])];
    }
}
