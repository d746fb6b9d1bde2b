using System.Runtime.Versioning;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.Typed;
using Mistakes;

namespace HotStuff.Host.Tests;

/// <summary>"A request hangs or crashes" of docs/operate/faulty-rules.md, with the processes of <c>hotstuff up</c>.</summary>
[Trait("Run", "long")]
[UnsupportedOSPlatform("windows")]
public sealed class HungServiceTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();

    private string Local => _directory.File("local");

    private string GenesisFile => $"{Local}/genesis.json";

    private string Log => File.ReadAllText($"{Local}/alpha/program.log");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await DownAsync();
        _directory.Dispose();
    }

    [PlatformFact(Needs.Unix)]
    public async Task An_endless_command_is_named_and_the_chain_continues_with_a_corrected_program()
    {
        const string Named = @"the command RoundUp of beta at block \d+";
        var (old, corrected) = (Program("old", "--shutdownTimeoutSeconds=1"), Program("new", "--Rules=corrected"));
        await UpAsync(old, "--owners", "alpha,beta,gamma,delta", "--base-port", $"{FreePorts.BasePort(4)}");
        await using var connection = await ConnectAsync("beta");
        var till = new TypedClient(connection) { Patience = 3 * Eventually.Deadline };
        await till.SendAsync(new RoundUp(9, 5));

        var endless = till.SendAsync(new RoundUp(4711, 0));
        await Eventually.Holds(() => Directory.GetFiles(Local, "program.log", SearchOption.AllDirectories)
            .All(log => File.ReadAllText(log).Contains("has been running", StringComparison.Ordinal)));
        var status = await HotStuffProcess.RunAsync("status", "--genesis", GenesisFile);
        Assert.Matches($"^Halted.*\n.*: {Named} has been running for \\d+ s; see", status.Output);
        Assert.Contains("A request hangs or crashes", status.Error, StringComparison.Ordinal);
        Assert.Matches(Named, (await HotStuffProcess.RunAsync("pbm", "--dir", $"{Local}/alpha/operator", "hotstuff", "status")).Succeeded());

        await DownAsync();
        Assert.Matches($"{Named}, .*4711.*the old program fails", (await RehearseAsync(old, corrected, "--request-timeout", "3s")).FailedWith(1));
        // A difference before the endless command needs no timeout.
        Assert.EndsWith(
            "the old result is 10, the new result is 9",
            (await RehearseAsync(old, Program("exact", "--Rules=exact"))).FailedWith(1),
            StringComparison.Ordinal);
        (await RehearseAsync(corrected, corrected)).Succeeded();
        await UpAsync(corrected);

        Assert.Matches($"the last process ended during {Named} .*4711", Log);
        Assert.Equal(RefusalKind.Refused, (await Assert.ThrowsAsync<RefusedException>(() => endless.Soon())).Kind);
        Assert.Equal(10, await till.SendAsync(new RoundUp(9, 5)));
    }

    [PlatformFact(Needs.Unix)]
    public async Task A_node_recovers_by_itself_from_reads_that_hang_or_crash_it_while_their_client_retries()
    {
        var program = Program("till", "--HotStuff:HungReadTimeout=3s");
        await UpAsync(program, "--owners", "alpha", "--base-port", $"{FreePorts.BasePort(1)}");
        await using var connection = await ConnectAsync("alpha");
        var till = new TypedClient(connection) { Patience = Eventually.Deadline };

        var crashed = await Assert.ThrowsAsync<RefusedException>(() => till.ReadWithNumberAsync(new PreviewInterest(-1)));
        var hung = await Assert.ThrowsAsync<RefusedException>(() => till.ReadAsync(new PreviewRounding(9, 0)));

        Assert.All([crashed, hung], failure => Assert.Contains("has hung or crashed the replicas", failure.Message, StringComparison.Ordinal));
        Assert.Equal(hung.Message, (await Assert.ThrowsAsync<RefusedException>(() => till.QueryAsync(new PreviewRounding(9, 0)))).Message);
        Assert.Equal(10, await till.ReadAsync(new PreviewRounding(9, 5)));
        Assert.Single(Log.Split('\n'), line => line.Contains("exiting, because the query PreviewRounding of alpha", StringComparison.Ordinal));

        await DownAsync();
        Assert.Matches("the query PreviewInterest of alpha .*--skip-reads.*Stack overflow", (await RehearseAsync(program, program)).Error);
        (await RehearseAsync(program, program, "--skip-reads")).Succeeded();
    }

    private string Program(string name, string argument)
    {
        var script = _directory.File(name);
        File.WriteAllText(script, $"#!/bin/sh\nulimit -c 0\nexec dotnet '{Checkout.OutputOf("tests/Mistakes")}/Mistakes.dll' {argument}\n");
        File.SetUnixFileMode(script, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return script;
    }

    private async Task UpAsync(string program, params string[] options) =>
        (await HotStuffProcess.RunAsync(TimeSpan.FromMinutes(4), ["up", "--dir", Local, "--program", program, .. options])).Succeeded();

    private Task<ProcessResult> DownAsync() => HotStuffProcess.RunAsync("down", "--dir", Local);

    private Task<ProcessResult> RehearseAsync(params string[] arguments) =>
        HotStuffProcess.RunAsync(["rehearse", .. arguments, "--data", $"{Local}/alpha/node/data", "--genesis", GenesisFile]);

    private async Task<HotStuffClient> ConnectAsync(string member) => await HotStuffClient.ConnectAsync(new ClientOptions
    {
        Genesis = Genesis.Load(GenesisFile),
        Tls = TlsMode.Required,
        Credentials = ClientCredentials.Load($"{Local}/{member}/node/client.key", $"{Local}/{member}/node/client.grant"),
    });
}
