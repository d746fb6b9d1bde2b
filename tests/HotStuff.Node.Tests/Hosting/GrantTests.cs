using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Net;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Hosting.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting.Tests;

/// <summary>A grant's end is reported early, and its renewal needs no restart.</summary>
[Collection(nameof(Alone))]
[Trait("Run", "long")]
public sealed class GrantTests : IDisposable
{
    private const string Revoked =
        "the host's client has no valid grant: the rights of shop were revoked; give it a new grant, and after a revocation also a new key";

    private static readonly TimeSpan Poll = TimeSpan.FromSeconds(30);

    private readonly TemporaryDirectory _files = new();

    // The clock by which files are polled. Clients and replicas use the real one.
    private readonly ManualTime _time = new(DateTimeOffset.UtcNow);
    private readonly ConcurrentQueue<string> _log = new();
    private readonly ClientKey _authority;
    private readonly TestChain _chain;
    private readonly ClientGrant _first;
    private readonly ClientCredentials _credentials;

    public GrantTests()
    {
        _authority = ClientKey.Create(_files.File("authority.key"));
        _chain = new TestChain(1, new() { Limits = ChainOptions.Default.Limits with { Authorities = new([$"{_authority}"]) } });
        _first = WriteGrant(days: 20);
        _credentials = new ClientCredentials(KeyPath, GrantPath, _time);
    }

    private string KeyPath => _files.File("client.key");

    private string GrantPath => _files.File("client.grant");

    private ClientOptions Options => new() { Genesis = _chain.Genesis, Credentials = _credentials };

    public void Dispose()
    {
        _credentials.Dispose();
        _authority.Dispose();
        _chain.Dispose();
        _files.Dispose();
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task The_grants_of_a_service_and_its_gateway_are_in_metrics_log_and_health()
    {
        var settings = _chain.Settings();
        settings["HotStuff:Http:Enabled"] = settings["HotStuff:Http:Gateway"] = "on";
        settings["HotStuff:Http:ClientKeyFile"] = settings["HotStuffClient:ClientKeyFile"] = KeyPath;
        settings["HotStuff:Http:GrantFile"] = settings["HotStuffClient:GrantFile"] = GrantPath;
        using var host = _chain.Host(settings, services => services.AddHealthChecks());
        await host.StartAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.BaseAddress = new Uri($"http://127.0.0.1:{_chain.Genesis.Validators[0].Address.Ports.Http}");

        var metrics = await http.GetStringAsync("/metrics");
        Assert.Matches($"hotstuff_expiry_timestamp_seconds.*clientGrant.* {_first.Expiry.ToUnixTimeSeconds()}", metrics);
        Assert.Matches($"hotstuff_expiry_timestamp_seconds.*gatewayGrant.* {_first.Expiry.ToUnixTimeSeconds()}", metrics);
        Assert.Equal(2, host.Services.GetRequiredService<LogLines>().All.Count(line =>
            line.Level == LogLevel.Warning && line.Text.StartsWith($"{GrantPath}: the grant expires on", StringComparison.Ordinal)));

        await host.Services.GetRequiredService<IHotStuffClient>().SubmitAsync(RightsCommand.Revoke(_first.ClientKey.Span)).Soon();
        await Eventually.Holds(async () => await ProblemAsync(host) == Revoked);
        await Eventually.Holds(async () =>
        {
            using var response = await http.GetAsync("/readyz");
            return response.StatusCode == HttpStatusCode.ServiceUnavailable
                && (await response.Content.ReadAsStringAsync()).Contains("were revoked", StringComparison.Ordinal);
        });
        await Eventually.Holds(async () => (await http.GetStringAsync("/metrics")).Contains("\"clientDenied\"", StringComparison.Ordinal));
    }

    [Theory]
    [Trait("Run", "long")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_host_without_a_replica_reports_an_expired_grant(bool isWrapped)
    {
        var expired = WriteGrant(days: -1);
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { ContentRootPath = _chain.File("") });
        builder.Services.AddTypedClient(client => (client.ClientKeyFile, client.GrantFile) = (KeyPath, GrantPath)).AddHealthChecks();
        if (isWrapped)
            Typed.Tests.Wrapper.Decorate(builder.Services);
        using var host = builder.Build();
        await host.StartAsync();

        Assert.Contains(": the grant of shop expired on", await ProblemAsync(host), StringComparison.Ordinal);
        Assert.Equal([expired.Expiry], Expiries());
    }

    [Fact]
    public void A_plain_client_gets_a_warning_and_a_metric_that_follow_its_file()
    {
        _credentials.Watch(_log.Enqueue, _log.Enqueue);
        Assert.Contains("the grant expires on", Assert.Single(_log), StringComparison.Ordinal);

        File.WriteAllText(GrantPath, "{");
        _time.Advance(Poll);
        Assert.Contains("the grant from before is still used", _log.Last(), StringComparison.Ordinal);
        WriteGrant(days: -1);
        _time.Advance(Poll);
        Assert.Equal([_first.Expiry], Expiries());

        var renewed = WriteGrant(days: 365);
        _time.Advance(Poll);
        Assert.Contains("the new grant is in use", _log.Last(), StringComparison.Ordinal);
        Assert.Equal([renewed.Expiry], Expiries());
        _credentials.Dispose();
        Assert.Empty(Expiries());
    }

    [Fact]
    public async Task Every_command_runs_once_while_a_busy_client_changes_its_grant()
    {
        using var host = await StartAsync();
        await using var client = await HotStuffClient.ConnectAsync(Options).Soon();
        var session = client.ClientId;
        var results = new ConcurrentQueue<long>();
        var writers = Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
        {
            while (client.ClientId == session)
                results.Enqueue(await Counter.AddAsync(client, 1));
        }));

