using System.Buffers;
using System.Collections.Concurrent;
using System.Text.Unicode;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence;
using HotStuff.Client;
using HotStuff.Consensus;

namespace HotStuff.Persistence;

/// <summary>A connection to one space of an event store.</summary>
internal sealed class StoreClient
{
    // Holds all fields of a command besides its blob.
    private const int HeaderBytes = 1024;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan HealthTimeout = TimeSpan.FromSeconds(3);

    // Lazy, so that invalid settings fail each request with the reason. If a plugin's constructor throws, its callers only time out.
    private readonly Lazy<IHotStuffClient> _client;
    private readonly string _systemName;
    private volatile string? _space;

    private StoreClient(ActorSystem system, StoreSettings settings, string? problem)
    {
        var setup = system.Settings.Setup.Get<HotStuffClientSetup>().GetOrElse(null!);
        (_systemName, _space, Problem) = (system.Name, settings.Space, problem);
        _client = new(() => problem is not null
            ? throw new ConfigurationException(problem)
            : setup?.Client ?? Connect(settings.Load(), Logging.GetLogger(system, typeof(StoreClient))));
        Import = new ImportGuard(this, isDisabled: RawSystem.Is(system));
        Rename = new RenameGuard(this, system.Settings.Config, isDefaultSpace: settings.Space is null);
        Clock = setup?.Clock ?? TimeProvider.System;
        Follower = new Follower(this);
        var stopped = new CancellationTokenSource();
        Stopped = stopped.Token;
        _ = system.WhenTerminated.ContinueWith(_ => stopped.Cancel(), TaskScheduler.Default);
    }

    public IHotStuffClient Client => _client.Value;

    /// <summary>Until the first request has found the default space, this is a name that is at least as long.</summary>
    public string Space => _space ?? DefaultSpace.LongestPrefix + _systemName;

    /// <inheritdoc cref="StoreSettings.Problem"/>
    public string? Problem { get; }

    public ImportGuard Import { get; }

    public RenameGuard Rename { get; }

    public Follower Follower { get; }

    public TimeProvider Clock { get; }

    /// <inheritdoc cref="IHotStuffClient.History"/>
    public long History => Client.History;

    public CancellationToken Stopped { get; }

    /// <summary>How many bytes of a blob fit into one command.</summary>
    public int PartBytes => Client.MaxCommandBytes is var limit && limit >= 2 * HeaderBytes
        ? Math.Min(limit - HeaderBytes, EventLimits.PageBytes)
        : throw new InvalidOperationException($"the chain's maxCommandBytes is {limit}; the event store needs {2 * HeaderBytes} or more");

    /// <inheritdoc cref="StoreSettings.Of"/>
    public static StoreClient Of(ActorSystem system, params Config?[] plugins)
    {
        var (root, hasOwnClient) = (system.Settings.Config, system.Settings.Setup.Get<HotStuffClientSetup>().HasValue);
        var settings = StoreSettings.Of(root, plugins);
        return system.WithExtension<Stores, Provider>().GetOrAdd(
            (settings, settings.Problem(root, plugins, hasOwnClient)),
            static (key, owner) => new StoreClient(owner, key.Settings, key.Problem),
            system);
    }

    /// <summary>Any other id has no data. Its reads must succeed, because failures open the circuit breaker for all actors.</summary>
    public static bool IsValidId(string? id) => id is not null
        && Utf8.FromUtf16(id, stackalloc byte[EventLimits.NameBytes], out _, out _, replaceInvalidSequences: false) == OperationStatus.Done;

    public static void RequireAtMost(long limit, long actual, string subject, string unit = "bytes")
    {
        if (actual > limit)
            throw new ArgumentException(FormattableString.Invariant($"{subject} has {actual:N0} {unit}; the limit is {limit:N0}"));
    }

    public static string Checked(string name, string subject, int limit = EventLimits.NameBytes)
    {
        RequireAtMost(limit, WireWriter.Strict.GetByteCount(name), subject);
        return name;
    }

    /// <summary>Returns the fields of a successful response, and throws for any other.</summary>
    public static WireReader Open(ReadOnlyMemory<byte> response) => response.Span switch
    {
        [(byte)EventStatus.Ok, ..] => new WireReader(response[1..]),
        [var status] => throw new StoreException((EventStatus)status),
        _ => throw new StoreException(EventStatus.Malformed),
    };

    /// <summary>Repeats an idempotent request while the chain is unavailable, until it is canceled.</summary>
    public static async Task<T> RetryAsync<T>(Func<Task<T>> request, CancellationToken cancellation)
    {
        for (var pause = FirstPause; ; pause = pause * 2 < MaxPause ? pause * 2 : MaxPause)
        {
            try
            {
                return await request().WaitAsync(cancellation);
            }
            catch (HotStuffClientException failure) when (IsOutage(failure))
            {
                await Task.Delay(pause, cancellation);
            }
        }
    }

