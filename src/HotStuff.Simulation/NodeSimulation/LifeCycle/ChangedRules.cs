using HotStuff.Cluster;
using HotStuff.StateMachine;
using HotStuff.Typed;

namespace HotStuff.NodeSimulation;

/// <summary>
/// A build whose rule was changed without a new version. It runs for one start of a replica, which must stop, unless it replays no
/// command that the change reaches. A replica that served a changed row would diverge, which no seed excuses.
/// </summary>
/// <remarks>
/// Only commands that the replica has executed before are changed, because a later one would rightly make it diverge. After a checkpoint,
/// the build may instead have another index, which no replay would fill.
/// </remarks>
internal sealed class ChangedRules(NodeWorld world, Drive drive, DateTimeOffset before, bool addsIndex)
{
    private static readonly TableIndex<long, Ledger.Posting> ByAmount = new("by-amount", posting => posting.Amount);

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
                var addsIndex = status.Checkpoint > Height.Genesis && status.Executed.Number % 2 == 0;
                node.NextBuild = new ChangedRules(world, drive, time, addsIndex);
            }

            if (kills)
                node.Crash(TimeSpan.FromMilliseconds(100), losesPower: false);
            else
                node.Restart();
        });
    }

    /// <summary>Changes a new state machine. Null if the replica has got another disk meanwhile, without its checksums.</summary>
    public IStateMachine? TryInstall(IStateMachine machine, Drive current)
    {
        if (current != drive)
            return null;
        if (addsIndex)
            return machine is LedgerVersion2 ? new LedgerVersion2(ByAmount) : new Ledger(ByAmount);
        ((Ledger)machine).ChangeRulesBefore(before);
        return machine;
    }

    /// <summary>Whether an error is the stop that this build must cause.</summary>
    public bool Explains(string error)
    {
        var isStop = error.Contains(addsIndex ? "index by-amount of postings" : StoredChecksums.Manual, StringComparison.Ordinal);
        if (isStop)
            world.Count(addsIndex ? "errors of changed contracts" : "errors of changed rules");
        return isStop;
    }
}
