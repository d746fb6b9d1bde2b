using HotStuff.Crypto;

namespace HotStuff.NodeSimulation.Tests;

[Trait("Run", "long")]
public sealed class NewAddressTests
{
    [Fact]
    public void A_chain_with_later_members_and_observers_comes_back_at_new_addresses_despite_old_notices() =>
        Scenario.Of(Tactics.Notices, LifeEvent.Replacement, LifeEvent.Observers, LifeEvent.Disaster)
            .With(plan => plan with { LosesAddresses = true })
            .HoldsWith("new sites", "old notices from a wrong clock");

    [Fact]
    public void A_replica_with_an_empty_disk_starts_at_the_address_of_the_latest_epoch_that_it_knows() => (Scenario.Of() with
    {
        Script = async world =>
        {
            var (process, owners, moved) = (SimulatedProcess.Current, world.Operator, world.Nodes[3]);
            var comeBack = moved.ShutDown(losesPower: false);
            var draft = ReplicaMoves.Parse("test", ["3=10.2.2.2"]).ListIn(NextEpoch.Draft(owners.Current), owners.Current);
            owners.Enqueue("a move", () => owners.ChangeAsync("a move", draft));
            await world.WaitAsync(process, () => owners.IsBusy ? "the epoch" : null);

            world.Network.Move(moved.Machine, System.Net.IPAddress.Parse("10.2.2.2"));
            (moved.Drive, moved.Joins) = (new Drive(world.Genesis.ChainId), draft);
            comeBack();

            await world.WaitAsync(process, () => moved.Node?.Configuration.Epoch.Number == 1 ? null : "the replica to catch up");
        },
    }).HoldsWith("epochs");
}
