using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Persistence;

/// <summary>An actor system's connection to the event store.</summary>
internal sealed class StoreClient : IExtension
{
    public const string Section = "akka.persistence.hotstuff";

    // Holds all fields of a command besides its blob.
    private const int HeaderBytes = 1024;
    private const int PartsInFlight = 16;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan HealthTimeout = TimeSpan.FromSeconds(3);

    private readonly Config _settings;

    // Lazy, so that invalid settings fail each request with the reason. If a plugin's constructor throws, its callers only time out.
    private readonly Lazy<IHotStuffClient> _client;

    private StoreClient(ExtendedActorSystem system)
    {
        var setup = system.Settings.Setup.Get<HotStuffClientSetup>().GetOrElse(null!);
        _settings = system.Settings.Config;
        Space = Setting("space") ?? system.Name;
        _client = new(() => setup?.Client ?? Connect());
        LeaseClock = setup?.LeaseClock ?? TimeProvider.System;
        Follower = new Follower(this);
        var stopped = new CancellationTokenSource();
        Stopped = stopped.Token;
        _ = system.WhenTerminated.ContinueWith(_ => stopped.Cancel(), TaskScheduler.Default);
    }

    public IHotStuffClient Client => _client.Value;

    public string Space { get; }

    public Follower Follower { get; }

    public TimeProvider LeaseClock { get; }

    public CancellationToken Stopped { get; }

    /// <summary>How many bytes of a blob fit into one command.</summary>
    public int PartBytes => Client.MaxCommandBytes is var limit && limit >= 2 * HeaderBytes
        ? Math.Min(limit - HeaderBytes, EventLimits.PageBytes)
        : throw new InvalidOperationException($"the chain's maxCommandBytes is {limit}; the event store needs {2 * HeaderBytes} or more");

    public static StoreClient Of(ActorSystem system) => system.WithExtension<StoreClient, Provider>();

    public static void RequireAtMost(long limit, long actual, string subject, string unit = "bytes")
    {
        if (actual > limit)
            throw new ArgumentException(FormattableString.Invariant($"{subject} has {actual:N0} {unit}; the limit is {limit:N0}"));
    }

    public static string Checked(string name, string subject, int limit = EventLimits.NameBytes)
    {
        RequireAtMost(limit, Encoding.UTF8.GetByteCount(name), subject);
        return name;
    }

    /// <summary>Returns the fields of a successful response, and throws for any other.</summary>
    public static WireReader Open(ReadOnlyMemory<byte> response) => response.Span switch
    {
        [(byte)EventStatus.Ok, ..] => new WireReader(response[1..]),
        [(byte)EventStatus.Conflict] => throw new InvalidOperationException(
            "another actor with this persistence id has written events since this actor recovered, or its earlier events were lost"),
        [(byte)EventStatus.Missing] => throw new InvalidOperationException(
            "the data was deleted during the request, or the chain was restored to an earlier state"),
        _ => throw new InvalidOperationException("the replicas did not understand the request; check that they run with --machine events"),
    };

