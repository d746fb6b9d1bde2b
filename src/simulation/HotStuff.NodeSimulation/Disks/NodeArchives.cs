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
    private readonly Dictionary<ReplicaId, Archiver> _open = [];
    private readonly Dictionary<ReplicaId, DriveArchive> _disks = [];

    public Archiver Open(SimulatedNode node, IReplicaStore store, KnownEpochs epochs, Action<string> warn) => _open[node.Id] =
        new Archiver(DirectoryOf(node), world.Genesis, store, epochs, warn) { FileBytes = 16 * 1024, Disk = DiskOf(node) };

    /// <summary>Closes the file of a process that has died.</summary>
    public void Close(SimulatedNode node, bool losesPower)
    {
        if (_open.Remove(node.Id, out var archiver))
            archiver.Dispose();
        if (losesPower)
            DiskOf(node).LosePower(node.Machine.Dice);
    }

    public long BytesOf(SimulatedNode node) =>
        new DirectoryInfo(DirectoryOf(node)).EnumerateFiles("*", SearchOption.AllDirectories).Sum(file => file.Length);

    /// <summary>Audits each honest node's archive, with the others for its gaps. One must prove all commands so far.</summary>
    public async Task AuditAsync(SimulatedProcess judge)
    {
        var needed = world.Chain.LastCommands.Number;
        await world.WaitAsync(judge, () => world.IsHealed ? null : "the faults to end");
        await world.WaitAsync(judge, () => world.Chain.CompareReplicasAsync(judge, new Height(needed)));
        await judge.Delay(ArchivedAfter);
        var genesisFile = Path.Combine(_root, "genesis.json");
        world.Genesis.Save(genesisFile);
        var honest = world.Nodes.Where(node => !node.IsByzantine).ToList();
        var plans = honest.Where(node => world.Operator.Current.FindNode(node.Id) is not null)
            .Select(last => new AuditPlan(genesisFile, [.. honest.OrderBy(node => node == last).Select(DirectoryOf)])).ToList();
        var problem = plans.Select(plan => ProblemOf(plan.Verify)).FirstOrDefault(found => found is not null);
        if (problem is null && plans.TrueForAll(plan => Execute(plan) is not null))
            problem = Execute(plans[0]);
        if (problem is not null)
            world.Fail(Checks.Auditable, problem);
        world.Count("audits");

        string? Execute(AuditPlan plan) => ProblemOf(() =>
            (plan with { MinHeight = needed, ExportFile = Path.Combine(_root, $"commands-{world.Agenda.Events}.jsonl") })
                .Run(world.Workload.CreateMachine(world.Nodes.Max(node => node.Version))));
    }

    public void Dispose()
    {
        foreach (var archiver in _open.Values)
            archiver.Dispose();
        Directory.Delete(_root, recursive: true);
    }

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

    private DriveArchive DiskOf(SimulatedNode node) => _disks.GetValueOrDefault(node.Id) ?? (_disks[node.Id] = new(world, node));

    private string DirectoryOf(SimulatedNode node) => Directory.CreateDirectory(Path.Combine(_root, $"{node.Id}")).FullName;

    // The directory's random name would make the traces of one seed differ.
    public string WithoutRoot(string text) => text.Replace(_root, "archives", StringComparison.Ordinal);
}
