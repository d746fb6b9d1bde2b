using System.Net;
using HotStuff.Cluster;
using HotStuff.Hosting;
using HotStuff.Typed.Tests.Traced;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace HotStuff.Typed.Tests;

/// <summary>The host of an observer reads its own replica, beside a real validator.</summary>
[Trait("Run", "long")]
public sealed class ObserverHostTests
{
    private static readonly TraceItem Pallet = new("pallet");

    [Fact]
    public async Task A_regulator_traces_an_item_while_all_validators_are_down_and_after_its_own_restart()
    {
        await using var chain = await ObservedChain.StartAsync();
        await chain.Alpha.SendAsync(new Ship("pallet", "shop", 9));
        await Eventually.Holds(async () => (await chain.Observer.QueryAsync(Pallet)).Length == 2);
        var before = await chain.Observer.QueryOwnReplicaAsync(Pallet);
        Assert.True(before.IsFollowing);
        Assert.InRange(DateTimeOffset.UtcNow - before.Time!.Value, TimeSpan.Zero, Eventually.Deadline);

        await chain.Cluster.KillAsync(0);
        // A worker that is added before the replica starts before it.
        var early = new TaskCompletionSource<string[]>();
        await chain.StartObserverAsync(builder => builder.Services.AddHostedService(
            services => new Worker(async () => early.SetResult(await services.GetRequiredService<TypedClient>().ReadAsync(Pallet)))));

        Assert.Equal(["factory", "shop"], await early.Task.Soon());
        using var response = await chain.Http.GetAsync($"{chain.Url}/trace/pallet");
        var own = await chain.Observer.QueryOwnReplicaAsync(Pallet);
        Assert.Equal("""["factory","shop"]""", await response.Content.ReadAsStringAsync());
        Assert.Equal(
            ($"{own.Height}", own.Time, "false"),
            (Header("Height"), DateTimeOffset.Parse(Header("Time"), provider: null), Header("Following")));
        Assert.InRange(own.Height, before.Height, long.MaxValue);
        Assert.Equal(["alpha"], (await chain.Observer.GetOwnersAsync()).Select(owner => owner.Name));
        Assert.Equal(2, (await chain.Observer.ReadWithNumberAsync(Pallet)).LastChange.Number);
        var copy = new TableCopy();
        await copy.FollowAsync(chain.Observer.Client, update => update.IsConsistent);
        Assert.Contains("factory shop", Assert.Single(copy.Rows), StringComparison.Ordinal);
        await Eventually.Holds(async () => await chain.HealthAsync() is (HealthStatus.Degraded, _));

        string Header(string name) => Assert.Single(response.Headers.GetValues($"HotStuff-{name}"));
    }

