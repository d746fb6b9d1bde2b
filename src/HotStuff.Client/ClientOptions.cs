using HotStuff.Client.Sessions;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client;

/// <summary>Policy for choosing the first recipient of a command batch.</summary>
public enum GatewayChoice
{
    /// <summary>
    /// Batches go to the connected replicas in rotation. A batch that is the only one in flight goes to the next proposer, if f+1 replicas
    /// have named it.
    /// </summary>
    /// <remarks>A replica whose batches take twice as long as those of the others is skipped for a while.</remarks>
    RoundRobin,

    /// <summary>All batches go to the first connected replica, starting at <see cref="ClientOptions.PreferredGateway"/>.</summary>
    /// <remarks>
    /// If a batch takes <see cref="ClientOptions.ResendAfter"/> or longer there, batches go to the next replica for at least eight times
    /// as long, and until the first one answers again.
    /// </remarks>
    Sticky,
}

/// <summary>Options of a <see cref="HotStuffClient"/>.</summary>
public sealed record ClientOptions
{
    /// <summary>The genesis file, with the replicas' addresses and public keys.</summary>
    public required Genesis Genesis { get; init; }

    /// <summary>Optional file of a later epoch (<see cref="NextEpoch.Save"/>), for starting when no genesis replica is reachable.</summary>
    /// <remarks>
    /// The file only locates replicas: they must still prove the current epoch from the genesis file. A connected client follows all
    /// replica replacements without the file.
    /// </remarks>
    public string? EpochFile { get; init; }

    /// <summary>Which connections are encrypted: by default those to other machines.</summary>
    public TlsMode Tls { get; init; }

    /// <summary>The client's key and grant on chains with authorities; otherwise null.</summary>
    public ClientCredentials? Credentials { get; init; }

    /// <summary>The clock.</summary>
    public TimeProvider TimeProvider { get; init; } = HostRuntime.Default.Time;

    internal SignedSessions Sessions => SignedSessions.Of(Genesis.Limits);

    /// <summary>The session id on chains with unsigned commands; null chooses a random one.</summary>
    /// <remarks>
    /// Never share or reuse an id. Knowing it is enough to impersonate the session. Chains with signed commands (<c>clients</c> in the
    /// genesis file) ignore it: their ids derive from a key that the client generates.
    /// </remarks>
    public ClientId? ClientId { get; init; }

    /// <summary>Maximum commands in flight; further ones wait. At least 1, capped by the chain's client window.</summary>
    /// <remarks>Beyond 128 KiB, the bytes in flight are limited to about what the chain answers in <see cref="ResendAfter"/>.</remarks>
    public int MaxOutstanding { get; init; } = 4096;

    /// <summary>Maximum commands per batch. At least 1, capped by the replicas' limit.</summary>
    public int MaxBatchCommands { get; init; } = 1024;

    /// <summary>Maximum bytes per batch. At least 1, capped by the replicas' limit.</summary>
    public int MaxBatchBytes { get; init; } = 255 * 1024;

    /// <summary>
    /// Minimum timeout after which an unanswered batch is retried. It doubles with each timeout, up to eight times this value.
    /// Where all answers are slow, the timeout is three times their latency, up to half of <see cref="OverallTimeout"/>.
    /// </summary>
    /// <remarks>A query is not retried because it is slow, or waits in a replica's queue.</remarks>
    public TimeSpan ResendAfter { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Time after which an unanswered command or query fails.</summary>
    /// <remarks>
    /// Before it is sent, a command may wait up to the same time again for capacity in the window, or for its session to open. A query
    /// may wait three times as long behind this client's earlier queries, while those are being answered.
    /// </remarks>
    public TimeSpan OverallTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long <see cref="HotStuffClient.ConnectAsync(ClientOptions, CancellationToken)"/> waits for f+1 replicas.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Which replica receives a batch first.</summary>
    public GatewayChoice Gateways { get; init; } = GatewayChoice.RoundRobin;

    /// <summary>The replica that <see cref="GatewayChoice.Sticky"/> starts with, 0 to n-1.</summary>
    public int PreferredGateway { get; init; }

    /// <summary>
    /// Called on a thread of the pool when the owners have salvaged the chain, or restored it from a backup, while this client was
    /// connected. Commands that completed earlier may be lost. The argument is the epoch in which the chain continues.
    /// </summary>
    public Action<Epoch>? HistoryChanged { get; init; }

    /// <summary>A later epoch that locates replicas, as <see cref="EpochFile"/> does.</summary>
    internal EpochConfiguration? KnownEpoch { get; init; }

    /// <summary>Whether status requests ask for the pending epoch, which can be large.</summary>
    internal bool AsksForPendingEpoch { get; init; }

    /// <summary>Whether a status request also goes to the observers. No other request does, so that none waits for an observer.</summary>
    internal bool AsksObservers { get; init; }

    /// <summary>Whether status requests and drafts get more time if no quorum responds: see <see cref="SlowReplicas"/>.</summary>
    internal bool WaitsForSlowQuorum { get; init; }

    /// <summary>Whether a chain that does not name its state machine is taken for a key-value store.</summary>
    internal bool ExpectsKeyValueStore { get; init; }

    /// <summary>Sockets, threads and randomness; simulations replace them.</summary>
    internal HostRuntime Runtime { get; init; } = HostRuntime.Default;

    /// <summary>Whether the validators deny this client every request.</summary>
    internal bool LacksGrant => Credentials is null && Genesis.Limits.Authorities is not null;

    /// <summary>Returns these options with the clock, sockets, threads and randomness of a runtime.</summary>
    internal ClientOptions On(HostRuntime runtime) => this with { Runtime = runtime, TimeProvider = runtime.Time };

    /// <summary>Returns options that start from the genesis file alone, and remember no epochs.</summary>
    internal ClientOptions WithoutMemory() => this with { Genesis = Genesis.Trusting(Genesis.Handovers) };

    /// <summary>Returns the first validation error in one line, or null.</summary>
    public string? Problem() => this switch
    {
        { MaxOutstanding: < 1 } => $"MaxOutstanding is {MaxOutstanding}; it must be at least 1",
        { MaxBatchCommands: < 1 } => $"MaxBatchCommands is {MaxBatchCommands}; it must be at least 1",
        { MaxBatchBytes: < 1 } => $"MaxBatchBytes is {MaxBatchBytes}; it must be at least 1",
        { PreferredGateway: < 0, Gateways: GatewayChoice.Sticky } => $"PreferredGateway is {PreferredGateway}; it must not be negative",
        { Credentials: not null, Genesis.Limits.Authorities: null } =>
            "Credentials cannot be used on this chain, because it has no authorities",
        _ when ResendAfter <= TimeSpan.Zero => $"ResendAfter is {ResendAfter}; it must be positive",
        _ when OverallTimeout <= TimeSpan.Zero => $"OverallTimeout is {OverallTimeout}; it must be positive",
        _ when ConnectTimeout <= TimeSpan.Zero => $"ConnectTimeout is {ConnectTimeout}; it must be positive",
        _ => null,
    };

    /// <summary>Timers accept at most 49 days, and would round less than a millisecond down to no wait at all.</summary>
    internal static TimeSpan ForTimer(TimeSpan bound) =>
        bound.TotalDays < 49 ? TimeSpan.FromMilliseconds(Math.Ceiling(bound.TotalMilliseconds)) : TimeSpan.FromDays(49);
}
