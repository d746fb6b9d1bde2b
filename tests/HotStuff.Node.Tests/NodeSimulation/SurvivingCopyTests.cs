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
    public void After_a_power_failure_the_data_directories_alone_restore_the_chain_without_the_lost_writes() =>
        Scenario.Of(NodeFaults.Salvage).With(plan => plan with { Durability = Storage.Durability.Os })
            .HoldsWith("salvages", "restores without a backup", "lost commands");

    [Fact]
    public void The_blocks_that_the_owners_gave_up_do_not_return_with_a_hostile_copy_in_the_next_restore() =>
        Scenario.Of(Tactics.None, LifeEvent.Disaster, LifeEvent.Disaster)
            .With(plan => plan with { Survivors = Survivors.DataDirectory | Survivors.Archive | Survivors.EarlierHeight })
            .HoldsWith("restores to an earlier height", "abandoned copies", "audits");
}
