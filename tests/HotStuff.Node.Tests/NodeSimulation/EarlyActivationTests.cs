using HotStuff.Crypto;

namespace HotStuff.NodeSimulation.Tests;

/// <summary>The owners force new rules before a quorum has installed them.</summary>
[Trait("Run", "long")]
public sealed class EarlyActivationTests
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    // A replica that holds the change alone after another has dropped it may wait for a further 25 s.
    private static NodeSpec Early =>
        Scenario.Of("upgrade").With(plan => plan with { ActivatesEarly = true }) with { RecoveryBound = TimeSpan.FromSeconds(70) };

    [Theory]
    [InlineData("hotstuff2")]
    [InlineData("fast")]
    public void Rules_that_are_activated_too_early_are_dropped_and_begin_after_the_upgrade(string protocol) =>
        (Early with { Protocol = protocol }).HoldsWith("dropped changes", "epochs");

    [Fact]
    public void They_are_also_dropped_beside_a_replica_that_votes_for_everything_if_its_vote_completes_no_quorum() =>
        (Early with
        {
            Script = world =>
            {
                VoteForEverything(world.Nodes[3]);
                return Task.CompletedTask;
            },
        }).HoldsWith("dropped changes", "epochs");

    [Theory]
    [InlineData("hotstuff2")]
    [InlineData("basic")]
    public void If_a_faulty_vote_completes_the_quorum_an_old_program_says_why_it_stops_and_the_chain_resumes_after_its_upgrade(
        string protocol) => (Scenario.Of() with { Protocol = protocol, Script = CompleteTheQuorumAsync }).HoldsWith("epochs");

    private static void VoteForEverything(SimulatedNode node)
    {
        (node.IsByzantine, node.Behaviour) = (true, "double-vote");
        node.Restart();
    }

    private static async Task CompleteTheQuorumAsync(NodeWorld world)
    {
        var (owners, old, hasStopped) = (world.Operator, world.Nodes[2], false);
        VoteForEverything(world.Nodes[3]);
        old.Expects = error =>
        {
            var isOutdated = old.Version == 1 && error.Contains("install a newer binary", StringComparison.Ordinal);
            hasStopped |= isOutdated;
            return isOutdated;
        };
        Upgrade(world.Nodes[0]);
        Upgrade(world.Nodes[1]);

        var draft = NextEpoch.Draft(owners.Current, stateMachineVersion: 2);
        await owners.Process.Run(() => owners.ChangeAsync("version 2", draft, async approved =>
        {
            var forced = new EpochSubmission(world.OptionsOf(owners.Process), approved, 2 * Pause) { Force = true };
            while (!hasStopped)
            {
                await forced.ProposeAsync(TimeSpan.Zero, CancellationToken.None);
                await owners.Process.Delay(Pause);
            }

            // The faulty replica keeps its old program, so the chain needs this one.
            Upgrade(old);
        }));

        var height = world.Chain.LastCommands;
        await world.Workload.WorkAsync(SimulatedProcess.Current, blocks: 4);
        Assert.True(world.Chain.LastCommands > height);
    }

    private static void Upgrade(SimulatedNode node)
    {
        node.Version = 2;
        node.Restart();
    }
}
