namespace HotStuff.NodeSimulation.Tests;

[Trait("Run", "long")]
public sealed class SurvivingCopyTests
{
    [Theory]
    [InlineData(nameof(Survivors.Archive))]
    [InlineData(nameof(Survivors.Observer))]
    public void One_surviving_copy_restores_more_than_the_backup_after_a_key_rotation(string copy) =>
        Scenario.Of(Tactics.None, LifeEvent.KeyRotation, LifeEvent.Disaster)
            .With(plan => plan with { Survivors = Enum.Parse<Survivors>(copy) | Survivors.WithoutBackup })
            .HoldsWith("restores without a backup", "blocks restored beyond the backup", "forged copies");

    [Fact]
    public void An_observer_that_is_left_running_in_a_lost_epoch_stops_although_the_restored_chain_is_busy()
    {
        // No watcher runs, because the observer shows the lost blocks until it stops.
        var spec = Scenario.Of(NodeFaults.LifeCycle).With(
            plan => plan with { Events = [LifeEvent.Disaster], Mishap = Mishap.LostEpoch, ForgetsObserver = true, IsWatched = false });

        // In about half of the seeds, a periodic reminder arrives before the chain is busy.
        var runs = Enumerable.Range(1, 6).Select(seed => NodeWorld.Run(seed, spec));

        Assert.All(runs, run => Assert.Equal((null, 1), (run.Violation, run.Counts.GetValueOrDefault("forgotten observers"))));
    }

    [Fact]
    public void The_blocks_that_the_owners_gave_up_do_not_return_with_a_hostile_copy_in_the_next_restore() =>
        Scenario.Of(Tactics.None, LifeEvent.Disaster, LifeEvent.Disaster)
            .With(plan => plan with { Survivors = Survivors.DataDirectory | Survivors.Archive | Survivors.EarlierHeight })
            .HoldsWith("restores to an earlier height", "abandoned copies", "audits");
}