        WriteGrant(days: 365);
        _time.Advance(Poll);
        await writers.Soon();

        Assert.Equal(Enumerable.Range(1, results.Count).Select(number => (long)number), results.Order());
        Assert.Equal(results.Count, await Counter.AddAsync(client, 0).Soon());
    }

    [Fact]
    public async Task A_revoked_client_recovers_with_a_new_key_and_grant()
    {
        using var host = await StartAsync();
        var client = host.Services.GetRequiredService<IHotStuffClient>();
        Assert.Null(await ProblemAsync(host));
        await client.SubmitAsync(RightsCommand.Revoke(_first.ClientKey.Span)).Soon();
        _time.Advance(Poll);
        await Eventually.Holds(async () => await ProblemAsync(host) == Revoked);

        // A new grant for the same key does not help, not even until the next regular check.
        var renewed = WriteGrant(days: 30);
        for (var second = 0; second < Poll.TotalSeconds; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            Assert.NotNull(await ProblemAsync(host));
        }

        Assert.Equal(renewed, _credentials.Grant);

        File.Delete(KeyPath);
        WriteGrant(days: 365);
        _time.Advance(Poll);

        await Eventually.Holds(async () => await Record.ExceptionAsync(() => Counter.AddAsync(client, 1)) is null);
        Assert.Null(await ProblemAsync(host));
    }

    [Fact]
    public async Task The_grant_of_a_new_authority_is_used_from_its_epoch_on_and_that_of_another_chain_never()
    {
        using var host = await StartAsync();
        await using var client = await HotStuffClient.ConnectAsync(Options).Soon();
        using var successor = ClientKey.Create(_files.File("successor.key"));
        WriteGrant(days: 365, chain: default(ChainId));
        _time.Advance(Poll);
        Assert.Equal(_first, _credentials.Grant);
        var renewed = WriteGrant(days: 365, successor);
        _time.Advance(Poll);
        Assert.Equal(_first, _credentials.Grant);
        Assert.Equal(1, await Counter.AddAsync(client, 1).Soon());
        var session = client.ClientId;

        ReplaceAuthority(host, successor);
        await Eventually.Holds(() => client.ClientId != session);

        Assert.Equal(2, await Counter.AddAsync(client, 1).Soon());
        Assert.Equal(renewed, _credentials.Grant);
    }

    [Fact]
    public async Task A_grant_that_came_too_early_is_presented_again_in_its_epoch()
    {
        using var host = _chain.Host();
        await host.StartAsync();
        await using var client = await HotStuffClient.ConnectAsync(Options).Soon();
        using var successor = ClientKey.Create(_files.File("successor.key"));
        WriteGrant(days: 365, successor);
        _time.Advance(TimeSpan.FromDays(21));
        await Eventually.Holds(async () => await Record.ExceptionAsync(() => Counter.AddAsync(client, 0)) is HotStuffClientException);
        var session = client.ClientId;

        ReplaceAuthority(host, successor);
        await Eventually.Holds(() => client.ClientId != session);

        Assert.Equal(1, await Counter.AddAsync(client, 1).Soon());
    }

    [Fact]
    public async Task No_query_is_denied_while_an_epoch_replaces_the_authority_of_a_renewed_grant()
    {
        using var host = await StartAsync();
        await using var client = await HotStuffClient.ConnectAsync(Options).Soon();
        using var successor = ClientKey.Create(_files.File("successor.key"));
        WriteGrant(days: 365, successor);
        var session = client.ClientId;
        var readers = Task.WhenAll(Enumerable.Range(0, 8).Select(async _ =>
        {
            while (client.ClientId == session)
                await client.QueryAsync(new byte[8]);
        }));

        ReplaceAuthority(host, successor);

        Assert.Null(await Record.ExceptionAsync(() => readers.Soon()));
    }

    [Fact]
    public async Task Requests_fail_with_the_reason_for_which_the_grant_of_their_session_was_denied()
    {
        using var host = _chain.Host();
        await host.StartAsync();
        await using var client = await HotStuffClient.ConnectAsync(Options).Soon();
        using var stranger = ClientKey.Create(_files.File("stranger.key"));
        var session = client.ClientId;
        WriteGrant(days: 365, stranger);
        _time.Advance(TimeSpan.FromDays(21));
        await Eventually.Holds(() => client.ClientId != session);

        var command = await Assert.ThrowsAsync<HotStuffClientException>(() => Counter.AddAsync(client, 1).Soon());
        var query = await Assert.ThrowsAsync<HotStuffClientException>(() => client.QueryAsync(new byte[8]).Soon());

        Assert.All([command, query], denied => Assert.Equal("denied: who gave shop its rights is no authority of this epoch", denied.Message));
    }

    private static async Task<string?> ProblemAsync(IHost host)
    {
        var report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync().Soon();
        return report.Status == HealthStatus.Healthy ? null : report.Entries["hotstuff-grant"].Description;
    }

    private static List<DateTimeOffset> Expiries()
    {
        var expiries = new List<DateTimeOffset>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, own) =>
        {
            if (instrument is { Meter.Name: "HotStuff", Name: "hotstuff.expiry_timestamp" })
                own.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, seconds, tags, _) =>
        {
            if (tags is [("name", "shop"), ("of", "clientGrant")])
                expiries.Add(DateTimeOffset.FromUnixTimeSeconds(seconds));
        });
        listener.Start();
        listener.RecordObservableInstruments();
        return expiries;
    }

    private async Task<IHost> StartAsync()
    {
        var host = _chain.Host(services: services =>
            services.AddSingleton<IHotStuffClient>(_ => new ReconnectingClient(Options)).AddHealthChecks());
        await host.StartAsync();
        return host;
    }

    private void ReplaceAuthority(IHost host, ClientKey successor)
    {
        IOperatedNode node = host.Services.GetRequiredService<ReplicaService>().Replica!.Node;
        using var signer = ReplicaKeyFile.Load(_chain.KeyFile(0), _chain.Genesis);
        var limits = node.Configuration.Limits with { Authorities = new([$"{successor}"]) };
        Assert.Null(((IEpochNode)node).Propose(NextEpoch.Draft(node.Configuration, limits: limits).Approve(signer)));
    }

    private ClientGrant WriteGrant(int days, ClientKey? authority = null, ChainId? chain = null)
    {
        authority ??= _authority;
        using var key = File.Exists(KeyPath) ? ClientKey.Load(KeyPath) : ClientKey.Create(KeyPath);
        var grant = ClientGrant.Create(
            chain ?? _chain.Genesis.ChainId, authority.PublicKey.Span, key.PublicKey.Span, "shop",
            ClientRights.Read | ClientRights.Write | ClientRights.Administer, scope: "", _time.GetUtcNow().AddDays(days),
            statement => authority.Sign(statement));
        GrantFile.Save(GrantPath, grant);
        return grant;
    }
}