    [Fact]
    public async Task An_observer_submits_nothing_and_its_client_never_connects()
    {
        await using var chain = await ObservedChain.StartAsync();
        using var post = new HttpRequestMessage(HttpMethod.Post, $"{chain.Url}/ship")
        {
            Content = JsonContent.Create(new { item = "pallet", place = "dump", cents = 1 }),
            Headers = { { "Idempotency-Key", "once" } },
        };

        using var refused = await chain.Http.SendAsync(post);

        Assert.Equal(HttpStatusCode.Forbidden, refused.StatusCode);
        Assert.Contains("an observer only reads its own replica", await refused.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        await AssertFailsAsync(chain.Observer.ReadWithReceiptAsync(Pallet), ClientFailure.Denied, "receipts");
        await AssertFailsAsync(chain.Observer.ForUser("ann").ReadAsync(new GetPrice("pallet")), ClientFailure.Denied, "this is not yours");
        Assert.Equal("True observer:r1 observer:r1", await chain.Observer.ReadAsync(new WhoAmI()));
        Assert.Equal(["factory"], await chain.Observer.ReadAsync(Pallet));
        Assert.Equal(0, chain.Observer.Client.Statistics.Connected);
    }

    [Fact]
    public async Task An_observers_host_runs_a_subscriber_that_is_added_before_its_replica()
    {
        await using var chain = await ObservedChain.CreateAsync();
        var rows = new RowTexts();
        await chain.StartObserverAsync(builder => builder.Services.AddSingleton(rows).AddSubscriber<RowTexts>());

        await chain.Alpha.SendAsync(new Ship("pallet", "shop", 9));

        await Eventually.Holds(() => rows.Any(row => row.Contains("factory shop", StringComparison.Ordinal)));
        await Eventually.Holds(async () => await chain.HealthAsync() is (HealthStatus.Healthy, _));
        Assert.Null(await chain.Observer.GetSelfAsync());
    }

    [Fact]
    public async Task An_observers_subscribers_get_changes_across_an_epoch_change()
    {
        await using var chain = await ObservedChain.StartAsync();
        using var events = new StreamReader(await chain.Http.GetStreamAsync($"{chain.Url}/changes"));
        await using var changes = chain.Observer.ChangesAsync().GetAsyncEnumerator();
        Assert.True(await changes.MoveNextAsync().Soon());
        Assert.StartsWith($"id: {changes.Current.Position}", await events.ReadLineAsync().Soon(), StringComparison.Ordinal);
        var next = changes.MoveNextAsync();

        await chain.Cluster.ReplaceAuthorityAsync("alpha");
        await new TypedClient(chain.Cluster.As("alpha")).SendAsync(new Ship("crate", "port", 1));

        Assert.True(await next.Soon());
        Assert.True(changes.Current.Is<Ship>(out var ship) && ship.Item == "crate");
        await Eventually.Holds(async () => await events.ReadLineAsync().Soon() == "event: Ship");
    }

    [Fact]
    public async Task A_position_ahead_of_an_observer_is_awaited_and_one_of_another_history_is_rejected()
    {
        await using var chain = await ObservedChain.StartAsync();
        await chain.StopObserverAsync();
        await chain.Alpha.SendAsync(new Ship("crate", "port", 1));
        var (_, ahead) = await chain.Alpha.ReadWithNumberAsync(new WhoAmI());
        await chain.Alpha.SendAsync(new Ship("box", "port", 1));
        await chain.Cluster.KillAsync(0);
        await chain.StartObserverAsync();

        var next = chain.Observer.ChangesAsync(ahead).FirstAsync();
        Assert.Empty(await chain.Observer.ReadAsync(new TraceItem("crate")));
        await chain.Cluster.StartAsync(0);

        Assert.Equal(ahead.Number + 1, (await next.Soon()).Number);
        foreach (var lost in (ChangePosition[])[new(ahead.Number, ahead.History + 1), new(99, ahead.History)])
            Assert.True((await Assert.ThrowsAsync<ChangesGoneException>(() => chain.Observer.ChangesAsync(lost).FirstAsync().Soon())).IsOtherHistory);
    }

    [Fact]
    public async Task A_new_observer_answers_nothing_until_it_has_reached_its_first_epoch()
    {
        await using var chain = await ObservedChain.CreateAsync();
        await chain.Cluster.KillAsync(0);
        await chain.StartObserverAsync(builder => builder.Configuration["HotStuffClient:OverallTimeout"] = "200 ms");

        await AssertFailsAsync(chain.Observer.ReadAsync(Pallet), ClientFailure.ReplicaUnavailable, "has not caught up");
        var health = await chain.HealthAsync();
        Assert.Equal(HealthStatus.Unhealthy, health.Status);
        Assert.DoesNotContain("grant", health.Text, StringComparison.Ordinal);
        var copy = new TableCopy();
        var copying = copy.FollowAsync(chain.Observer.Client, update => update.IsConsistent);
        await chain.Cluster.StartAsync(0);

        await copying;
        Assert.Single(copy.Rows);
    }

    [Fact]
    public async Task A_diverged_observer_answers_nothing()
    {
        await using var chain = await ObservedChain.CreateAsync();
        await chain.StartObserverAsync(machine: typeof(WrongShipments));
        await Eventually.Holds(async () =>
        {
            await chain.Alpha.SendAsync(new Ship("crate", "port", 1));
            return await chain.HealthAsync() is (HealthStatus.Unhealthy, var text) && text.Contains("diverged", StringComparison.Ordinal);
        });

        await AssertFailsAsync(chain.Observer.ReadAsync(Pallet), ClientFailure.ReplicaUnavailable, "diverged");
    }

    [Fact]
    public async Task A_promoted_observer_stops_its_stale_reads_but_not_its_subscribers()
    {
        await using var chain = await ObservedChain.StartAsync();
        using var stop = new CancellationTokenSource();
        var subscriber = chain.Observer.CopyAsync(null, stop.Token).LastAsync(stop.Token).AsTask();

        await chain.PromoteAsync();
        await chain.Alpha.SendAsync(new Ship("crate", "port", 1));

        await AssertFailsAsync(chain.Observer.ReadAsync(Pallet), ClientFailure.ReplicaUnavailable, "has become a validator");
        Assert.Equal(HealthStatus.Unhealthy, (await chain.HealthAsync()).Status);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => subscriber);
        await chain.StartObserverAsync(chain.Grant);
        Assert.Equal("False alpha service alpha", await chain.Observer.ReadAsync(new WhoAmI()));
        Assert.Equal("False alpha service alpha", (await chain.Observer.QueryOwnReplicaAsync(new WhoAmI())).Answer);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_removed_observer_stops_answering(bool missesItsRemoval)
    {
        await using var chain = await ObservedChain.StartAsync();

        if (missesItsRemoval)
            await chain.StopObserverAsync();
        await chain.RemoveAsync();
        if (missesItsRemoval)
            await chain.StartObserverAsync();

        await Eventually.Holds(() => ((IEpochNode)chain.Node).IsRemoved);
        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => chain.Observer.ReadAsync(Pallet));
        Assert.Equal(ClientFailure.ReplicaUnavailable, failure.Reason);
        Assert.Contains("was removed", failure.Message, StringComparison.Ordinal);
        Assert.Equal(HealthStatus.Unhealthy, (await chain.HealthAsync()).Status);
    }

