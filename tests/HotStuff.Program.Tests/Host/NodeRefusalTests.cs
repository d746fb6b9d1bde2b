using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Text.Json;
using HotStuff.Host.Tests.Running;

namespace HotStuff.Host.Tests;

/// <summary>A node that cannot start says why in one line.</summary>
public sealed class NodeRefusalTests : IAsyncLifetime, IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public async Task InitializeAsync() => (await Tool.RunAsync("keygen", "--out", _directory.Path)).Succeeded();

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _directory.Dispose();

    [Fact]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public async Task An_unknown_key_in_the_configuration_is_reported()
    {
        await File.WriteAllTextAsync(_directory.File("node.conf"), "hotstuff { durabilty = os }");

        Assert.Contains("hotstuff.durabilty", await RefusalAsync("--config", _directory.File("node.conf")), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_value_that_is_not_allowed_is_reported()
    {
        await File.WriteAllTextAsync(_directory.File("node.conf"), "hotstuff { durability = paper }");

        Assert.Contains("hotstuff.durability is 'paper'", await RefusalAsync("--config", _directory.File("node.conf")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{ \"version\": 1")]
    [InlineData("{ \"version\": 99 }")]
    [InlineData("hello")]
    [InlineData("")]
    [Trait("Run", "long")]
    public async Task A_genesis_file_that_is_malformed_or_of_another_version_is_refused(string content)
    {
        await File.WriteAllTextAsync(_directory.File("genesis.json"), content);

        Assert.Contains("genesis.json", await RefusalAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "is not JSON")]
    [InlineData("{ \"version\": 9 }", "version is 9; allowed: 1")]
    [Trait("Run", "long")]
    public async Task A_key_file_that_is_malformed_or_of_another_version_is_refused(string content, string problem)
    {
        // The file stays readable by its owner only.
        await File.WriteAllTextAsync(_directory.File("replica-0.key"), content);

        var line = await RefusalAsync();

        Assert.Contains("replica-0.key", line, StringComparison.Ordinal);
        Assert.Contains(problem, line, StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Unix)]
    [UnsupportedOSPlatform("windows")]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public async Task A_key_file_that_others_may_read_is_refused()
    {
        File.SetUnixFileMode(_directory.File("replica-0.key"), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead);

        Assert.Contains("the file mode is 0640; allowed: 0600", await RefusalAsync(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_key_file_that_claims_to_be_another_replicas_is_refused()
    {
        var key = await File.ReadAllTextAsync(_directory.File("replica-0.key"));
        await File.WriteAllTextAsync(_directory.File("replica-0.key"), key.Replace("\"replica\": 0", "\"replica\": 1", StringComparison.Ordinal));

        Assert.Contains("the keys are not those of r1 in the genesis file", await RefusalAsync(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_replica_that_joined_later_and_has_no_data_is_told_to_name_its_epoch()
    {
        var key = await File.ReadAllTextAsync(_directory.File("replica-0.key"));
        await File.WriteAllTextAsync(_directory.File("replica-0.key"), key.Replace("\"replica\": 0", "\"replica\": 4",
            StringComparison.Ordinal));

        Assert.Contains("'hotstuff epoch status --out' as --epoch", await RefusalAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("httpPort", "hotstuff.http.port")]
    [InlineData("commandPort", "hotstuff.commands.port")]
    [InlineData("opsPort", "hotstuff.ops.port")]
    [Trait("Run", "long")]
    public async Task A_busy_port_for_operators_is_found_before_the_consensus_port_is_opened(string port, string key)
    {
        (await Tool.RunAsync("keygen", "--out", _directory.Path, "--force", "--base-port",
            $"{FreePorts.BasePort()}")).Succeeded();
        using var genesis = JsonDocument.Parse(await File.ReadAllTextAsync(_directory.File("genesis.json")));
        var validator = genesis.RootElement.GetProperty("validators")[0];
        using var busy = new TcpListener(IPAddress.Loopback, validator.GetProperty(port).GetInt32());
        using var consensus = new TcpListener(IPAddress.Loopback, validator.GetProperty("consensusPort").GetInt32());
        busy.Start();
        consensus.Start();

        Assert.StartsWith($"hotstuff: {key}: ", await RefusalAsync(), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_data_directory_that_cannot_be_used_is_reported_with_its_key()
    {
        var refusal = await RefusalAsync("--data", _directory.File("genesis.json"));

        Assert.StartsWith("hotstuff: hotstuff.data-directory: ", refusal, StringComparison.Ordinal);
        Assert.Contains(_directory.File("genesis.json"), refusal, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_log_file_that_cannot_be_written_is_reported_with_its_key() => Assert.Equal(
        $"hotstuff: hotstuff.log-file.path is '{_directory.Path}', which cannot be written: it is a directory; allowed: a file",
        (await InProcess.RunAsync(Arguments("--log-file", _directory.Path))).FailedWith(2));

    [Theory]
    [InlineData("opsPort", "hotstuff.ops.port")]
    [InlineData("consensusPort", "hotstuff.consensus.port")]
    [InlineData("clientPort", "hotstuff.gateway.port")]
    [InlineData("commandPort", "hotstuff.commands.port")]
    [Trait("Run", "long")]
    public async Task A_port_in_use_is_reported_with_its_key(string port, string key)
    {
        (await Tool.RunAsync("keygen", "--out", _directory.Path, "--force", "--base-port",
            $"{FreePorts.BasePort()}")).Succeeded();
        using var genesis = JsonDocument.Parse(await File.ReadAllTextAsync(_directory.File("genesis.json")));
        var number = genesis.RootElement.GetProperty("validators")[0].GetProperty(port).GetInt32();
        using var occupied = new TcpListener(IPAddress.Loopback, number);
        occupied.Start();

        Assert.StartsWith($"hotstuff: {key}: 127.0.0.1:{number} cannot be listened on: ", await RefusalAsync(), StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Unix)]
    [Trait("Run", "long")]
    public async Task A_data_directory_of_another_chain_is_refused_and_nothing_in_it_is_lost()
    {
        (await Tool.RunAsync("keygen", "--out", _directory.Path, "--force", "--replicas", "1", "--base-port", $"{FreePorts.BasePort()}")).Succeeded();
        await RunsAsync();
        using var other = new TemporaryDirectory();
        (await Tool.RunAsync("keygen", "--out", other.Path, "--replicas", "1", "--base-port", $"{FreePorts.BasePort()}")).Succeeded();

        var refusal = await RefusalAsync("--key", other.File("replica-0.key"), "--genesis", other.File("genesis.json"));

        Assert.StartsWith("hotstuff: hotstuff.data-directory: ", refusal, StringComparison.Ordinal);
        Assert.Contains("belongs to chain", refusal, StringComparison.Ordinal);
        await RunsAsync();
    }

    [PlatformFact(Needs.Unix)]
    [Trait("Run", "long")]
    public async Task A_data_directory_of_another_replica_is_refused()
    {
        (await Tool.RunAsync("keygen", "--out", _directory.Path, "--force", "--base-port",
            $"{FreePorts.BasePort()}")).Succeeded();
        await RunsAsync();

        var refusal = await RefusalAsync("--key", _directory.File("replica-1.key"));

        Assert.StartsWith("hotstuff: hotstuff.data-directory: ", refusal, StringComparison.Ordinal);
        Assert.Contains("belongs to replica r0, not to r1: start with the key file of r0", refusal, StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Unix)]
    [Trait("Run", "long")]
    public async Task Peers_that_cannot_be_reached_are_a_line_each_and_no_stack_trace()
    {
        (await Tool.RunAsync(
            "keygen", "--out", _directory.Path, "--force", "--open", "--hosts", "127.0.0.1,no-such-host.invalid,127.0.0.1,127.0.0.1", "--base-port", $"{FreePorts.BasePort()}")).Succeeded();

        var lines = await RunsAsync();

        Assert.Equal(3, lines.Count(line => line.Contains(" not reachable: ", StringComparison.Ordinal)));
        // Every line has the log's format.
        Assert.All(lines, line => Assert.Matches("^[0-9]{4}-[0-9]{2}-[0-9]{2} [0-9:.]+Z (INF|WRN) r0 ", line));
        Assert.All(lines, line => Assert.DoesNotContain("Exception", line, StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public async Task A_key_file_of_another_chain_is_refused()
    {
        using var other = new TemporaryDirectory();
        (await Tool.RunAsync("keygen", "--out", other.Path)).Succeeded();

        Assert.Contains("chainId", await RefusalAsync("--key", other.File("replica-0.key")), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_key_file_that_is_missing_is_reported()
    {
        Assert.Contains("replica-9.key", await RefusalAsync("--key", _directory.File("replica-9.key")), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_port_in_use_is_named_before_anything_is_started()
    {
        var basePort = FreePorts.BasePort();
        using var occupied = new TcpListener(IPAddress.Loopback, basePort + 101);
        occupied.Start();

        var result = await Tool.RunAsync("bench", "--base-port", $"{basePort}", "--duration", "1s");

        Assert.Equal(
            $"hotstuff: port {basePort + 101} (consensus of r1) is in use; stop what uses it, or move all ports with --base-port", result.FailedWith(2));
    }

    private async Task<string> RefusalAsync(params string[] arguments)
    {
        return (await Tool.RunAsync(Arguments(arguments))).FailedWith(2);
    }

    /// <summary>Runs the node until it is ready and has tried its peers, then stops it and returns its log.</summary>
    private async Task<IReadOnlyList<string>> RunsAsync()
    {
        await File.WriteAllTextAsync(_directory.File("node.conf"), PlainClusterUnderTest.Settings);
        using var node = HotStuffProcess.Start(Arguments("--config", _directory.File("node.conf")));
        var lines = new List<string>();
        var peers = JsonElement.Parse(await File.ReadAllTextAsync(_directory.File("genesis.json"))).GetProperty("validators").GetArrayLength() - 1;
        while (!lines.Exists(line => line.Contains(" ready: ", StringComparison.Ordinal))
            || lines.Count(line => line.Contains(" not reachable: ", StringComparison.Ordinal)) < peers)
        {
            lines.Add(await node.StandardOutput.ReadLineAsync().WaitAsync(RunningCluster.Bound) ?? throw new InvalidOperationException("the node ended"));
        }

        await Processes.SignalAsync(node.Id, "TERM");
        lines.AddRange((await node.StandardOutput.ReadToEndAsync().WaitAsync(RunningCluster.Bound)).Split('\n', StringSplitOptions.RemoveEmptyEntries));
        await node.WaitForExitAsync().WaitAsync(RunningCluster.Bound);
        Assert.Equal(0, node.ExitCode);
        return lines;
    }

    /// <summary>The usual arguments of a node, except for those that are given.</summary>
    private string[] Arguments(params string[] given)
    {
        (string Option, string Value)[] usual =
            [("--genesis", _directory.File("genesis.json")), ("--data", _directory.File("data")), ("--key", _directory.File("replica-0.key"))];
        return ["node", .. usual.Where(pair => !given.Contains(pair.Option)).SelectMany(pair => (string[])[pair.Option, pair.Value]), .. given];
    }
}
