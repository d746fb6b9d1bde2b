using HotStuff.Offline;
using HotStuff.Storage;

namespace HotStuff.NodeSimulation;

/// <summary>Combines the copies that survive a <see cref="Disaster"/>, as <c>hotstuff restore</c> does, and checks the result.</summary>
internal sealed class SurvivingCopies(NodeWorld world, SimulatedProcess process, Survivors survivors)
{
    // The observer's archive catches up meanwhile.
    private static readonly TimeSpan ReactionTime = TimeSpan.FromSeconds(3);

    private readonly List<ChainCopy> _copies = [];

    // The restore must reach this height, according to the surviving disks themselves.
    private Height _expected;

    /// <summary>The node that outlives the validators; null if none does.</summary>
    public SimulatedNode? Observer { get; private set; }

    private Dice Dice => process.Machine.Dice;

    public static ChainCopy CopyOf(string name, Drive drive, Genesis genesis) => ChainCopy.Read(name, copy =>
    {
        copy.Checksums = drive.Checksums;
        new StoreScan(copy, genesis, WorkProgress.None)
            .Add(new DriveStore(drive, SimulatedProcess.Current), new DriveStateDisk(drive, SimulatedProcess.Current));
    });

    public async Task AddObserverAsync()
    {
        var current = world.Operator.Current;
        if (!Has(Survivors.Observer) && !world.Plan.ForgetsObserver)
            return;
        Observer = world.Nodes.FirstOrDefault(node => !node.IsByzantine && current.FindObserver(node.Id) is not null);
        if (!current.Observers.IsEmpty)
            return;
        var keys = world.Operator.NewKeys(new ReplicaId(world.Nodes.Count));
        var draft = NextEpoch.DraftWithObservers(current, [Operator.Describe(keys)]);
        Observer = world.AddNode(keys, draft);
        await world.Operator.ChangeAsync($"the observer {Observer.Id}", draft);
        Observer.Start();
    }

    /// <summary>Call it when all other nodes are down.</summary>
    public async Task ReadObserverAsync(SimulatedNode observer, Backup old)
    {
        await process.Delay(ReactionTime);
        var (file, committed) = (new MemoryStream(), observer.Drive.Blocks.CommittedHeight);
        var options = world.OptionsOf(process) with { KnownEpoch = old.Epochs.Latest };
        try
        {
            await new BackupWriter(options, BackupKey.Of(observer.Keys[^1]), file) { From = observer.Id, AcceptsStale = true }
                .WriteAsync(CancellationToken.None);
        }
        catch (BackupSourceException problem)
        {
            // Other faults may have stopped it, or kept it from catching up.
            world.Note($"the observer supplies no copy: {problem.Message}");
            return;
        }

        Add("observers", CopyOf("the observer", file), committed);
    }

    /// <summary>Call it when all nodes are down.</summary>
    public Backup Combine(List<SimulatedNode> nodes, Backup old)
    {
        if (survivors == Survivors.None)
            return old;
        var owners = nodes.FindAll(node => !node.IsByzantine);
        (Has(Survivors.Everywhere) ? owners : [Dice.Pick(owners)]).ForEach(AddDisks);
        var own = CopyOf("the old backup", Write(old));
        // The members remember their epochs, so a copy from before an earlier restore does not stop this one.
        var options = new RestoreOptions { Trusted = own, Own = new() { Reached = old.Epochs } };
        if (Has(Survivors.WithoutBackup) && Reaches(old, options))
            world.Count("restores without a backup");
        else
            _copies.Add(own);
        var honest = Plan(options);
        if (honest.WhyNotNewest is null && honest.History.Last.Height < _expected)
            world.Fail(Checks.Restores, $"the restore ends at {honest.History.Last.Height}, but a copy has committed {_expected}");
        _copies.InsertRange(0, world.Member?.Copies.HandIn(Write(honest.History)) ?? []);
        var plan = Plan(options);
        Check(plan, honest, old);
        if (Has(Survivors.EarlierHeight))
            plan = GoBack(plan, options, old);
        foreach (var line in new RestoreReport(plan).Findings())
            world.Note(line);
        world.Count("blocks restored beyond the backup", Math.Max(0, plan.History.Last.Height.Number - old.Last.Height.Number));
        return new Backup(Write(plan.History), "the combined backup", world.Genesis);
    }

