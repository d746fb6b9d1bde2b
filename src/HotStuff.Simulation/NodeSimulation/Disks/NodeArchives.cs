using HotStuff.Cluster;
using HotStuff.Offline;
using HotStuff.Storage;

namespace HotStuff.NodeSimulation;

/// <summary>The archives of a run's nodes, and their audit. They are in a temporary directory, and outlive the drives.</summary>
internal sealed class NodeArchives(NodeWorld world) : IDisposable
{
    // More than the interval of an archiver whose clock is slow.
    private static readonly TimeSpan ArchivedAfter = TimeSpan.FromSeconds(3);

    private readonly string _root = Directory.CreateTempSubdirectory("hotstuff-archives-").FullName;
    private readonly Dictionary<SimulatedNode, ArchiveVolume> _volumes = [];

    public ArchiveVolume Of(SimulatedNode node) =>
        _volumes.GetValueOrDefault(node) ?? (_volumes[node] = new(world, node, Path.Combine(_root, $"{node.Id}")));

    public long BytesOf(SimulatedNode node) =>
        new DirectoryInfo(Of(node).Live).EnumerateFiles("0*", SearchOption.AllDirectories).Sum(file => file.Length);

    /// <summary>Audits each honest node's archive, with the others for its gaps. One must prove all commands so far.</summary>
    public Task AuditAsync(SimulatedProcess judge) => AuditAsync(judge, world.Chain.LastCommands.Number);

    private async Task AuditAsync(SimulatedProcess judge, long needed)
    {
        await world.WaitAsync(judge, () => world.IsHealed ? null : "the faults to end");
        await world.WaitAsync(judge, () => world.Chain.CompareReplicasAsync(judge, new Height(needed)));
        await judge.Delay(ArchivedAfter);
        var genesisFile = Path.Combine(_root, "genesis.json");
        world.Genesis.Save(genesisFile);
        var honest = world.Nodes.Where(node => !node.IsByzantine).ToList();
        foreach (var node in honest)
        {
            if (Of(node).FindLostBlock() is { } lost)
                world.Fail(Checks.Auditable, $"{node.Id} has deleted block {lost.Height.Number}, which its archive lacks");
        }

        var plans = honest.Where(node => world.Operator.Current.FindNode(node.Id) is not null)
            .Select(last => new AuditPlan(genesisFile, [.. honest.OrderBy(node => node == last).SelectMany(node => Of(node).Directories)]))
            .ToList();
        var problem = plans.Select(plan => ProblemOf(plan.Verify)).FirstOrDefault(found => found is not null);
        if (problem is null && plans.TrueForAll(plan => Execute(plan) is not null))
        {
            // An archive has no uncommitted commands. If the proof of a commit includes some, it is complete only once they commit too.
            var height = world.Chain.Height;
            if (height.Number <= needed + ArchiveProofs.CommitDepth && honest.Exists(node => HasCommandsAbove(node, height)))
            {
                await world.WaitAsync(judge, () => world.Chain.Height > height ? null : $"a commit that proves block {needed}");
                await AuditAsync(judge, needed);
                return;
            }

            problem = Execute(plans[0]);
        }

        if (problem is not null)
            world.Fail(Checks.Auditable, problem);
        world.Count("audits");

        string? Execute(AuditPlan plan) => ProblemOf(() =>
            (plan with { MinHeight = needed, ExportFile = Path.Combine(_root, $"commands-{world.Agenda.Events}.jsonl") })
                .Run(world.Workload.CreateMachine(world.Nodes.Max(node => node.Version))));
    }

    public void Dispose()
    {
        foreach (var volume in _volumes.Values)
            volume.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    private static bool HasCommandsAbove(SimulatedNode node, Height height) =>
        node.Drive.StoredBlocks.Any(block => block.Height > height && !block.IsEmpty);

    private static string? ProblemOf(Func<string> audit)
    {
        try
        {
            audit();
            return null;
        }
        catch (StoreException problem)
        {
            return problem.Message;
        }
    }

    // The directory's random name would make the traces of one seed differ.
    public string WithoutRoot(string text) => text.Replace(_root, "archives", StringComparison.Ordinal);
}
