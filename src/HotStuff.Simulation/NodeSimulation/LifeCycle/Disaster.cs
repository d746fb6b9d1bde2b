using HotStuff.Client;
using HotStuff.Offline;
using HotStuff.StateMachine;

namespace HotStuff.NodeSimulation;

/// <summary>
/// All disks, or with <see cref="LifeEvent.Salvage"/> only their last writes, are lost under load, some time after a backup. The owners
/// bring the chain back from what survives.
/// </summary>
internal sealed class Disaster(NodeWorld world, LifeEvent kind)
{
    // Long enough for a hostile member to show all nodes what it has kept.
    private static readonly TimeSpan Exposure = TimeSpan.FromSeconds(3);

    private readonly BackupOperator _backups = new(world);
    private readonly SignatureCheck _signatures = new(world);
    private Genesis _distributed = world.Genesis;
    private ForgottenObserver? _forgotten;
    private bool _isClientTold;
    private Drive? _oldDisk;

    private SimulatedProcess Process => _backups.Process;

    private bool KeepsDisks => kind == LifeEvent.Salvage;

    // The data directories would have the epochs that are to be lost.
    private Mishap Mishap => KeepsDisks && world.Plan.LosesEpochs ? Mishap.None : world.Plan.Mishap;

    /// <summary>The validator that misses the restore, as one of the f. A member's old disk could lead it into lost blocks.</summary>
    private SimulatedNode? Absent => world.Plan.Latecomer == Latecomer.None || world.Member is { StartsWithOldDisk: true }
        ? null
        : world.Operator.Validators.FirstOrDefault(node => !node.IsByzantine && world.Plan.Victims.Contains(node.Id.Index));

    public Task RunAsync() => Process.Run(async () =>
    {
        var copies = new SurvivingCopies(
            world, Process, KeepsDisks ? Survivors.DataDirectory | Survivors.Everywhere | Survivors.WithoutBackup : world.Plan.Survivors);
        await copies.AddObserverAsync();
        _forgotten = world.Plan.ForgetsObserver ? new ForgottenObserver(world, copies.Observer!) : null;
        var nodes = world.Nodes.Where(node => !node.HasLeft && node != _forgotten?.Node).ToList();
        _signatures.Record(nodes);
        _oldDisk = world.Plan.Latecomer == Latecomer.OldDisk ? Absent?.Drive.BackUp() : null;
        var backup = await _backups.TakeAsync();
        // No restore brings back the blocks below the backup's checkpoint, so the archives must have them before the loss.
        if (world.Archives is { } archives && backup.Committed.Height > Height.Genesis)
            await archives.AuditAsync(Process);
        var site = new NewSite(world, nodes);
        await using var survivor = new ReconnectingClient(
            site.OptionsOf(Process, backup.Epochs) with { HistoryChanged = _ => _isClientTold = true });
        await SubmitAsync(survivor);
        _distributed = world.Operator.Distributed;
        for (var lost = 0; Mishap == Mishap.LostEpoch && lost < world.Plan.LostEpochs; lost++)
            await world.Operator.ChangeAsync("an epoch that will be lost", NextEpoch.Draft(world.Operator.Current));
        if (Mishap == Mishap.WithdrawnRestore && world.Member is { } member)
        {
            member.KeepOffering(new UnusedRestore(world, member.Node.Id, backup, _backups.NewId(backup)));
            await Process.Delay(Exposure);
            // The real restore below would hide a halt.
            await SubmitAsync(survivor);
        }

        if (Mishap == Mishap.RepeatedRestore)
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
        if (_forgotten is not null)
            await _forgotten.CatchUpAsync(Process);
        _isClientTold = false;
        var starts = await LoseAsync(nodes, copies, backup);
        backup = copies.Combine(nodes, backup);
        world.Chain.RollBackTo(backup);
        world.Operator.RollBackTo(backup.Last.Epoch, _distributed);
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
        world.Note($"{(KeepsDisks ? "all machines lose their power" : "all disks are lost")} at height {world.Chain.Height.Number}");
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
        _signatures.Compare(nodes);
        if (RestoreChecks.WhyNotRunning(backup, await _backups.AskStatusAsync()) is null)
            world.Fail(Checks.Restores, "a replica may be restored as if the chain were running");
        var absent = Absent;
        if (absent is not null)
            MissRestore(absent, backup);
        var restores = nodes.Where(node => node != absent && (node != world.Member?.Node || !world.Member.StartsWithOldDisk))
            .Select(node => (Node: node, Id: _backups.NewId(backup))).ToList();
        var salvage = world.Operator.Salvage(backup, restores.Select(one => one.Id), absent: [world.Member?.Node, absent]);
        world.Operator.Begin(salvage);
        foreach (var (node, id) in restores)
        {
            _backups.Restore(node, backup, id);
            _backups.Complete(node, id, salvage);
        }
    }

    private void MissRestore(SimulatedNode node, Backup backup)
    {
        var disk = _oldDisk?.Blocks.CommittedHeight <= backup.Committed.Height ? _oldDisk.BackUp() : null;
        world.Note($"{node.Id} misses the restore, and gets {(disk is null ? "an empty" : "an old")} disk");
        world.Count(disk is null ? "latecomers with an empty disk" : "latecomers with an old disk");
        node.Drive = disk ?? new Drive(world.Genesis.ChainId);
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
        world.Count(KeepsDisks ? "salvages" : "disasters");
    }

    private Task<CommandResult> SubmitAsync(ReconnectingClient client) =>
        world.Workload.PersistAsync(Process, () => client.SubmitAsync(world.Workload.Garbage(Process.RandomBytes(8), Process)).AsTask());
}
