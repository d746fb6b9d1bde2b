using Akka.Cluster;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Akka.Streams.Dsl;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.Hosting;
using HotStuff.Typed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace HotStuff.Samples.Tests.AkkaApplication;

/// <summary>A real replica in a host that also has its own Akka.Cluster.</summary>
[Trait("Run", "long")]
public sealed class ShopHostTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public ShopHostTests()
    {
        var ports = PortPlan.From(FreePorts.BasePort(1));
        var (genesis, keys) = KeyGenerator.Create("shop", replicas: 1, address: ports.Local);
        ReplicaKeyFile.Save(_directory.File("replica.key"), keys[0]);
        genesis.Save(_directory.File("genesis.json"));
    }

    [Fact]
    public async Task An_actor_sends_commands_and_a_projection_resumes_after_a_restart_of_the_host()
    {
        ReservedItems model;
        using (var host = await StartAsync())
        {
            model = new ReservedItems(host.Services.GetRequiredService<TypedClient>());
            Assert.Equal(1, await AskAsync(host, new Reserve("a", 1)));
            var refusal = await Assert.ThrowsAsync<RefusedException>(() => AskAsync(host, new Reserve("b", 0)));
            Assert.True(refusal.Is(WarehouseProblem.NoItems));
            Assert.Equal(1, (await ProjectOneAsync(host, model)).Number);
            await host.StopAsync().Soon();
        }

        using var restarted = await StartAsync();
        var next = ProjectOneAsync(restarted, model);
        Assert.Equal(1, await AskAsync(restarted, new Reserve("a", 1)));
        Assert.Equal(11, await AskAsync(restarted, new Reserve("c", 10)));

        Assert.Equal(2, (await next).Number);
        Assert.Equal((11, 0), (model.Stored.Total, model.Rebuilds));

        // After a restore, a subscriber can be ahead of the chain.
        var ahead = new ReservedItems(restarted.Services.GetRequiredService<TypedClient>()) { Stored = (1000, "3-0000000000000001") };
        await ProjectOneAsync(restarted, ahead);
        Assert.Equal(model.Stored, ahead.Stored);
        await restarted.StopAsync().Soon();
    }

    [Fact]
    public async Task Downing_the_member_of_the_application_stops_the_host_and_its_replica()
    {
        using var host = await StartAsync();
        var cluster = Akka.Cluster.Cluster.Get(host.Services.GetRequiredService<ActorSystem>());
        await Eventually.Holds(() => cluster.State.Members.Any(member => member.Status == MemberStatus.Up));
        Assert.Equal(1, await AskAsync(host, new Reserve("a", 1)));

        cluster.Down(Assert.Single(cluster.State.Members).Address);

        await host.WaitForShutdownAsync().Soon();
        Assert.False(await IsAsync(host, "live"));
    }

    [Fact]
    public async Task A_paused_rule_makes_callers_time_out_and_still_runs_once()
    {
        var (reached, resumed) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new TaskCompletionSource());
        using var host = await StartAsync(() =>
        {
            reached.TrySetResult();
            resumed.Task.Wait(Eventually.Deadline);
        });
        var patient = AskAsync(host, new Reserve("a", 1));
        await reached.Task.Soon();

        var impatient = new TypedClient(host.Services.GetRequiredService<IHotStuffClient>()) { Patience = TimeSpan.FromMilliseconds(100) };
        var timeout = Assert.ThrowsAsync<HotStuffClientException>(() => impatient.SendAsync(new Reserve("a", 1), "a"));
        await Eventually.Holds(async () => !await IsAsync(host, "ready"));
        Assert.True((await timeout).MayHaveRun);
        Assert.True(await IsAsync(host, "live"));
        resumed.SetResult();

        Assert.Equal(1, await patient);
        Assert.Equal(11, await AskAsync(host, new Reserve("b", 10)));
        await Eventually.Holds(() => IsAsync(host, "ready"));
        await host.StopAsync().Soon();
    }

    public void Dispose() => _directory.Dispose();

    private static Task<int> AskAsync(IHost host, Reserve reserve) =>
        host.Services.GetRequiredService<ActorRegistry>().Get<Orders>().Ask<int>(reserve, Eventually.Deadline);

    private static Task<ChangePosition> ProjectOneAsync(IHost host, IReadModel model) =>
        Projection.Create(host.Services.GetRequiredService<TypedClient>(), model)
            .RunWith(Sink.First<ChangePosition>(), host.Services.GetRequiredService<ActorSystem>()).Soon();

    private static async Task<bool> IsAsync(IHost host, string tag)
    {
        var report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(check => check.Tags.Contains(tag));
        return report.Status == HealthStatus.Healthy;
    }

    private async Task<IHost> StartAsync(Action? breakpoint = null)
    {
        var port = FreePorts.BasePort(1);
        string[] seeds = [$"akka.tcp://shop@127.0.0.1:{port}"];
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(
            new() { ContentRootPath = _directory.Path, Args = ["--HotStuffClient:Patience=00:30:00"] });
        builder.Services.AddTransient(_ => new Warehouse(breakpoint));

        builder.Services.AddTypedReplica<Warehouse>();
        builder.Services.AddAkka("shop", akka => akka
            .WithRemoting("127.0.0.1", port)
            .WithClustering(new ClusterOptions { SeedNodes = seeds })
            .WithActors((system, registry, resolver) => registry.Register<Orders>(system.ActorOf(resolver.Props<Orders>()))));

        builder.Services.AddHealthChecks().AddHotStuffReplica();
        var host = builder.Build();
        await host.StartAsync().Soon();
        return host;
    }
}
