using HotStuff.Client;
using HotStuff.Configuration;

namespace HotStuff.NodeSimulation;

/// <summary>The machines on which the owners bring a lost chain back. If the plan says so, they all have new addresses.</summary>
internal sealed class NewSite(NodeWorld world, IReadOnlyList<SimulatedNode> nodes)
{
    // Each disaster begins an epoch, so no address is used twice.
    private readonly int _network = world.Operator.Epochs.Count;

    private ReplicaMoves Moves => ReplicaMoves.Parse("the new site", nodes.Select(node => $"{node.Id.Index}={HostOf(node)}"));

    /// <summary>The options of a client that knows the site in advance, and must use the old addresses until the disaster.</summary>
    public ClientOptions OptionsOf(SimulatedProcess process, EpochChain epochs) => world.Plan.LosesAddresses
        ? world.OptionsOf(process) with { Genesis = world.Genesis.Trusting(epochs.Since(Epoch.Genesis)).With(Moves) }
        : world.OptionsOf(process);

    /// <summary>Moves the stopped nodes, and hands out the file of <c>hotstuff addresses</c>.</summary>
    public void MoveIn()
    {
        if (!world.Plan.LosesAddresses)
            return;
        world.Note($"the nodes get new addresses: {string.Join(", ", Moves.Entries)}");
        world.Count("new sites");
        ReplayOldNotices(world.NewProcess("collector of notices"));
        foreach (var node in nodes)
        {
            world.Network.Move(node.Machine, System.Net.IPAddress.Parse(HostOf(node)));
            node.Settings = node.Settings with { MovedTo = null };
        }

        world.Operator.Distribute(Moves);
    }

    /// <summary>Anyone may have kept the notices of the old addresses, including those that were signed with a wrong clock.</summary>
    private void ReplayOldNotices(SimulatedProcess process)
    {
        var (dice, now) = (process.Machine.Dice, process.Time.GetUtcNow());
        var notices = nodes.Where(_ => dice.Chance(500))
            .Select(node => AddressNotice.Create(node.Keys[^1], world.Genesis.ChainId, node.Address, now.AddYears(dice.Below(2))))
            .ToList();
        world.Count("old notices from a wrong clock", notices.Count(notice => notice.Number > now.ToUnixTimeMilliseconds()));
        world.Launch(process, async () =>
        {
            await process.Delay(dice.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(3)));
            await HotStuffClient.ExchangeAddressesAsync(world.OptionsOf(process), notices, TimeSpan.FromSeconds(2));
        });
    }

    private string HostOf(SimulatedNode node) => $"10.3.{_network}.{node.Id.Index + 1}";
}