    /// <summary>Repeats an idempotent request while the chain is unavailable, until it is canceled.</summary>
    public static async Task<T> RetryAsync<T>(Func<Task<T>> request, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return await request().WaitAsync(cancellation);
            }
            catch (HotStuffClientException failure) when (failure.Reason is ClientFailure.TimedOut or ClientFailure.NoQuorumReachable
                or ClientFailure.Overloaded or ClientFailure.SessionExpired or ClientFailure.ResultForgotten)
            {
                await Task.Delay(RetryPause, cancellation);
            }
        }
    }

    /// <summary>Throws if the settings or the files that they name are invalid. It does not wait for the replicas.</summary>
    public void Validate() => _ = (Client, Request(EventOperation.End, ""));

    public WireWriter Request(EventOperation operation, string name) => new WireWriter().Number((long)operation)
        .Text(Checked(Space, "the name of the space", EventLimits.SpaceBytes))
        .Text(Checked(name, "the persistence id"));

    // ReadAsync resubmits a command whose result was lost, which is safe for idempotent commands too.
    public async Task<WireReader> SubmitAsync(WireWriter command, CancellationToken cancellation) =>
        Open((await RetryAsync(() => Client.ReadAsync(command.Memory, cancellation), cancellation)).Result);

    /// <summary>Submits a command that ends with a blob, after uploading the bytes that do not fit into it.</summary>
    public async Task SubmitAsync(WireWriter command, ReadOnlyMemory<byte> blob, bool isKept, CancellationToken cancellation)
    {
        var size = PartBytes;
        var parts = (blob.Length - 1) / size;
        var upload = isKept || parts > 0 ? Guid.NewGuid().ToString("N") : "";
        foreach (var positions in Enumerable.Range(0, parts).Select(part => part * size).Chunk(PartsInFlight))
        {
            await Task.WhenAll(positions.Select(position =>
                SubmitAsync(Request(EventOperation.Upload, upload).Number(position).Bytes(blob.Span.Slice(position, size)), cancellation)));
        }

        await SubmitAsync(command.Text(upload).Number(parts * size).Bytes(blob.Span[(parts * size)..]), cancellation);
    }

    /// <summary>Reads linearizably, without a block if possible. Queries for the returned height see at least that state.</summary>
    public async Task<(WireReader Response, Height Height)> ReadAsync(WireWriter query, CancellationToken cancellation)
    {
        if (await Client.TryQueryLatestAsync(query.Memory, cancellation) is { } latest)
            return (Open(latest.Result), latest.Height);
        var ordered = await Client.ReadAsync(query.Memory, cancellation);
        return (Open(ordered.Result), ordered.Height);
    }

    /// <summary>Without a height, the query sees this client's completed commands and linearizable reads.</summary>
    public async Task<WireReader> QueryAsync(WireWriter query, Height? atLeast, CancellationToken cancellation) => Open(atLeast is null
        ? (await Client.QueryAsync(query.Memory, cancellation)).Result
        : (await Client.QueryAsync(query.Memory, atLeast.Value, cancellation)).Result);

    /// <summary>Adds a read to Akka's own check, which notices an outage only after several requests have failed.</summary>
    public async Task<PersistenceHealthCheckResult> CheckHealthAsync(PersistenceHealthCheckResult breaker, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(HealthTimeout);
        try
        {
            await new IndexReader(this, EventIndex.ById, "").EndAsync(timeout.Token);
            return breaker;
        }
        catch (Exception failure)
        {
            var reason = timeout.IsCancellationRequested ? "no quorum of replicas responded in time" : failure.Message;
            return new PersistenceHealthCheckResult(PersistenceHealthStatus.Unhealthy, reason, failure, breaker.Data);
        }
    }

    private string? Setting(string key) => _settings.GetString($"{Section}.{key}") is { Length: > 0 } value ? value : null;

    private string Required(string key) => Setting(key) ?? throw new ConfigurationException($"{Section}.{key} is not set");

    private ReconnectingClient Connect()
    {
        var tls = default(TlsMode);
        if (Setting("tls") is { } mode && !(Enum.TryParse(mode, ignoreCase: true, out tls) && Enum.IsDefined(tls)))
            throw new ConfigurationException($"{Section}.tls is '{mode}'; allowed: {string.Join(", ", Enum.GetNames<TlsMode>())}");
        var options = new ClientOptions
        {
            Genesis = Genesis.Load(Required("genesis-file")),
            EpochFile = Setting("epoch-file"),
            Tls = tls,
            Credentials = (Setting("client-key-file") ?? Setting("grant-file")) is null
                ? null
                : ClientCredentials.Load(Required("client-key-file"), Required("grant-file")),
            HistoryChanged = _ => Follower.Fail(new InvalidOperationException("the chain was restored, so offsets may be used again")),
        };
        if ((options.Genesis.Limits.SignedCommands ? options.Problem() : "the chain must have signed commands") is { } problem)
            throw new ConfigurationException($"{Section}: {problem}");
        var client = new ReconnectingClient(options);
        Stopped.Register(() => _ = CloseAsync());
        return client;

        async Task CloseAsync()
        {
            await client.DisposeAsync();
            options.Credentials?.Dispose();
        }
    }

    private sealed class Provider : ExtensionIdProvider<StoreClient>
    {
        public override StoreClient CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
