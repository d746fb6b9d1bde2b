using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Signer;

namespace HotStuff.NodeSimulation;

/// <summary>
/// All disks are lost some time after a backup, and the owners bring the chain back. It comes last in a run, because the other checks
/// assume that no acknowledged command is lost.
/// </summary>
internal sealed class Disaster(NodeWorld world)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly BackupOperator _backups = new(world);

    // What each honest replica has signed for a step, a proposal, a checkpoint or an end, since the backup.
    private readonly Dictionary<(ReplicaId Replica, StatementKind Kind, Epoch Epoch, object Slot), RecordedStatement> _signed = [];
    private bool _isClientTold;

    private SimulatedProcess Process => _backups.Process;

    public async Task RunAsync(Func<Func<Task<string?>>, Task> waitAsync)
    {
        foreach (var process in world.Workload.Processes)
            process.Kill();
        var nodes = world.Nodes.Where(node => !node.HasLeft).ToList();
        foreach (var node in nodes.Where(node => !node.IsByzantine))
            node.Signing = statement => Record(node.Id, statement);
        var backup = await _backups.TakeAsync();
        var options = world.OptionsOf(Process) with { HistoryChanged = _ => _isClientTold = true };
        await using var client = new ReconnectingClient(options);
        await SubmitAsync(client, Process.Machine.Dice.Between(1, 8));

        world.Note("all disks are lost");
        var starts = nodes.ConvertAll(node => node.ShutDown(losesPower: true));
        world.Chain.RollBackTo(backup.Committed.Height);
        if (RestoreChecks.WhyNotRunning(backup, await _backups.AskStatusAsync()) is null)
            world.Fail(Checks.Restores, "a replica may be restored as if the chain were running");
        var lostAt = nodes.Max(node => new SimulatedProcess(node.Machine).Time.GetUtcNow());
        nodes.ForEach(node => _backups.Restore(node, backup, lostAt));
        starts.ForEach(start => start());

        // Clients press for progress, which must wait for the owners.
        var submitted = SubmitAsync(client, 2);
        await Process.Delay(Process.Machine.Dice.Between(TimeSpan.Zero, TimeSpan.FromSeconds(8)));
        if (world.Chain.Height > (backup.ReadBlocks().LastOrDefault() ?? backup.Committed).Height)
            world.Fail(Checks.Restores, "the restored chain continues without the owners' approval");
        await world.Operator.SalvageAsync(new Salvage(Salvage.ViewAt(lostAt).Plus(2), backup.Certificate));
        await submitted;
        await waitAsync(() => Task.FromResult(_isClientTold ? null : "the client to be told that the history has changed"));
        await waitAsync(() => world.Chain.CompareReplicasAsync(Process));
        if (backup.ReadBlocks().FirstOrDefault(block => world.Chain.Find(block.Height)?.Id != block.Id) is { } lost)
            world.Fail(Checks.Restores, $"the restored chain lacks block {lost.Height.Number} of the backup");
        world.Count("disasters");
    }

    private async Task SubmitAsync(ReconnectingClient client, int commands)
    {
        for (var i = 0; i < commands; i++)
        {
            var command = world.Workload.Garbage(Process.RandomBytes(8), Process);
            await world.Workload.PersistAsync(Process, () => client.SubmitAsync(command).AsTask());
            await Process.Delay(Pause);
        }
    }

    private void Record(ReplicaId replica, byte[] bytes)
    {
        if (StatementKind.Of(bytes) is not { } kind || RecordedStatement.TryRead(world.Genesis.ChainId, kind, bytes) is not { } statement)
            return;
        (Epoch Epoch, object Slot)? place = statement switch
        {
            RecordedStatement.Vote vote => (vote.Statement.Epoch, vote.Statement.Step),
            RecordedStatement.Proposal proposal => (proposal.Epoch, proposal.View),
            RecordedStatement.Checkpoint checkpoint => (checkpoint.Statement.Epoch, checkpoint.Statement.Height),
            RecordedStatement.End end => (end.Statement.Epoch, 0),
            _ => null,
        };
        if (place is var (epoch, slot) && !_signed.TryAdd((replica, kind, epoch, slot), statement)
            && _signed[(replica, kind, epoch, slot)] is var earlier && earlier != statement)
        {
            world.Fail(Checks.Restores, $"{replica} contradicts itself: it signed {earlier}, and then {statement}");
        }
    }
}
