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
    public void A_chain_is_restored_at_new_addresses_to_before_an_epoch() => Scenario.Of(NodeFaults.Disaster)
        .With(plan => plan with { LosesAddresses = true, Mishap = Mishap.LostEpoch })
        .HoldsWith("new sites", "restores to before an epoch");

    [Fact]
    public void A_replacement_joins_at_the_address_of_its_predecessor_long_after_that_has_gone() => (Scenario.Of() with
    {
        RecoveryBound = TimeSpan.FromMinutes(3),
        Script = async world =>
        {
            var (process, owners, lost) = (SimulatedProcess.Current, world.Operator, world.Nodes[3]);
            var (address, keys) = (lost.Address, owners.NewKeys(new Consensus.ReplicaId(4)));
            lost.ShutDown(losesPower: false);
            lost.Leave();
            world.Network.Move(lost.Machine, System.Net.IPAddress.Parse("10.2.2.2"));
            // The search for the missing peer has backed off by then.
            await process.Delay(TimeSpan.FromSeconds(95));
            var draft = NextEpoch.Draft(owners.Current, owners.Current.Validators.SetItem(3, Operator.Describe(keys) with { Address = address }));
            var successor = world.AddNode(keys, draft);
            world.Network.Move(successor.Machine, System.Net.IPAddress.Parse(address.Host));

            successor.Start();
            owners.Enqueue("a replacement", () => owners.ChangeAsync("r4 replaces r3", draft));

            await process.Delay(TimeSpan.FromSeconds(20));
            Assert.Equal(1, successor.Node!.Configuration.Epoch.Number);
        },
    }).HoldsWith("epochs");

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
