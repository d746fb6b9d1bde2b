using System.Diagnostics;

namespace HotStuff.Host.Tests.Running;

/// <summary>How the process of a single node exits.</summary>
[Trait("Run", "long")]
public sealed class LoneNodeTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private readonly int _basePort = FreePorts.BasePort(1);

    public async Task InitializeAsync() =>
        (await Tool.RunAsync("keygen", "--replicas", "1", "--base-port", $"{_basePort}", "--out", _directory.Path)).Succeeded();

    public Task DisposeAsync()
    {
        _directory.Dispose();
        return Task.CompletedTask;
    }

    [PlatformTheory(Needs.Unix)]
    [InlineData("TERM")]
    [InlineData("INT")]
    public async Task A_node_stops_cleanly_on_a_signal(string signal)
    {
        using var node = HotStuffProcess.Start(Arguments);
        await Processes.LineWithAsync(node.StandardOutput, "ready");

        await Processes.SignalAsync(node.Id, signal);

        await Processes.LineWithAsync(node.StandardOutput, $"stopping on SIG{signal}");
        Assert.Contains("stopped", await node.StandardOutput.ReadToEndAsync().WaitAsync(RunningCluster.Bound), StringComparison.Ordinal);
        await node.WaitForExitAsync().WaitAsync(RunningCluster.Bound);
        Assert.Equal(0, node.ExitCode);
    }

    [PidNamespaceFact]
    public async Task A_node_can_be_killed_when_it_is_pid_1_as_in_a_container()
    {
        using var node = PidNamespaceFactAttribute.Start([Path.Combine(HotStuffProcess.Folder, "hotstuff"), .. Arguments])!;
        Assert.Contains("pid 1,", await Processes.LineWithAsync(node.StandardOutput, "ready"), StringComparison.Ordinal);

        (await Tool.RunAsync("pbm", $"127.0.0.1:{_basePort + 400}", "hotstuff", "kill")).Succeeded();

        var output = await node.StandardOutput.ReadToEndAsync().WaitAsync(RunningCluster.Bound);
        await node.WaitForExitAsync().WaitAsync(RunningCluster.Bound);
        Assert.Equal(137, node.ExitCode);
        Assert.DoesNotContain("stopping", output, StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Linux)]
    public async Task The_key_of_a_node_can_come_through_a_pipe_and_still_sign_in_the_next_epoch()
    {
        var keyFile = _directory.File("replica-0.key");
        var key = await File.ReadAllTextAsync(keyFile);
        var (genesis, next) = (_directory.File("genesis.json"), _directory.File("epoch-1.json"));
        using var node = HotStuffProcess.Start([.. Arguments.Select(word => word == keyFile ? "/dev/stdin" : word)]);
        await WriteAsync(node, key);
        await Processes.LineWithAsync(node.StandardOutput, "ready");

        (await Tool.RunAsync("epoch", "draft", "--batch", "1000", "--out", next, "--genesis", genesis)).Succeeded();
        using var approval = HotStuffProcess.Start("epoch", "approve", "--yes", next, "--key", "/dev/stdin");
        await WriteAsync(approval, key);
        Assert.Contains("approved by r0", await approval.StandardOutput.ReadToEndAsync(), StringComparison.Ordinal);
        (await Tool.RunAsync("epoch", "submit", next, "--genesis", genesis)).Succeeded();
        (await Tool.RunAsync("kv", "put", "a", "1", "--genesis", genesis)).Succeeded();

        Assert.Equal(
            "hotstuff: /dev/stdin: the pipe is empty; a pipe can be read only once",
            (await HotStuffProcess.RunAsync("epoch", "approve", "--yes", next, "--key", "/dev/stdin")).FailedWith(2));

        static async Task WriteAsync(TestProcess process, string text)
        {
            await process.StandardInput.WriteAsync(text);
            process.StandardInput.Close();
        }
    }

    private string[] Arguments =>
    [
        "node", "--genesis", _directory.File("genesis.json"), "--key", _directory.File("replica-0.key"), "--data", _directory.File("data"),
    ];
}

/// <summary>A test that needs a process namespace, and is skipped where this user cannot make one.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class PidNamespaceFactAttribute : FactAttribute
{
    public PidNamespaceFactAttribute()
    {
        using var probe = OperatingSystem.IsLinux() ? Start(["/bin/true"]) : null;
        probe?.WaitForExit();
        if (probe?.ExitCode != 0)
            Skip = "needs a process namespace of its own (unshare --pid)";
    }

    /// <summary>Starts a program as the first process of a namespace; null if unshare is not installed.</summary>
    public static TestProcess? Start(string[] command) => !File.Exists("/usr/bin/unshare") ? null : TestProcess.Start(
        new ProcessStartInfo("/usr/bin/unshare", ["--pid", "--fork", "--kill-child", "--mount-proc", .. command])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        });
}
