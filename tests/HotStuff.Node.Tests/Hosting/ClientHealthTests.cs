using System.Net;
using HotStuff.Client.Tests.Support;
using HotStuff.Hosting.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace HotStuff.Hosting.Tests;

[Trait("Run", "long")]
public sealed class ClientHealthTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_host_is_unhealthy_while_its_client_reaches_too_few_replicas_and_names_them(bool isWrapped)
    {
        await using var cluster = await FakeCluster.StartAsync();
        using var files = new TemporaryDirectory();
        cluster.Genesis.Save(files.File("genesis.json"));
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { ContentRootPath = files.Path });
        builder.Services.AddHotStuffClient().AddHealthChecks();
        if (isWrapped)
            Typed.Tests.Wrapper.Decorate(builder.Services);
        using var host = builder.Build();
        var health = host.Services.GetRequiredService<HealthCheckService>();
        await cluster[0].DisposeAsync();
        await cluster[1].DisposeAsync();
        await BecomesAsync(HealthStatus.Healthy);

        var port = cluster[2].Listener.LocalEndPoint.Port;
        await cluster[2].DisposeAsync();
        await BecomesAsync(HealthStatus.Unhealthy);
        var reason = (await health.CheckHealthAsync()).Entries["hotstuff-connections"].Description;
        Assert.Matches($"1 replicas are connected, 2 are needed: r0 at .*r2 at 127.0.0.1:{port}: ", reason);

        await cluster[2].StartAsync(cluster.ListenerOptions(2) with { Port = port });
        await BecomesAsync(HealthStatus.Healthy);

        Task BecomesAsync(HealthStatus status) => Eventually.Holds(async () => (await health.CheckHealthAsync()).Status == status);
    }

    [PlatformFact(Needs.SecondLoopback)]
    [Trait("Run", "long")]
    public async Task A_ready_replica_does_not_hide_that_the_clients_of_its_host_have_never_connected()
    {
        using var chain = new TestChain();
        var settings = chain.Settings();
        settings["HotStuff:Http:Enabled"] = settings["HotStuff:Http:Gateway"] = "on";
        settings["HotStuff:Gateway:Host"] = "127.0.0.2";
        using var host = chain.Host(settings, services => services.AddHealthChecks().AddHotStuffReplica());
        await host.StartAsync();
        var health = host.Services.GetRequiredService<HealthCheckService>();
        await Eventually.Holds(async () =>
            (await health.CheckHealthAsync()).Entries["hotstuff"].Description?.StartsWith("its HTTP gateway", StringComparison.Ordinal) == true);

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var response = await http.GetAsync($"http://127.0.0.1:{chain.Genesis.Validators[0].Address.Ports.Http}/readyz");

        Assert.Equal(HealthStatus.Unhealthy, (await health.CheckHealthAsync()).Status);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.Contains("its HTTP gateway reaches too few", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }
}
