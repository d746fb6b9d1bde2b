using HotStuff.Client;
using HotStuff.Hosting;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace HotStuff.TestKit;

/// <summary>Tests of a service's web API with <c>WebApplicationFactory</c>.</summary>
public static class WebTestExtensions
{
    /// <summary>Replaces the host's replica and client, so that it uses no ports or files. Its other services stay as they are.</summary>
    /// <param name="builder">The builder of <c>WithWebHostBuilder</c> or <c>ConfigureWebHost</c>.</param>
    /// <param name="client">
    /// A client of an <see cref="InMemoryClient"/> or a <see cref="TestCluster"/>, which the test disposes. By default, the host acts for
    /// the member <c>developer</c> on its own chain in memory, with the latest version of its state machine.
    /// </param>
    public static IWebHostBuilder UseTestChain(this IWebHostBuilder builder, IHotStuffClient? client = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        // Only settings reach Program.cs before its UseDevelopmentChain, which creates no files if a genesis file is named.
        return builder.UseSetting("HotStuff:GenesisFile", "genesis.json").ConfigureServices(services => services
            .AddSingleton<NoReplica>()
            .Add(client is null ? ServiceDescriptor.Singleton<IHotStuffClient>(InMemory) : ServiceDescriptor.Singleton(client)));
    }

    private static InMemoryClient InMemory(IServiceProvider services)
    {
        var machine = services.GetService<ReplicaService>()?.StateMachine()
            ?? throw new TestKitException("this host has no state machine: pass a client to UseTestChain, such as an InMemoryClient");
        return new InMemoryClient(machine).As("developer", name: "service");
    }
}