    private static MemoryStream Write(RestorableChain history)
    {
        var file = new MemoryStream();
        Backup.Write(history, file, WorkProgress.None);
        return file;
    }

    private bool Has(Survivors what) => survivors.HasFlag(what);

    private ChainCopy CopyOf(string name, Stream backup) =>
        ChainCopy.Read(name, copy => copy.AddBackup(backup, world.Genesis, WorkProgress.None));

    private RestorePlan Plan(RestoreOptions options) => new(world.Genesis, [.. _copies], options, WorkProgress.None);

    private void AddDisks(SimulatedNode owner)
    {
        if (Has(Survivors.DataDirectory))
            Add("data directories", CopyOf($"the disk of {owner.Id}", owner.Drive, world.Genesis), owner.Drive.Blocks.CommittedHeight);
        // Without an archive, the restore could skip blocks that the later audit needs.
        foreach (var directory in world.Archives?.Of(owner).Directories ?? [])
        {
            var archive = ChainCopy.Open(directory, world.Genesis, WorkProgress.None);
            Add("archives", archive, archive.Runs is [.., var last] && last.Read().Exists(IsCommitted) ? archive.Archived : null);
        }

        bool IsCommitted(Block block) => !world.Chain.IsAbandoned(block) && block.Epoch == world.Operator.Current.Epoch;
    }

    private void Add(string kind, ChainCopy copy, Height? committed)
    {
        _copies.Add(copy);
        world.Count($"surviving {kind}");
        // The copy may lack the QC of its last block, but that block carries its parent's.
        if (committed is { } height && world.Chain.Find(height) is { Justify.Statement.Phase: not Phase.Status } && height > _expected
            && copy.Runs.Exists(run => run.Low < height && height <= run.High.Next))
        {
            _expected = new Height(height.Number - 1);
        }
    }

    private bool Reaches(Backup old, RestoreOptions options)
    {
        try
        {
            return Plan(options) is { WhyNotNewest: null, History: { HasUnconfirmedState: false, Last: var last } }
                && last.Epoch == old.Last.Epoch && last.View >= old.Last.View;
        }
        catch (StoreException)
        {
            return false;
        }
    }

    private void Check(RestorePlan plan, RestorePlan honest, Backup old)
    {
        var (last, committed) = (plan.History.Last, plan.History.Committed);
        if (last.Epoch != old.Last.Epoch || last.View < old.Last.View || last.View < honest.History.Last.View)
            world.Fail(Checks.Restores, $"the restore ends at {last}, but the honest copies alone prove {honest.History.Last}");
        if (world.Chain.IsAbandoned(last) || (world.Chain.Find(committed.Height) ?? committed).Id != committed.Id)
            world.Fail(Checks.OneHistory, $"the restore continues from {last}, which is not of the chain");
        if (plan.Copies.Any(copy => copy is { Name: HostileCopies.ForgedDisk, Problem: null }))
            world.Fail(Checks.Restores, "the report does not name the forged copy");
    }

    private RestorePlan GoBack(RestorePlan plan, RestoreOptions options, Backup old)
    {
        var reachesBackup = _copies.Contains(options.Trusted!) && plan.Descent.Bottom <= old.Last.Height;
        var lowest = Math.Max(old.Last.Height.Number, reachesBackup ? 0 : plan.Start.Height.Number);
        var heights = plan.Descent.Runs.SelectMany(run => run.Read())
            .Where(child => child.Height.Number > lowest && child.Justify.Statement.Phase != Phase.Status)
            .Select(child => new Height(child.Height.Number - 1)).ToList();
        if (heights.Count == 0)
            return plan;
        var height = Dice.Pick(heights);
        plan = Plan(options with { ToHeight = height });
        if (plan.History.Last.Height != height)
            world.Fail(Checks.Restores, $"the restore ends at {plan.History.Last.Height}, but the owners chose {height}");
        world.Count("restores to an earlier height");
        return plan;
    }
}
