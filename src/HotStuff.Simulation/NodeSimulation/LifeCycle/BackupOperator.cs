using HotStuff.Client;
using HotStuff.Offline;

namespace HotStuff.NodeSimulation;

/// <summary>Takes backups through the client ports and restores replicas, as <c>hotstuff backup</c> and <c>restore</c> do.</summary>
internal sealed class BackupOperator(NodeWorld world)
{
    private static readonly TimeSpan AnswerBound = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(300);

    public SimulatedProcess Process { get; } = world.NewProcess("backups");

    /// <summary>Takes a backup while other faults continue, and then replaces a replica's disk with it, if one is given.</summary>
    public void Seed(SimulatedNode? victim, TimeSpan after) => world.Await("a backup", Process, async () =>
    {
        var history = world.Chain.History;
        var backup = await TakeAsync();
        await Process.Delay(after);
        if (victim is null || world.IsHealed || RestoreChecks.WhyNotRunning(backup, await AskStatusAsync()) is not null
            || !world.Chain.IsIn(history))
        {
            return;
        }

        victim.Crash(Pause, losesPower: false);
        Restore(victim, backup, id: null);
    });

    /// <summary>Retries until a backup succeeds, and compares it with the chain.</summary>
    public async Task<Backup> TakeAsync()
    {
        while (true)
        {
            var (history, committed, file) = (world.Chain.History, world.Chain.Height, new MemoryStream());
            var reader = world.Nodes.Last(node => world.Operator.Current.Committee.Contains(node.Id));
            try
            {
                await new BackupWriter(world.OptionsOf(Process), BackupKey.Of(reader.Keys[^1]), file).WriteAsync(CancellationToken.None);
            }
            catch (BackupSourceException problem)
            {
                world.Note($"the backup fails: {problem.Message}");
                await Process.Delay(Pause);
                continue;
            }

            var backup = new Backup(file, "the backup", world.Genesis);
            world.Note($"a backup has height {backup.Committed.Height.Number}, and {backup.ReadState().Count()} records of state");
            world.Count("backups");
            if (world.Chain.IsIn(history))
                Check(backup, committed);
            return backup;
        }
    }

    /// <summary>Gives a replica that is down a new disk.</summary>
    public void Restore(SimulatedNode node, Backup backup, RestoreId? id)
    {
        world.Note($"{node.Id} is restored from the backup at height {backup.Committed.Height.Number}");
        world.Count("restores");
        var drive = node.Drive = new Drive(world.Genesis.ChainId);
        using var store = new DriveStore(drive, Process) { Committed = block => world.Chain.Committed(node, block) };
        var restoration = new Restoration(backup) { Id = id };
        restoration.Into(store, new DriveStateDisk(drive, Process));
        if (id is not null)
            restoration.Into(drive.Checksums);
    }

    public RestoreId NewId(Backup backup) => RestoreId.Of(backup.Epochs, backup.Last, (long)Process.Machine.Dice.Next());

    /// <summary>Completes the restore of a lost chain on a replica that is still down.</summary>
    public void Complete(SimulatedNode node, RestoreId id, VerifiedSalvage salvage)
    {
        using var store = new DriveStore(node.Drive, Process) { Committed = block => world.Chain.Committed(node, block) };
        SalvageStart.In(store, id, salvage);
    }

    public Task<ChainStatus> AskStatusAsync() => HotStuffClient.AskStatusAsync(world.OptionsOf(Process), includeDigest: false, AnswerBound);

    private void Check(Backup backup, Height committedBefore)
    {
        if (world.Chain.Find(backup.Committed.Height) is { } block && block.Id != backup.Committed.Id)
            world.Fail(Checks.Restores, $"the backup has another block at height {block.Height.Number} than the chain");
        var last = backup.Last;
        // In the one-round protocol, a block can be committed at a single replica before the others hold its certificate.
        if (last.Height < committedBefore && backup.Epochs.Latest.Protocol != "fast")
            world.Fail(Checks.Restores, $"the backup ends at {last.Height}, but {committedBefore} was committed before");
    }
}
