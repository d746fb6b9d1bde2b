using HotStuff.Host.Tests.Running;

namespace HotStuff.Host.Tests.Terminals;

/// <summary>A cluster that was started from a terminal.</summary>
[Trait("Run", "long")]
public sealed class DetachedClusterTests : IAsyncLifetime
{
    private readonly PlainClusterUnderTest _cluster = new();

    public Task InitializeAsync() => _cluster.PrepareAsync();

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [TerminalFact]
    public async Task A_cluster_outlives_the_terminal_that_started_it_and_a_Ctrl_C_there()
    {
        var line = $"hotstuff up --dir '{_cluster.Path}' --base-port {_cluster.BasePort} && echo it is up && cat";
        using (var terminal = TerminalProcess.Start(80, 24, line))
        {
            await Processes.LineWithAsync(terminal.StandardOutput, "it is up");
            // Ctrl-C interrupts the terminal's foreground program, and then the terminal closes.
            await terminal.StandardInput.WriteAsync('\x03');
            terminal.StandardInput.Close();
            await terminal.WaitForExitAsync().WaitAsync(RunningCluster.Bound);
        }

        (await _cluster.RunAsync("status")).Succeeded();
        (await _cluster.RunAsync("kv", "put", "still", "there")).Succeeded();
    }
}