    /// <summary>Throws if the settings or the files that they name are invalid. An outage only postpones the choice of the space.</summary>
    public async Task ValidateAsync()
    {
        try
        {
            await SpaceAsync(Stopped);
        }
        catch (HotStuffClientException failure) when (IsOutage(failure))
        {
            // The first request tries again.
        }
    }

    public async ValueTask<string> SpaceAsync(CancellationToken cancellation)
    {
        var client = Client;
        _space ??= DefaultSpace.Of(_systemName, client.Capabilities is { } known ? await known.GetMemberAsync(cancellation) : null);
        return Checked(_space, "the name of the space", EventLimits.SpaceBytes);
    }

    public void RequireHistory(long history)
    {
        if (History != history)
            throw new InvalidOperationException("the chain was restored, so offsets may be used again");
    }

    /// <summary>Begins a request without its space, which <see cref="InSpace"/> inserts.</summary>
    public static WireWriter Request(EventOperation operation, string name) =>
        new WireWriter().Number((long)operation).Text(Checked(name, "the persistence id"));

    // The operation is one byte.
    public static ReadOnlyMemory<byte> InSpace(string space, WireWriter request) =>
        new WireWriter().Raw(request.Span[..1]).Text(space).Raw(request.Span[1..]).Memory;

    // ReadAsync resubmits a command whose result was lost, which is safe for idempotent commands too.
    public async Task<WireReader> SubmitAsync(WireWriter command, CancellationToken cancellation) => Open(await RetryAsync(
        async () => (await Client.ReadAsync(InSpace(await SpaceAsync(cancellation), command), cancellation)).Result, cancellation));

    /// <summary>Submits a command that ends with a blob, after uploading the bytes that do not fit into it.</summary>
    public Task SubmitAsync(WireWriter command, ReadOnlyMemory<byte> blob, bool isKept, CancellationToken cancellation) =>
        new Blobs(this).UploadAsync(blob, isKept, fields => SubmitAsync(command.Raw(fields.Span), cancellation), cancellation);

    /// <summary>Reads linearizably, without a block if possible. Queries for the returned height see at least that state.</summary>
    public async Task<(WireReader Response, Height Height)> ReadAsync(WireWriter query, CancellationToken cancellation)
    {
        var bytes = InSpace(await SpaceAsync(cancellation), query);
        if (await Client.TryQueryLatestAsync(bytes, cancellation) is { } latest)
            return (Open(latest.Result), latest.Height);
        var ordered = await Client.ReadAsync(bytes, cancellation);
        return (Open(ordered.Result), ordered.Height);
    }

    /// <summary>Without a height, the query sees this client's completed commands and linearizable reads.</summary>
    public async Task<WireReader> QueryAsync(WireWriter query, Height? atLeast, CancellationToken cancellation)
    {
        var bytes = InSpace(await SpaceAsync(cancellation), query);
        var response = atLeast is { } height ? Client.QueryAsync(bytes, height, cancellation) : Client.QueryAsync(bytes, cancellation);
        return Open((await response).Result);
    }

    /// <summary>Adds a read to Akka's own check, which notices an outage only after several requests have failed.</summary>
    public async Task<PersistenceHealthCheckResult> CheckHealthAsync(PersistenceHealthCheckResult breaker, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(HealthTimeout);
        try
        {
            await new IndexReader(this, EventIndex.ById, "").EndAsync(timeout.Token);
            await Import.CheckAsync(hasData: false, timeout.Token);
            return breaker;
        }
        catch (Exception failure)
        {
            var reason = timeout.IsCancellationRequested ? "no quorum of replicas responded in time" : failure.Message;
            return new PersistenceHealthCheckResult(PersistenceHealthStatus.Unhealthy, reason, failure, breaker.Data);
        }
    }

    private static bool IsOutage(HotStuffClientException failure) => failure.Reason is ClientFailure.TimedOut
        or ClientFailure.NoQuorumReachable or ClientFailure.Overloaded or ClientFailure.SessionExpired or ClientFailure.ResultForgotten;

    private ReconnectingClient Connect(ClientOptions options, ILoggingAdapter log)
    {
        options.Credentials?.Watch(line => log.Warning("{0}", line), line => log.Info("{0}", line));
        var client = new ReconnectingClient(options);
        Stopped.Register(() => _ = CloseAsync());
        return client;

        async Task CloseAsync()
        {
            await client.DisposeAsync();
            options.Credentials?.Dispose();
        }
    }

    private sealed class Stores : ConcurrentDictionary<(StoreSettings Settings, string? Problem), StoreClient>, IExtension;

    private sealed class Provider : ExtensionIdProvider<Stores>
    {
        public override Stores CreateExtension(ExtendedActorSystem system) => new();
    }
}
