using System.Net;
using System.Net.Sockets;
using HotStuff.Cluster;
using HotStuff.Hosting.Tests.Support;
using HotStuff.Storage;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting.Tests;

/// <summary>The sources of settings, their precedence, and how problems are reported.</summary>
[Collection(nameof(Alone))]
public sealed class SettingsTests : IDisposable
{
    private readonly TestChain _chain = new();

    public void Dispose() => _chain.Dispose();

    [Theory]
    [InlineData("HotStuff:ViewTimeout:Base")]
    [InlineData("HotStuff:view-timeout:base")]
    [InlineData("HOTSTUFF:VIEW_TIMEOUT:BASE")]
    public void The_hosts_configuration_sets_every_key_in_any_spelling(string key) =>
        Assert.Equal(TimeSpan.FromSeconds(3), Read(new() { [key] = "3 s" }).Pacemaker.BaseTimeout);

    [Fact]
    public void The_empty_sections_that_a_web_test_passes_above_a_setting_are_ignored()
    {
        var settings = Read(new() { ["HotStuff:Ops"] = "", ["HotStuff:Ops:Seeds"] = "", ["HotStuff:Ops:Seeds:0"] = "a:1" });

        Assert.Equal(["a:1"], settings.Ops.Seeds);
    }

    [Fact]
    public void Configuration_arrays_are_read_as_lists()
    {
        var settings = Read(new() { ["HotStuff:Ops:Seeds:0"] = "10.0.0.1:4053", ["HotStuff:Ops:Seeds:1"] = "10.0.0.2:4053" });

        Assert.Equal(["10.0.0.1:4053", "10.0.0.2:4053"], settings.Ops.Seeds);
    }

    [Fact]
    public void Between_a_list_and_its_elements_the_source_with_higher_precedence_wins()
    {
        KeyValuePair<string, string?>[] elements = [new("HotStuff:Ops:Seeds:0", "a:1"), new("HotStuff:Ops:Seeds:1", "b:2")];

        Assert.Equal(["c:3"], SeedsOf(elements, [new("HOTSTUFF:OPS:SEEDS", "c:3")]));
        Assert.Equal(["c:3"], SeedsOf([new("HotStuff:Ops:Seeds", "a:1,b:2")], [new("HOTSTUFF:OPS:SEEDS:0", "c:3")]));
        Assert.Equal(["c:3", "b:2"], SeedsOf(elements, [new("HOTSTUFF:OPS:SEEDS:0", "c:3")]));
    }

    [Fact]
    public void Code_overrides_the_host_configuration_which_overrides_a_HOCON_file()
    {
        File.WriteAllText(_chain.File("replica.conf"), "hotstuff { durability = os, log-level = error, batch.max-commands = 11 }");

        var settings = Read(new() { ["HotStuff:Durability"] = "fsync", ["HotStuff:LogLevel"] = "Warning" }, code =>
        {
            code.ConfigFile = "replica.conf";
            code.DataDirectory = "elsewhere";
            code.Settings["durability"] = "memory";
        });

        Assert.Equal((Durability.Memory, "warning", 11), (settings.Durability, settings.LogLevel, settings.Block.MaxCommands));
        Assert.Equal(_chain.File("elsewhere"), settings.DataDirectory);
    }

    [Theory]
    [InlineData("HotStuff:ConfigFile")]
    [InlineData("HOTSTUFF:CONFIG_FILE")]
    public void The_hosts_configuration_can_name_the_HOCON_file_unless_code_does(string key)
    {
        File.WriteAllText(_chain.File("replica.conf"), "hotstuff.batch.max-commands = 11");
        File.WriteAllText(_chain.File("other.conf"), "hotstuff.batch.max-commands = 12");

        Assert.Equal(11, Read(new() { [key] = "replica.conf" }).Block.MaxCommands);
        Assert.Equal(12, Read(new() { [key] = "replica.conf" }, code => code.ConfigFile = "other.conf").Block.MaxCommands);
    }

    [Fact]
    public void Between_two_spellings_of_a_key_the_source_with_higher_precedence_wins()
    {
        using var host = Host(configuration => configuration
            .AddInMemoryCollection([new("HotStuff:DataDirectory", "/first")])
            .AddInMemoryCollection([new("HotStuff:DATA_DIRECTORY", "/second")]));

        Assert.Equal("/second", host.Services.GetRequiredService<ReplicaConfiguration>().Read().DataDirectory);
    }

