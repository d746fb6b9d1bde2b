using HotStuff.Client;
using HotStuff.NodeSimulation;

namespace HotStuff.TestKit;

/// <summary>The real clients of an <see cref="ActorCluster"/>, one for each grant and gateway that the test has named.</summary>
internal sealed class ScriptedClients(NodeWorld world, SimulatedProcess process)
{
    private const int MaxPolls = 20;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(1);

    private readonly Dictionary<(ClientCredentials? Caller, int Gateway), Task<IHotStuffClient>> _clients = [];

    public int InFlight { get; private set; }

    public async Task<T> SendAsync<T>(ClientCredentials? caller, int gateway, Func<IHotStuffClient, Task<T>> send)
    {
        var connecting = _clients.GetValueOrDefault((caller, gateway)) ?? (_clients[(caller, gateway)] = ConnectAsync(caller, gateway));
        InFlight++;
        try
        {
            return await send(await connecting);
        }
        finally
        {
            InFlight--;
        }
    }

    /// <summary>Gives later requests new clients, and so new connections. Requests in flight keep theirs.</summary>
    public void Renew() => _clients.Clear();

    // A new client sends as soon as it has a quorum of connections, which may not include the one to its gateway.
    private async Task<IHotStuffClient> ConnectAsync(ClientCredentials? caller, int gateway)
    {
        var client = new ReconnectingClient(
            world.OptionsOf(process) with { Credentials = caller, Gateways = GatewayChoice.Sticky, PreferredGateway = gateway });
        _ = Workload.TryAsync(() => client.StatusAsync(includeDigest: false, MaxPolls * Poll, CancellationToken.None));
        for (var polls = 0; polls < MaxPolls && client.Statistics.Connected < world.Nodes.Count(node => node.Node is not null); polls++)
            await process.Delay(Poll);
        return client;
    }
}
