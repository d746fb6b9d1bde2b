using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting;

/// <summary>A replica with its operator services, as run by <c>hotstuff node</c> and .NET hosts.</summary>
internal sealed class HostedReplica(ReplicaNode node, Task<NodeServices> services) : IAsyncDisposable
{
    public const string LogCategory = "HotStuff.Hosting";

    private static readonly TimeSpan ReadyBound = TimeSpan.FromSeconds(5);

    private bool _isGivenUp;

    public ReplicaNode Node => node;

    /// <summary>The replica with its member, such as <c>r3 (gamma)</c>.</summary>
    public string Label => ((IOperatedNode)node).Owners.Label(node.Self);

    /// <summary>Completes once all ports are serving. If one cannot be opened, it fails, and the caller must dispose the replica.</summary>
    public Task<NodeServices> Serving => services;

    /// <summary>Returns once the replica can commit. The management cluster, the page and the operator port then start beside it.</summary>
    /// <exception cref="HotStuffException">A setting or a file is wrong.</exception>
    /// <exception cref="Storage.StoreException">The data directory cannot be used.</exception>
    public static async Task<HostedReplica> StartAsync(ReplicaSetup setup, CancellationToken cancellationToken)
    {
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
        return new HostedReplica(node, Task.Run(() => ServeAsync(node, setup, cancellationToken), CancellationToken.None));
    }

    /// <exception cref="TimeoutException">The node exceeded the bound and is still stopping.</exception>
    public async Task StopAsync(TimeSpan bound, CancellationToken cancellationToken = default)
    {
        Node.AnnounceShutdown();
        await CloseServicesAsync();
        _isGivenUp = true;
        await Node.StopAsync().WaitAsync(bound, cancellationToken);
        _isGivenUp = false;
    }

    public async ValueTask DisposeAsync()
    {
        await CloseServicesAsync();
        // Do not wait again after StopAsync timed out.
        if (!_isGivenUp)
            await Node.StopAsync();
    }

    private static async Task<NodeServices> ServeAsync(ReplicaNode node, ReplicaSetup setup, CancellationToken cancellationToken)
    {
        var log = setup.Loggers.CreateLogger(LogCategory);
        node.JoinOps();
        var services = await NodeServices.StartAsync(node, setup, log, cancellationToken);
        // A long replay of blocks must not delay the end of the host's start.
        await SayReadyAsync(node, log).WaitAsync(ReadyBound, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return services;
    }

    private async Task CloseServicesAsync()
    {
        await ((Task)services).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (services.IsCompletedSuccessfully)
            await (await services).DisposeAsync();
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