    [Fact]
    public void Another_section_can_have_the_settings()
    {
        var settings = Read(new() { ["Replicas:1:DataDirectory"] = "/b" }, code => code.ConfigurationSection = "Replicas:1");

        Assert.Equal("/b", settings.DataDirectory);
    }

    [Theory]
    [InlineData("HotStuff:ViewTimeout:Base", "soon", "HotStuff:ViewTimeout:Base is 'soon'")]
    [InlineData("HotStuff:Durabilty", "os", "HotStuff:Durabilty: there is no key hotstuff.durabilty")]
    [InlineData("HotStuff:Base", "1 s", "did you mean hotstuff.view-timeout.base?")]
    [InlineData("HotStuff:Gatway:Port", "1", "did you mean hotstuff.gateway.port?")]
    public void A_problem_is_reported_with_the_key_as_it_was_written(string key, string value, string message) =>
        Assert.Contains(message, Assert.Throws<SettingsException>(() => Read(new() { [key] = value })).Message, StringComparison.Ordinal);

    [Fact]
    public void A_problem_with_a_value_in_code_names_the_property_or_the_key()
    {
        var key = Assert.Throws<SettingsException>(() => Read([], code => code.Settings["http.port"] = "many"));
        var property = Assert.Throws<SettingsException>(() => Read([], code => code.GenesisFile = ""));

        Assert.StartsWith("http.port is 'many'; allowed: 0 to 65535", key.Message, StringComparison.Ordinal);
        Assert.StartsWith("HotStuffReplicaOptions.GenesisFile is empty", property.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_variable_of_the_environment_sets_a_key_and_is_named_in_a_problem()
    {
        const string Variable = "HOTSTUFF__BATCH__MAX_COMMANDS";
        try
        {
            Environment.SetEnvironmentVariable(Variable, "12");
            Assert.Equal(12, Read([]).Block.MaxCommands);
            Environment.SetEnvironmentVariable(Variable, "few");
            using var host = Host(configuration => configuration.AddEnvironmentVariables());

            var problem = Assert.Throws<SettingsException>(() => host.Services.GetRequiredService<ReplicaConfiguration>().Read());

            Assert.StartsWith($"{Variable} is 'few'", problem.Message, StringComparison.Ordinal);
        }
        finally
        {
            Environment.SetEnvironmentVariable(Variable, null);
        }
    }

    [Fact]
    public async Task A_port_in_use_stops_the_host_at_its_start_and_is_named_as_it_was_written()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var settings = _chain.Settings();
        settings["HotStuff:Gateway:Port"] = $"{((IPEndPoint)other.LocalEndpoint).Port}";
        using var host = _chain.Host(settings);

        var problem = await Assert.ThrowsAnyAsync<HotStuffException>(() => host.StartAsync());

        Assert.StartsWith("HotStuff:Gateway:Port: 127.0.0.1:", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_data_directory_that_cannot_be_used_stops_the_host_at_its_start()
    {
        var settings = _chain.Settings();
        settings["HotStuff:DataDirectory"] = _chain.File("genesis.json");
        using var host = _chain.Host(settings);

        var problem = await Assert.ThrowsAsync<SettingsException>(() => host.StartAsync());

        Assert.StartsWith("HotStuff:DataDirectory: ", problem.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("HotStuffClient:ConnectTimeout", "soon", "HotStuffClient:ConnectTimeout is 'soon'; allowed: a duration with a unit, such as 10 s")]
    [InlineData("HotStuffClient:Patience", "2", "HotStuffClient:Patience is '2'; allowed: a duration with a unit, such as 10 s")]
    [InlineData("HotStuffClient:Patience", "1.5", "HotStuffClient:Patience is '1.5'; allowed: a duration with a unit, such as 10 s")]
    [InlineData("HotStuffClient:Patience", "1:30", "HotStuffClient:Patience is '1:30'; allowed: a duration with a unit, such as 10 s")]
    [InlineData("HotStuffClient:Gateways:0", "Sticky", "HotStuffClient:Gateways is a list or an object; allowed: one value")]
    [InlineData("HotStuffClient:ConnectTimeout", "-1 s", "HotStuffClient:ConnectTimeout is -00:00:01; it must be positive")]
    [InlineData(
        "HotStuffClient:ConectTimeout", "1 s", "HotStuffClient:ConectTimeout: there is no such setting; did you mean ConnectTimeout?")]
    [InlineData("HotStuffClient:MaxOutstanding", "few", "HotStuffClient:MaxOutstanding is 'few'; allowed: a whole number")]
    [InlineData("HotStuffClient:Gateways", "all", "HotStuffClient:Gateways is 'all'; allowed: RoundRobin, Sticky")]
    public async Task A_wrong_setting_of_the_client_stops_the_host_at_its_start(string key, string value, string message)
    {
        var settings = _chain.Settings();
        settings[key] = value;
        using var host = _chain.Host(settings);

        var problem = await Assert.ThrowsAsync<SettingsException>(() => host.StartAsync());

        Assert.Equal(message, problem.Message);
    }

    [Theory]
    [InlineData("24:00:00", 86_400)]
    [InlineData("36:0:30.5", 129_630.5)]
    [InlineData("1.12:00:00", 129_600)]
    [InlineData("1.5 s", 1.5)]
    public void A_duration_of_the_client_has_a_unit_or_the_full_form_of_a_TimeSpan(string value, double seconds)
    {
        using var host = _chain.Host(_chain.Settings().Append(new("HotStuffClient:OverallTimeout", value)));

        Assert.Equal(TimeSpan.FromSeconds(seconds), host.Services.GetRequiredService<ClientConfiguration>().Read().OverallTimeout);
    }

    [Fact]
    public void The_section_that_an_earlier_provision_wrote_for_hung_reads_is_no_error()
    {
        using var host = _chain.Host(_chain.Settings().Append(new("HotStuffHost:ExitAfterHungRead", "20 s")));

        Assert.Equal(TimeSpan.FromSeconds(20), host.Services.GetRequiredService<ReplicaConfiguration>().Read().HungReadTimeout);
    }

    [Fact]
    public void Client_settings_accept_common_spellings()
    {
        using var host = _chain.Host(_chain.Settings().Concat(
        [
            new("HOTSTUFFCLIENT:OVERALL_TIMEOUT", "1m30s"), new("HotStuffClient:ConnectTimeout", "00:00:05"),
            new("HotStuffClient:gateways", "sticky"), new("HotStuffClient:EpochFile", null),
        ]));

        var options = host.Services.GetRequiredService<ClientConfiguration>().Read();

        Assert.Equal((90, 5), (options.OverallTimeout.TotalSeconds, options.ConnectTimeout.TotalSeconds));
        Assert.Equal((Client.GatewayChoice.Sticky, null), (options.Gateways, options.EpochFile));
    }

    [Theory]
    [InlineData("HotStuff:KeyFile", "other.key")]
    [InlineData("HotStuff:Durability", "none")]
    [InlineData("HotStuffClient:GenesisFile", "other.json")]
    public async Task A_host_that_cannot_start_says_why_in_one_line_and_no_other(string key, string value)
    {
        var settings = _chain.Settings();
        settings[key] = value;
        using var host = _chain.Host(settings);

        var problem = await Assert.ThrowsAnyAsync<HotStuffException>(() => host.StartAsync());

        var said = Assert.Single(host.Services.GetRequiredService<LogLines>().All, line => line.Level > LogLevel.Information);
        Assert.Equal((LogLevel.Critical, $"cannot start: {problem.Message}", null), (said.Level, said.Text, said.Exception));
    }

    private static IReadOnlyList<string> SeedsOf(KeyValuePair<string, string?>[] first, KeyValuePair<string, string?>[] second)
    {
        using var host = Host(configuration => configuration.AddInMemoryCollection(first).AddInMemoryCollection(second));
        return host.Services.GetRequiredService<ReplicaConfiguration>().Read().Ops.Seeds;
    }

    private static IHost Host(Action<IConfigurationBuilder> configure, Action<HotStuffReplicaOptions>? code = null)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        configure(builder.Configuration);
        builder.Services.AddHotStuffReplica<Counter>(code);
        return builder.Build();
    }

    private NodeSettings Read(Dictionary<string, string?> configuration, Action<HotStuffReplicaOptions>? code = null)
    {
        using var host = _chain.Host(configuration, configure: code);
        return host.Services.GetRequiredService<ReplicaConfiguration>().Read();
    }
}
