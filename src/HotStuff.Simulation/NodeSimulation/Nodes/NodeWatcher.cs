using HotStuff.Cluster;

namespace HotStuff.NodeSimulation;

/// <summary>Looks at one running node as the live page and <c>pbm</c> do, and checks what they would show against the chain.</summary>
internal sealed class NodeWatcher(NodeWorld world, SimulatedProcess process, ReplicaNode node)
{
    private readonly NodeObserver _observer = new(node, process.Time);

    public async Task RunAsync()
    {
        while (!node.WhenStopped.IsCompleted)
        {
            await process.Delay(process.Machine.Dice.Between(TimeSpan.Zero, world.Plan.Healed));
            await ReadFramesAsync(process.Machine.Dice.Between(1, 5));
            var health = await _observer.LookAsync();
            var report = health.Report;
            if (report?.Status.DivergedAt is not null)
                world.Fail(Checks.EqualStates, $"{node.Self} is not ready: {health.Reason}");
            foreach (var block in _observer.Blocks().Where(block => block.State == BlockState.Committed))
            {
                if (world.Chain.Find(block.Height) is { } committed && committed.Id != block.Id)
                    world.Fail(Checks.ShownTruly, $"{node.Self} lists another block at height {block.Height.Number} than the chain has");
            }

            if (report is not null && !ActorTree.Paths(((IOperatedNode)node).ConsensusSystem, "/user", depth: 2).Any())
                world.Fail(Checks.ShownTruly, $"{node.Self} answers, but lists no actors");
            if (await ViewsCheck.FindProblemAsync(((IOperatedNode)node).Inspected!, world.Chain) is { } problem)
                world.Fail(Checks.ShownTruly, $"{node.Self} {problem}");
        }
    }

    private async Task ReadFramesAsync(int count)
    {
        FeedFrame? previous = null;
        await foreach (var frame in node.Feed.WatchAsync(CancellationToken.None))
        {
            if (frame.Sequence <= previous?.Sequence || frame.Occurrences.Count > FeedFrame.MaxOccurrences)
                world.Fail(Checks.ShownTruly, $"frame {frame.Sequence} of {node.Self} is out of order, or too large");
            previous = frame;
            if (--count == 0)
                break;
        }
    }
}
