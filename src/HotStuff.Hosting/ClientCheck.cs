using HotStuff.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting;

/// <summary>Creates the client at startup, without connecting, so that invalid settings fail before the first command.</summary>
internal sealed class ClientCheck(IHotStuffClient client, IConfiguration configuration, ILoggerFactory loggers) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        _ = client;
        ClientSection.Warn(configuration, loggers.CreateLogger(HostedReplica.LogCategory));
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
