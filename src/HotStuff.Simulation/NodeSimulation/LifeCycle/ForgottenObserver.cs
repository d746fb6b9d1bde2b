namespace HotStuff.NodeSimulation;

/// <summary>An observer that the owners leave running with blocks that a <see cref="Disaster"/> loses. It must notice, and stop.</summary>
internal sealed class ForgottenObserver(NodeWorld world, SimulatedNode node)
{
    private const int Callers = 8;

    private static readonly TimeSpan MaxNoticeTime = TimeSpan.FromSeconds(10);

    private bool _hasStopped;

    public SimulatedNode Node => node;

    /// <summary>An observer without lost blocks would simply follow the restore.</summary>
    public Task CatchUpAsync(SimulatedProcess process)
    {
        var height = world.Chain.Height;
        return world.WaitAsync(process, () => node.Drive.Blocks.CommittedHeight >= height ? null : "the forgotten observer to catch up");
    }

    /// <summary>Keeps the chain busy until the observer stops, so that blocks compete with the proof of the restore.</summary>
    public void KeepBusy(SimulatedProcess process, Func<Task> submit)
    {
        node.Expects = error => _hasStopped |= error.Contains("blocks that the chain has abandoned", StringComparison.Ordinal);
        for (var caller = 0; caller < Callers; caller++)
        {
            world.Launch(process, async () =>
            {
                while (!_hasStopped)
                    await submit();
            });
        }
    }

    /// <summary>Call it when the restored chain has begun its epoch. The owners then remove the observer's data, as it advises.</summary>
    public async Task RequireStopAsync(SimulatedProcess process)
    {
        var deadline = world.Agenda.Now + MaxNoticeTime;
        await world.WaitAsync(process, () => _hasStopped || world.Agenda.Now > deadline ? null : "the forgotten observer to stop");
        if (!_hasStopped)
            world.Fail(Checks.Restores, $"the observer {node.Id} stays in the abandoned history");
        world.Count("forgotten observers");
        node.Crash(TimeSpan.Zero, losesPower: false);
        node.Drive = new Drive(world.Genesis.ChainId);
    }
}
