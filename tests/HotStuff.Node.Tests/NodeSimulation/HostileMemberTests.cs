namespace HotStuff.NodeSimulation.Tests;

[Trait("Run", "long")]
public sealed class HostileMemberTests
{
    [Fact]
    public void A_replica_that_catches_up_ignores_a_checkpoint_of_the_abandoned_history_and_so_does_a_backup() =>
        Scenario.Of(Tactics.OldCheckpoints, LifeEvent.Disaster, LifeEvent.Backup).With(plan => plan with { LostBlocks = 80 })
            .HoldsWith("abandoned checkpoints offered", "replicas left behind", "SnapshotFetched");

    [Fact]
    public void Lost_commands_do_not_run_when_their_batches_and_proposals_are_sent_again() =>
        Scenario.Of(Tactics.OldBatches | Tactics.OldMessages, LifeEvent.Disaster)
            .HoldsWith("lost commands", "lost batches offered", "old messages offered");

    [Fact]
    public void The_old_history_ends_at_the_approved_block_although_a_member_starts_with_its_old_disk() =>
        Scenario.Of(Tactics.OldDisk, LifeEvent.Disaster).HoldsWith("lost commands", "disasters");

    [Theory]
    [InlineData(nameof(Mishap.LostEpoch), "restores to before an epoch")]
    [InlineData(nameof(Mishap.RepeatedRestore), "restores to before an epoch")]
    [InlineData(nameof(Mishap.WithdrawnRestore), "unused restores offered")]
    public void A_member_gains_nothing_from_what_the_owners_have_signed_for_another_history(string mishap, string reached) =>
        Scenario.Of(Tactics.OldDisk | Tactics.OldMessages | Tactics.OldBatches, LifeEvent.Disaster)
            .With(plan => plan with { Mishap = Enum.Parse<Mishap>(mishap) }).HoldsWith(reached, "disasters");

    [Fact]
    public void A_restarted_replica_connects_although_a_member_holds_idle_connections() =>
        Scenario.Of(Tactics.Connections).HoldsWith("idle connections");

    [Fact]
    public void The_drafts_and_notices_of_one_member_cause_no_traffic_and_do_not_prevent_a_replacement() =>
        Scenario.Of(Tactics.Guests | Tactics.Notices, LifeEvent.Replacement).HoldsWith("guests drafted", "hostile notices", "admissions");

    [Fact]
    public void No_handover_keeps_the_approvals_that_a_member_has_invented() =>
        Scenario.Of(Tactics.Padding, LifeEvent.KeyRotation).HoldsWith("padded changes");

    [Fact]
    public void A_removed_member_that_keeps_running_gets_no_later_block_or_digest() =>
        Scenario.Of(Tactics.Notices, LifeEvent.Replacement, LifeEvent.Backup).HoldsWith("faulty replicas removed");

    [Theory]
    [InlineData("extreme drafts rejected")]
    [InlineData("extreme drafts approved")]
    public void An_extreme_draft_is_either_noticed_in_the_review_or_can_be_undone(string outcome) =>
        Scenario.Of(Tactics.ExtremeDrafts).HoldsWith(outcome);

    [Fact]
    public void A_quorum_that_approves_blindly_gives_no_identity_away_with_new_keys() =>
        Scenario.Of(Tactics.Takeover, LifeEvent.KeyRotation).With(plan => plan with { HasAuthorities = true })
            .HoldsWith("takeovers rejected", "takeovers not signed");

    [Fact]
    public void A_quorum_that_approves_a_salvage_blindly_gives_no_identity_away() =>
        Scenario.Of(Tactics.Takeover, LifeEvent.Disaster).With(plan => plan with { HasAuthorities = true })
            .HoldsWith("takeovers in a salvage rejected");

    [Fact]
    public void The_flood_of_a_client_without_a_grant_stays_out_of_blocks() =>
        Scenario.OfFloodingStranger.HoldsWith("batches far beyond a stranger's budget");
}
