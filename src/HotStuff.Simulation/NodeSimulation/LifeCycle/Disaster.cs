using HotStuff.Client;
using HotStuff.Offline;
using HotStuff.StateMachine;

namespace HotStuff.NodeSimulation;

/// <summary>All disks are lost under load, some time after a backup, and the owners bring the chain back from what survives.</summary>
internal sealed class Disaster(NodeWorld world)
{
    // Long enough for a hostile member to show all nodes what it has kept.
    private static readonly TimeSpan Exposure = TimeSpan.FromSeconds(3);

    private readonly BackupOperator _backups = new(world);
    private readonly SignatureCheck _signatures = new(world);
    private Genesis _distributed = world.Genesis;
    private ForgottenObserver? _forgotten;
    private bool _isClientTold;

    private SimulatedProcess Process => _backups.Process;

    public Task RunAsync() => Process.Run(async () =>
    {
        var copies = new SurvivingCopies(world, Process);
        await copies.AddObserverAsync();
        _forgotten = world.Plan.ForgetsObserver ? new ForgottenObserver(world, copies.Observer!) : null;
        var nodes = world.Nodes.Where(node => !node.HasLeft && node != _forgotten?.Node).ToList();
        _signatures.Record(nodes);
        var backup = await _backups.TakeAsync();
        // No restore brings back the blocks below the backup's checkpoint, so the archives must have them before the loss.
        if (world.Archives is { } archives)
            await archives.AuditAsync(Process);
        var site = new NewSite(world, nodes);
        await using var survivor = new ReconnectingClient(
            site.OptionsOf(Process, backup.Epochs) with { HistoryChanged = _ => _isClientTold = true });
        await SubmitAsync(survivor);
        _distributed = world.Operator.Distributed;
        for (var lost = 0; world.Plan.Mishap == Mishap.LostEpoch && lost < world.Plan.LostEpochs; lost++)
            await world.Operator.ChangeAsync("an epoch that will be lost", NextEpoch.Draft(world.Operator.Current));
        if (world.Plan.Mishap == Mishap.WithdrawnRestore && world.Member is { } member)
        {
            member.KeepOffering(new UnusedRestore(world, member.Node.Id, backup, _backups.NewId(backup)));
            await Process.Delay(Exposure);
            // The real restore below would hide a halt.
            await SubmitAsync(survivor);
        }

        if (world.Plan.Mishap == Mishap.RepeatedRestore)
        {
            await LoseAndRestoreAsync(nodes, copies, backup, site, survivor);
            await Process.Delay(Exposure);
        }

        await LoseAndRestoreAsync(nodes, copies, backup, site, survivor);
    });

    private async Task LoseAndRestoreAsync(
        List<SimulatedNode> nodes, SurvivingCopies copies, Backup backup, NewSite site, ReconnectingClient survivor)
    {
        await world.Workload.WorkAsync(Process, world.Plan.LostBlocks);
        _isClientTold = false;
        var starts = await LoseAsync(nodes, copies, backup);
        backup = copies.Combine(nodes, backup);
        site.MoveIn();
        await RestoreAsync(nodes, backup);
        starts.ForEach(start => start());
        var submitted = SubmitAsync(survivor);
        _forgotten?.KeepBusy(Process, () => SubmitAsync(survivor));
        if (_forgotten is not null)
            await _forgotten.RequireStopAsync(Process);
        if (world.Member is { StartsWithOldDisk: true, Node: var hostile })
        {
            await submitted;
            await Process.Delay(Exposure);
            hostile.Crash(TimeSpan.Zero, losesPower: false);
            hostile.Drive = new Drive(world.Genesis.ChainId);
        }

        await submitted;
        await ResumeAsync(survivor, backup);
    }

    /// <summary>Returns the actions that start the nodes again.</summary>
    private async Task<List<Action>> LoseAsync(List<SimulatedNode> nodes, SurvivingCopies copies, Backup backup)
    {
        world.Note($"all disks are lost at height {world.Chain.Height.Number}");
        world.Workload.Interrupt();
        world.Member?.KeepDisk();
        var starts = nodes.FindAll(node => node != copies.Observer).ConvertAll(node => node.ShutDown(losesPower: true));
        if (copies.Observer is not { } observer || _forgotten is not null)
            return starts;
        await copies.ReadObserverAsync(observer, backup);
        return [.. starts, observer.ShutDown(losesPower: false)];
    }

    private async Task RestoreAsync(List<SimulatedNode> nodes, Backup backup)
    {
        world.Chain.RollBackTo(backup);
        world.Operator.RollBackTo(backup.Last.Epoch, _distributed);
        _signatures.Compare(nodes);
        if (RestoreChecks.WhyNotRunning(backup, await _backups.AskStatusAsync()) is null)
            world.Fail(Checks.Restores, "a replica may be restored as if the chain were running");
        var restores = nodes.Where(node => node != world.Member?.Node || !world.Member.StartsWithOldDisk)
            .Select(node => (Node: node, Id: _backups.NewId(backup))).ToList();
        var salvage = world.Operator.Salvage(backup, restores.Select(one => one.Id), absent: world.Member?.Node.Id);
        world.Operator.Begin(salvage);
        foreach (var (node, id) in restores)
        {
            _backups.Restore(node, backup, id);
            _backups.Complete(node, id, salvage);
        }
    }

    private async Task ResumeAsync(ReconnectingClient survivor, Backup backup)
    {
        await SubmitAsync(survivor);
        await world.WaitAsync(Process, () => _isClientTold ? null : "the client to be told that the history has changed");
        if (backup.ReadBlocks().FirstOrDefault(block => world.Chain.Find(block.Height)?.Id != block.Id) is { } lost)
            world.Fail(Checks.Restores, $"the restored chain lacks block {lost.Height.Number} of the backup");
        world.Chain.Resume();
        if (world.Workload.CanResume)
            world.Workload.Start();
        world.Count("disasters");
    }

    private Task<CommandResult> SubmitAsync(ReconnectingClient client) =>
        world.Workload.PersistAsync(Process, () => client.SubmitAsync(world.Workload.Garbage(Process.RandomBytes(8), Process)).AsTask());
}
