using HotStuff.Client;

namespace HotStuff.NodeSimulation;

/// <summary>
/// New rules are activated by force while too few validators have them, and somebody keeps submitting the change with varying approvals.
/// The change must be dropped, and the chain must continue. Then all replicas get the rules.
/// </summary>
internal sealed class EarlyActivation(NodeWorld world, Dice dice)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private SimulatedProcess Process => world.Operator.Process;

    public async Task RunAsync(NextEpoch approved)
    {
        var (committee, version) = (approved.Configuration.Committee, approved.Configuration.StateMachineVersion);
        var honest = world.Operator.Validators.Where(node => !world.Plan.Victims.Contains(node.Id.Index)).ToList();
        // A replica that does not follow the protocol may vote for rules that it lacks, and so complete the quorum.
        var most = committee.Quorum - 1 - world.Operator.Validators.Count(node => node.Behaviour is not null);
        var upgraded = dice.Some(dice.Chance(750) ? most : 1, honest.Count).Select(index => honest[index]).ToList();
        Install(version, upgraded);
        while ((await upgraded[0].StatusAsync(Process))?.DroppedDraft != approved.Digest)
            await SubmitAsync(approved);

        world.Count("dropped changes");
        world.ExtendDeadline();
        for (var end = world.Chain.Height.Number + NodePlan.MinSnapshotBlocks; world.Chain.Height.Number < end;)
        {
            await SubmitAsync(approved);
            await world.Workload.WorkAsync(Process, NodePlan.MinSnapshotBlocks / 2);
        }

        // All at once, because a replica that still holds the change could begin the epoch, which stops the old programs.
        Install(version, world.Nodes.Where(node => !node.HasLeft));
        world.ExtendDeadline();
    }

    private void Install(int version, IEnumerable<SimulatedNode> nodes)
    {
        foreach (var node in nodes)
        {
            world.Note($"version {version} is installed on {node.Id}");
            node.Version = version;
            node.Crash(Pause / 2, losesPower: false);
        }
    }

    private async Task SubmitAsync(NextEpoch approved)
    {
        var some = dice.Some(approved.Configuration.Committee.Quorum, approved.Approvals.Length).Order();
        var next = new NextEpoch(approved.Configuration, [.. some.Select(index => approved.Approvals[index])]);
        var submission = new EpochSubmission(world.OptionsOf(Process), next, 2 * Pause) { Force = true };
        var outcome = await submission.ProposeAsync(TimeSpan.Zero, CancellationToken.None);
        world.Note($"the operators force the change: {outcome.Stage} {outcome.Reason}");
        await Process.Delay(Pause);
    }
}
