using HotStuff.Offline;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HotStuff.Hosting;

/// <summary>
/// Under <c>hotstuff up</c>, reports that the host has started, and stops it when standard input ends. Windows has no signal for that.
/// </summary>
internal sealed class SupervisedHost(IHostApplicationLifetime host, IServer? server = null) : IHostedService
{
    public const string Variable = "HOTSTUFF_SUPERVISED";

    /// <summary>Marks the line of the <see cref="ProgramChannel"/> that has the addresses of the host's web server, if any.</summary>
    public const string Started = "hotstuff-started:";

    public static void AddIfAsked(IServiceCollection services)
    {
        if (Environment.GetEnvironmentVariable(Variable) is not null)
            services.AddHostedService<SupervisedHost>();
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        ParentPipe.Watch(host.StopApplication);
        _ = host.ApplicationStarted.Register(() =>
            ProgramChannel.WriteLine(Started + string.Join(' ', server?.Features.Get<IServerAddressesFeature>()?.Addresses ?? [])));
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