    [Fact]
    public async Task An_observer_with_a_grant_asks_the_validators_unless_it_names_its_own_replica()
    {
        await using var chain = await ObservedChain.CreateAsync();
        await chain.StartObserverAsync(chain.Grant);

        await chain.Observer.ForUser("bob").SendAsync(new Ship("crate", "port", 3));

        Assert.Equal(3, await chain.Observer.ForUser("bob").ReadAsync(new GetPrice("crate")));
        Assert.StartsWith("True", (await chain.Observer.QueryOwnReplicaAsync(new WhoAmI())).Answer, StringComparison.Ordinal);
        // The rules deny this, so the replica has accepted the name as that of the observer's user.
        var denial = await Assert.ThrowsAsync<HotStuffClientException>(() => chain.Observer.ForUser("bob").QueryOwnReplicaAsync(new GetPrice("crate")));
        Assert.Contains("this is not yours", denial.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Queries_beyond_the_limit_are_refused_at_once_and_a_typed_client_stays_below_it()
    {
        await using var chain = await ObservedChain.StartAsync();
        var own = await chain.Services.GetRequiredService<ReplicaService>().Started;
        using var gate = new ManualResetEventSlim();
        var blocked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var busy = ((IOperatedNode)chain.Node).Inspected!.ReadAsync(_ => blocked.TrySetResult() && gate.Wait(Eventually.Deadline), default);
        await blocked.Task.Soon();

        var queued = Enumerable.Range(0, OwnReplica.MaxQueued).Select(_ => AskAsync(Pallet)).ToList();
        await AssertFailsAsync(AskAsync(Pallet), ClientFailure.Overloaded, "limit 1024");
        gate.Set();

        await Task.WhenAll([busy, .. queued]).Soon();
        await Task.WhenAll(Enumerable.Range(0, 20 * OwnReplica.MaxQueued).Select(_ => chain.Observer.ReadAsync(Pallet))).Soon();

        Task<OwnAnswer> AskAsync(object query) =>
            own.QueryAsync((byte[])[(byte)RequestKind.Query, .. Calls.Of(query, chain.Observer.Client)], default, grant: null, default);
    }

    [Fact]
    public async Task A_host_without_a_grant_is_unhealthy_and_a_validators_host_reads_nothing()
    {
        IServiceProvider? services = null;
        await using var cluster = await TestCluster.CreateAsync<Shipments>(new()
        {
            Replicas = 1,
            Authorities = ["alpha"],
            Configure = (_, own) =>
            {
                own.Configuration["HotStuffClient:ClientKeyFile"] = own.Configuration["HotStuffClient:GrantFile"] = null;
                own.Services.AddHostedService(provider => new Worker(() => Task.FromResult(services = provider))).AddHealthChecks();
            },
        });
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddTypedClient(options => options.GenesisFile = cluster.GenesisFile).AddHealthChecks();
        using var withoutReplica = builder.Build();
        await Eventually.Holds(() => services is not null);

        foreach (var host in (IServiceProvider[])[services!, withoutReplica.Services])
        {
            await AssertFailsAsync(host.GetRequiredService<TypedClient>().ReadAsync(new WhoAmI()), ClientFailure.Denied, "no grant");
            var check = (await host.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["hotstuff-grant"];
            Assert.Equal(HealthStatus.Unhealthy, check.Status);
            Assert.Contains("no grant", check.Description, StringComparison.Ordinal);
        }
    }

    private static async Task AssertFailsAsync(Task request, ClientFailure reason, string text)
    {
        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => request.Soon());
        Assert.Equal((reason, false), (failure.Reason, failure.MayHaveRun));
        Assert.Contains(text, failure.Message, StringComparison.Ordinal);
    }

    private sealed class Worker(Func<Task> run) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => run();
    }

    private sealed class RowTexts : System.Collections.Concurrent.ConcurrentQueue<string>, ISubscriber
    {
        public Task<string?> LoadPositionAsync(CancellationToken cancellationToken) => Task.FromResult<string?>(null);

        public Task ApplyAsync(CopyUpdate update, CancellationToken cancellationToken)
        {
            foreach (var row in update.Rows)
                Enqueue(System.Text.Encoding.UTF8.GetString(row.Row.Span));
            return Task.CompletedTask;
        }
    }
}
