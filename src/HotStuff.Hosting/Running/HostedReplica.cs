using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting;

/// <summary>A replica with its operator services, as run by <c>hotstuff node</c> and .NET hosts.</summary>
internal sealed class HostedReplica(ReplicaNode node, NodeServices services) : IAsyncDisposable
{
    public const string LogCategory = "HotStuff.Hosting";

    private static readonly TimeSpan ReadyBound = TimeSpan.FromSeconds(5);

    private bool _isGivenUp;

    public ReplicaNode Node => node;

    /// <summary>The replica with its member, such as <c>r3 (gamma)</c>.</summary>
    public string Label => ((IOperatedNode)node).Owners.Label(node.Self);

    /// <summary>Null without an HTTP port.</summary>
    public Web.NodeMetrics? Metrics => services.Metrics;

    /// <summary>Returns once all ports are serving.</summary>
    /// <exception cref="HotStuffException">A setting or a file is wrong.</exception>
    /// <exception cref="Storage.StoreException">The data directory cannot be used.</exception>
    public static async Task<HostedReplica> StartAsync(ReplicaSetup setup, CancellationToken cancellationToken)
    {
        var log = setup.Loggers.CreateLogger(LogCategory);
        var node = await ReplicaNode.StartCheckedAsync(
            NodeEnvironment.Real,
            address => NodeServices.CheckPorts(setup, address),
            setup.Settings with { Log = AkkaLog.To(setup.Loggers) },
            setup.Identity.Genesis,
            setup.Identity.Signer,
            setup.StateMachine,
            loggers: null,
            setup.Misbehave,
            setup.Wrap,
            cancellationToken);
        try
        {
            var services = await NodeServices.StartAsync(node, setup, log, cancellationToken);
            // A long replay of blocks must not delay the host's health checks.
            await SayReadyAsync(node, log).WaitAsync(ReadyBound, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return new HostedReplica(node, services);
        }
        catch
        {
            await node.StopAsync();
            throw;
        }
    }

    /// <exception cref="TimeoutException">The node exceeded the bound and is still stopping.</exception>
    public async Task StopAsync(TimeSpan bound, CancellationToken cancellationToken = default)
    {
        Node.AnnounceShutdown();
        await services.DisposeAsync();
        _isGivenUp = true;
        await Node.StopAsync().WaitAsync(bound, cancellationToken);
        _isGivenUp = false;
    }

    public async ValueTask DisposeAsync()
    {
        await services.DisposeAsync();
        // Do not wait again after StopAsync timed out.
        if (!_isGivenUp)
            await Node.StopAsync();
    }

    /// <summary>The actors restore the state after the ports have opened, and may still fail.</summary>
    private static async Task SayReadyAsync(ReplicaNode node, ILogger log)
    {
        if (!await node.HasStartedAsync())
            return;
        var address = node.Description.Address;
        log.Ready(node.Genesis.ToString(), Environment.ProcessId, address.At(address.Ports.Client));
    }
}
