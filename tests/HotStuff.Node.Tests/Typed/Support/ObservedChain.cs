using HotStuff.Cluster;
using HotStuff.Crypto;
using HotStuff.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace HotStuff.Typed.Tests.Traced;

/// <summary>The validator r0 of the member alpha, and the observer r1 in a web host that has no grant and no setting for its client.</summary>
internal sealed class ObservedChain(TestCluster cluster) : IAsyncDisposable
{
    private readonly TemporaryDirectory _files = new();
    private readonly TestPorts _ports = TestPorts.Reserve(1);
    private WebApplication? _host;
    private ReplicaKeys? _keys;

    public TestCluster Cluster => cluster;

    public TypedClient Alpha { get; } = new(cluster.As("alpha"));

    public IServiceProvider Services => _host!.Services;

    public TypedClient Observer => Services.GetRequiredService<TypedClient>();

    public ReplicaNode Node => Services.GetRequiredService<ReplicaService>().Replica!.Node;

    public HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false });

    public string Url => _host!.Urls.Single();

    /// <summary>Admits the observer, and does not start it.</summary>
    public static async Task<ObservedChain> CreateAsync()
    {
        var chain = new ObservedChain(await TestCluster.CreateAsync<Shipments>(new() { Replicas = 1, Authorities = ["alpha"] }));
        await chain.Alpha.SendAsync(new Ship("pallet", "factory", 7, "ann"));
        await chain.Cluster.BeginEpochAsync("the observer's epoch", chain.Admit);
        return chain;
    }

    public static async Task<ObservedChain> StartAsync()
    {
        var chain = await CreateAsync();
        await chain.StartObserverAsync();
        await Eventually.Holds(async () => await chain.HealthAsync() is (HealthStatus.Healthy, _));
        return chain;
    }

    public async Task StartObserverAsync(Action<WebApplicationBuilder>? configure = null, Type? machine = null)
    {
        await StopObserverAsync();
        var builder = WebApplication.CreateSlimBuilder(new WebApplicationOptions { ContentRootPath = _files.Path });
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        configure?.Invoke(builder);
        builder.Services.AddReplica(machine ?? typeof(Shipments), options =>
        {
            (options.GenesisFile, options.KeyFile) = (cluster.GenesisFile, _files.File("replica.key"));
            options.Settings["http.enabled"] = options.Settings["commands.enabled"] = "off";
            options.Settings["next-epoch-file"] = _files.File("epoch-1.json");
        }).AddTicker().AddHealthChecks().AddHotStuffReplica();
        var app = _host = builder.Build();
        app.Services.GetRequiredService<ReplicaService>().OwnsProcess = false;
        app.UseRefusals<Problem>(_ => 409);
        app.MapPost("/ship", (Ship ship, RequestId id, TypedClient client) => client.SendAsync(ship, id)).AllowAnonymous();
        app.MapGet("/trace/{item}", (string item, TypedClient client) => client.ReadAsync(new TraceItem(item))).AllowAnonymous();
        app.MapChanges("/changes").AllowAnonymous();
        await app.StartAsync();
    }

    public async Task StopObserverAsync()
    {
        if (Interlocked.Exchange(ref _host, null) is not { } host)
            return;
        await host.StopAsync();
        await host.DisposeAsync();
    }

    /// <summary>Gives the observer's host a grant of alpha, as 0.6.0 required.</summary>
    public void Grant(WebApplicationBuilder builder)
    {
        using var key = ClientKey.Create(builder.Configuration["HotStuffClient:ClientKeyFile"] = _files.File("client.key"));
        GrantFile.Save(builder.Configuration["HotStuffClient:GrantFile"] = _files.File("client.grant"), TestAuthorities.Grant(
            Genesis.Load(cluster.GenesisFile).ChainId, "alpha", key.PublicKey.Span, "service", TestAuthorities.ReadAndWrite, "", expiry: null));
    }

    public Task PromoteAsync() => cluster.BeginEpochAsync("the promotion", current =>
    {
        using var signer = _keys!.CreateSigner();
        return NextEpoch.Draft(current, [.. current.Validators, .. current.Observers]).Approve(signer);
    });

    public Task RemoveAsync() => cluster.BeginEpochAsync("the removal", current => NextEpoch.DraftWithObservers(current, []));

    public async Task<(HealthStatus Status, string Text)> HealthAsync()
    {
        var report = await Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        return (report.Status, string.Join("; ", report.Entries.Values.Select(entry => entry.Description)));
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await StopObserverAsync();
        await cluster.DisposeAsync();
        _ports.Dispose();
        _files.Dispose();
    }

    private NextEpoch Admit(EpochConfiguration current)
    {
        var drafted = new ValidatorChanges { Added = 1, AddsObservers = true }.Make(current);
        ReplicaKeyFile.Save(_files.File("replica.key"), _keys = drafted.ObserverKeys[0]);
        var next = NextEpoch.DraftWithObservers(current, [drafted.Observers[0] with { Address = _ports.AddressOf(0) }]);
        next.Save(_files.File("epoch-1.json"));
        return next;
    }
}
