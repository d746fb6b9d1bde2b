using HotStuff.Cluster;
using HotStuff.StateMachine;

namespace HotStuff.NodeSimulation;

/// <summary>
/// A build whose rule was changed without a new version. It runs for one start of a replica, which must stop, unless it replays no
/// command that the change reaches. A replica that served a changed row would diverge, which no seed excuses.
/// </summary>
/// <remarks>Only commands that the replica has executed before are changed, because a later one would rightly make it diverge.</remarks>
internal sealed class ChangedRules(NodeWorld world, Drive drive, DateTimeOffset before)
{
    /// <summary>Kills or stops a replica, whose supervisor then starts the changed build.</summary>
    public static void Restart(NodeWorld world, SimulatedNode node, bool kills)
    {
        var process = world.NewProcess("installer");
        world.Launch(process, async () =>
        {
            var drive = node.Drive;
            if (await node.StatusAsync(process) is { } status && drive.Blocks.FindCommitted(status.Executed)?.Time is { } time)
            {
                world.Note($"{node.Id} gets a build with changed rules");
                world.Count("starts with changed rules");
                node.NextBuild = new ChangedRules(world, drive, time);
            }

            if (kills)
                node.Crash(TimeSpan.FromMilliseconds(100), losesPower: false);
            else
                node.Restart();
        });
    }

    /// <summary>Changes a new state machine. False if the replica has got another disk meanwhile, without its checksums.</summary>
    public bool TryInstall(IStateMachine machine, Drive current)
    {
        if (current == drive)
            ((Ledger)machine).ChangeRulesBefore(before);
        return current == drive;
    }

    /// <summary>Whether an error is the stop that this build must cause.</summary>
    public bool Explains(string error)
    {
        var isStop = error.Contains(StoredChecksums.Manual, StringComparison.Ordinal);
        if (isStop)
            world.Count("errors of changed rules");
        return isStop;
    }
}
