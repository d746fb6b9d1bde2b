using HotStuff.Client;
using HotStuff.Transport;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting;

/// <summary>Reports the grant of a host's client in the host's log and metrics, and its health among the replica's findings.</summary>
internal sealed class HostedGrant(
    IHotStuffClient client, ClientHealth health, ILoggerFactory loggers, IHostApplicationLifetime host, ReplicaService? replica = null)
    : IHostedService, IDisposable
{
    private CredentialWatch? _watch;

    private IOperatedNode? Node => replica?.Replica?.Node;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        // The replica may start after this service.
        if (ClientCapabilities.Of(client).Reconnecting is { Options.Credentials: { } credentials })
            _ = host.ApplicationStarted.Register(() => Watch(credentials));
        _ = host.ApplicationStarted.Register(() => Node?.OwnClients.Host.Watch(health));
        _ = host.ApplicationStopping.Register(() => Node?.OwnClients.Host.Watch(client: null));
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => _watch?.Dispose();

    private void Watch(ClientCredentials credentials)
    {
        var log = loggers.CreateLogger(HostedReplica.LogCategory);
        _watch = credentials.CreateWatch(log.CredentialProblem, log.CredentialRenewed);
        if (Node is { } node)
            _watch.PublishIn(node.Expiries);
        else
            _watch.PublishAs(credentials.Grant.Name);
    }
}
