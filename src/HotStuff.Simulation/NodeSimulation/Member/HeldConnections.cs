using System.Net.Sockets;
using HotStuff.Cluster;

namespace HotStuff.NodeSimulation;

/// <summary>
/// Fills a replica's consensus port with connections that a hostile member has authenticated, and takes the room that becomes free when
/// another replica restarts.
/// </summary>
internal sealed class HeldConnections(NodeWorld world, SimulatedNode node, SimulatedProcess process)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    public async Task RunAsync()
    {
        var others = world.Nodes.Where(other => other != node).ToList();
        var pair = process.Machine.Dice.Some(2, others.Count);
        var (target, restarted) = (others[pair[0]], others[pair[1]]);
        await process.Delay(process.Machine.Dice.Between(world.Plan.Healed / 8, world.Plan.Healed / 2));
        await OpenAsync(target, target.Settings.Consensus.MaxConnections);
        world.Note($"{node.Id} has tried to fill the consensus port of {target.Id}, and {restarted.Id} restarts");
        var comeBack = restarted.ShutDown(losesPower: false);
        await process.Delay(TimeSpan.FromMilliseconds(200));
        await OpenAsync(target, count: 8);
        comeBack();
    }

    private async Task OpenAsync(SimulatedNode target, int count)
    {
        for (; count > 0 && (await node.PeersAsync(process))?.Find(target.Id) is { } peer; count--)
        {
            var address = target.Address;
            world.Launch(process, () => HoldAsync(address, peer.Own));
            await process.Delay(Pause);
        }
    }

    private async Task HoldAsync(ReplicaAddress target, UInt128 token)
    {
        try
        {
            var link = new IdleLink((SimulatedStream)await process.ConnectAsync(target.Host, target.Ports.Consensus, default));
            var held = link.HoldAsync(node.Address);
            // Without TLS, any message with the link's token authenticates a connection.
            link.Send(target, WireEncoder.Encode(new BlockResponse(token, node.Id, Request: 1, [], More: false)));
            world.Count("idle connections");
            await held;
        }
        catch (SocketException)
        {
            // The replica is down.
        }
    }
}
