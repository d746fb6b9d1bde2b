using HotStuff.Client;
using Microsoft.Extensions.Hosting;

namespace HotStuff.Hosting;

/// <summary>Creates the client at startup, without connecting, so that invalid settings fail before the first command.</summary>
internal sealed class ClientCheck(IHotStuffClient client) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        _ = client;
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
