namespace HotStuff.NodeSimulation;

/// <summary>All nodes restart under load without their volumes, and again later with them. Any commit in between is a fork.</summary>
internal static class UnmountedDisks
{
    public static async Task RunAsync(NodeWorld world)
    {
        var process = SimulatedProcess.Current;
        await world.Workload.WorkAsync(process, world.Plan.LostBlocks);
        var volumes = world.Nodes.Select(node => node.Drive).ToList();
        RestartAll(world, _ => new Drive(world.Genesis.ChainId));
        await process.Delay(TimeSpan.FromSeconds(5));
        // By now the replicas have stored complaints, which must not pass for a safety record.
        RestartAll(world, node => node.Drive);
        await process.Delay(TimeSpan.FromSeconds(5));
        RestartAll(world, node => volumes[node.Id.Index]);
        world.Count("starts without disks");
    }

    private static void RestartAll(NodeWorld world, Func<SimulatedNode, Drive> driveOf)
    {
        var starts = world.Nodes.Select(node => node.ShutDown(losesPower: false)).ToList();
        foreach (var node in world.Nodes)
            node.Drive = driveOf(node);
        starts.ForEach(start => start());
    }
}
