using System.Diagnostics;
using Xunit.Abstractions;

namespace HotStuff.Host.Tests.Compose;

/// <summary>Kills, freezes and restarts the nodes of the Compose file, with their default timeouts.</summary>
[Collection(nameof(Alone))]
[Trait("Run", "long")]
public sealed class HealingTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Seed1 = "seed-1", Seed2 = "seed-2", R0 = "replica-0", R1 = "replica-1", R2 = "replica-2", R3 = "replica-3";

    private static readonly string[] All = [Seed1, Seed2, R0, R1, R2, R3];

    private readonly ComposeProcesses _compose = new();

    public async Task InitializeAsync()
    {
        await _compose.UpAsync();
        await Eventually.Holds(() => AreUpAsync(All));
    }

    public Task DisposeAsync()
    {
        foreach (var (node, line) in _compose.Log)
            output.WriteLine($"{node} {line}");
        _compose.Dispose();
        return Task.CompletedTask;
    }

    [PlatformFact(Needs.Linux)]
    public async Task Beside_each_dead_node_in_turn_a_restarted_one_returns()
    {
        foreach (var (dead, restarted) in new[] { (Seed1, Seed2), (Seed2, Seed1), (R0, Seed1), (R1, Seed2), (R2, R3), (R3, R2) })
        {
            _compose.Nodes[dead].Kill();
            await AreUnreachableAsync(dead);
            await ReturnAsync([restarted], without: [dead], () => _compose.StartAsync(restarted));
            await ReturnAsync([dead], without: [], () => _compose.StartAsync(dead));
        }
    }

    [PlatformFact(Needs.Linux)]
    public async Task Beside_each_frozen_node_in_turn_a_restarted_one_returns_and_then_the_frozen_one_does()
    {
        foreach (var (frozen, restarted) in new[] { (Seed1, Seed2), (Seed2, R0), (R0, R1), (R1, Seed1), (R2, R3), (R3, R2) })
        {
            ProcessSignals.Freeze(_compose.Nodes[frozen].Id);
            await ReturnAsync([restarted], without: [frozen], () => _compose.StartAsync(restarted));
            await ReturnAsync([frozen], without: [], () => ThawAsync(frozen));
        }
    }

    [PlatformFact(Needs.Linux)]
    public async Task Two_nodes_return_that_were_frozen_or_restarted_together()
    {
        foreach (var pair in (string[][])[[Seed1, Seed2], [Seed1, R0], [R1, R2]])
        {
            foreach (var node in pair)
                ProcessSignals.Freeze(_compose.Nodes[node].Id);
            await AreUnreachableAsync(pair);
            await ReturnAsync(pair, without: [], () => ThawAsync(pair));
            await ReturnAsync(pair, without: [], () => _compose.StartAsync(pair));
        }
    }

    private Task ThawAsync(params string[] nodes)
    {
        foreach (var node in nodes)
            ProcessSignals.Thaw(_compose.Nodes[node].Id);
        return Task.CompletedTask;
    }

    /// <summary>Asserts that the nodes are up within 20 s of running again, and that the others have stayed in the cluster.</summary>
    private async Task ReturnAsync(string[] nodes, string[] without, Func<Task> run)
    {
        var logged = _compose.Log.Count;
        await run();
        var clock = Stopwatch.StartNew();
        await Eventually.Holds(() => AreUpAsync([.. All.Except(without)]));

        output.WriteLine($"{string.Join(" and ", nodes)} returned after {clock.Elapsed.TotalSeconds:0.0} s");
        Assert.InRange(clock.Elapsed.TotalSeconds, 0, 20);
        Assert.DoesNotContain(
            _compose.Log.Skip(logged), entry => !nodes.Contains(entry.Node) && entry.Line.Contains("rejoining", StringComparison.Ordinal));
    }

    private Task AreUnreachableAsync(params string[] nodes) => Eventually.Holds(async () =>
        await ShowAsync(All.Except(nodes).First()) is var shown && nodes.All(node => Lists(shown, node, "| up | unreachable")));

    private async Task<bool> AreUpAsync(string[] nodes)
    {
        foreach (var asked in nodes)
        {
            var shown = await ShowAsync(asked);
            if (!nodes.All(node => Lists(shown, node, "| up | reachable")))
                return false;
        }

        return true;
    }

    private bool Lists(string[] shown, string node, string status) => shown.Any(line =>
        line.Contains($"@{_compose.HostOf(node)}:", StringComparison.Ordinal) && line.Contains(status, StringComparison.Ordinal));

    private async Task<string[]> ShowAsync(string node)
    {
        // Faster polling would take the CPU from the nodes.
        await Task.Delay(100);
        return (await _compose.TryPbmAsync(node, "cluster show")).Output.Split('\n');
    }
}
