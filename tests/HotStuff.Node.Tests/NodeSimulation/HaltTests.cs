using Xunit.Abstractions;

namespace HotStuff.NodeSimulation.Tests;

/// <summary>A chain with the default timeouts that has lacked a quorum for a minute, while a command waits.</summary>
[Trait("Run", "long")]
public sealed class HaltTests(ITestOutputHelper output)
{
    [Fact]
    public void Halted_replicas_send_little_and_commit_as_soon_as_the_paused_ones_resume() => AssertQuietAndPrompt("paused", 4, 100, seeds: 1);

    // A connection may need a retransmission and a handshake. Only if messages vanish on live links does nothing announce the return.
    [Theory]
    [Trait("Run", "long")]
    [InlineData("paused", 7, 100)]
    [InlineData("stopped", 4, 1_000)]
    [InlineData("stopped", 7, 1_000)]
    [InlineData("cut", 4, 2_500)]
    [InlineData("lost", 4, 10_500)]
    public void Halted_replicas_send_little_and_commit_soon_after_the_others_return(string cause, int replicas, int boundMs) =>
        AssertQuietAndPrompt(cause, replicas, boundMs, seeds: 3);

    private void AssertQuietAndPrompt(string cause, int replicas, int boundMs, int seeds) => Assert.All(Enumerable.Range(1, seeds), seed =>
    {
        var (rate, recovery) = Run(seed, cause, replicas);

        output.WriteLine($"seed {seed}: {rate:0} bytes/s, and a commit after {recovery.TotalMilliseconds} ms");
        Assert.InRange(rate, 1, 1_200);
        Assert.InRange(recovery.TotalMilliseconds, 0, boundMs);
    });

    private static (double Rate, TimeSpan Recovery) Run(long seed, string cause, int replicas)
    {
        var (rate, recovery) = (0.0, TimeSpan.Zero);
        var spec = (Scenario.Of() with
        {
            Replicas = replicas,
            RecoveryBound = TimeSpan.FromMinutes(5),
            NewWorkload = world => new IdleWorkload(world),
            Script = async world =>
            {
                var process = SimulatedProcess.Current;
                await using var client = new ReconnectingClient(world.OptionsOf(process) with { OverallTimeout = TimeSpan.FromMinutes(4) });
                await client.SubmitAsync(KeyValueCommand.Noop([]));
                await process.Delay(TimeSpan.FromSeconds(1));
                var absent = world.Nodes.TakeLast((replicas + 2) / 3).ToList();
                var ends = absent.ConvertAll(node => TakeOut(world, node, cause));
                await process.Delay(TimeSpan.FromSeconds(1));
                var counters = world.Nodes[0].Node!.Counters;
                var committed = counters.CommandsCommitted;
                var waiting = client.SubmitAsync(KeyValueCommand.Noop([])).AsTask();

                await process.Delay(TimeSpan.FromMinutes(1));
                rate = await HighestRateAsync(world, TimeSpan.FromSeconds(30) + process.Machine.Dice.Between(TimeSpan.Zero, TimeSpan.FromSeconds(10)));
                Assert.Equal(committed, counters.CommandsCommitted);

                ends.ForEach(end => end());
                for (var step = TimeSpan.FromMilliseconds(5); counters.CommandsCommitted == committed; recovery += step)
                    await process.Delay(step);
                await waiting;
            },
        }).With(plan => plan with { IsTyped = false, IsWatched = false });
        Assert.Null(NodeWorld.Run(seed, spec).Violation);
        return (rate, recovery);
    }

    /// <summary>Returns what brings the node back.</summary>
    private static Action TakeOut(NodeWorld world, SimulatedNode node, string cause)
    {
        switch (cause)
        {
            case "stopped":
                return node.ShutDown(losesPower: false);
            case "paused":
                node.Process!.Soon(node.Node!.Pause);
                return () => node.Process.Soon(node.Node.Resume);
            case "cut":
                Func<Machine, Machine, bool> cut = (from, to) => from == node.Machine || to == node.Machine;
                world.Network.Cuts.Add(cut);
                return () => world.Network.Cuts.Remove(cut);
            default:
                PeerTraffic.Rule lose = message => message.From == node.Machine || message.To == node.Machine;
                world.PeerTraffic.Rules.Add(lose);
                return () => world.PeerTraffic.Rules.Remove(lose);
        }
    }

    /// <summary>The bytes per second of the replica that sends most to its peers.</summary>
    private static async Task<double> HighestRateAsync(NodeWorld world, TimeSpan period)
    {
        var bytes = new Dictionary<Machine, long>();
        world.PeerTraffic.Rules.Insert(0, Count);
        await SimulatedProcess.Current.Delay(period);
        world.PeerTraffic.Rules.Remove(Count);
        return bytes.Values.Max() / period.TotalSeconds;

        bool Count(PeerMessageInFlight message)
        {
            bytes[message.From] = bytes.GetValueOrDefault(message.From) + message.Frame.Length;
            return false;
        }
    }
}
