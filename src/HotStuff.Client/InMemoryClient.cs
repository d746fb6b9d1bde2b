using System.Buffers;
using HotStuff.Client.Sessions;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client;

/// <summary>
/// A client for application tests, which runs commands on a local state machine, one per block. It executes requests as replicas
/// do, so results, rejections and size limits match a real chain's.
/// </summary>
public sealed class InMemoryClient : IHotStuffClient
{
    private readonly InMemoryChain _chain;
    private readonly ClientId _session;
    private readonly ClientGrant? _grant;
    private readonly ClientTable _clients;
    private Task _delivered = Task.CompletedTask;
    private long _executed;
    private bool _isClosed;

    /// <summary>Creates a client of an empty chain.</summary>
    /// <param name="stateMachine">Executes the commands, one at a time.</param>
    /// <param name="limits">The chain's limits; null for the defaults.</param>
    /// <param name="clock">Source of <see cref="CommandContext.Time"/>; null for the system clock.</param>
    /// <exception cref="ArgumentException">The limits are invalid.</exception>
    /// <exception cref="InvalidOperationException">A typed state machine holds state or settings outside its tables.</exception>
    public InMemoryClient(IStateMachine stateMachine, ProtocolLimits? limits = null, TimeProvider? clock = null)
    {
        ArgumentNullException.ThrowIfNull(stateMachine);
        Explanations.RequireReplicated(stateMachine);
        limits ??= new ProtocolLimits();
        if (limits.Problem() is { } problem)
            throw new ArgumentException(problem, nameof(limits));
        _chain = new InMemoryChain(stateMachine, limits, clock ?? HostRuntime.Default.Time);
        _session = _chain.NextSession();
        _clients = _chain.Open(_session, grant: null);
    }

    private InMemoryClient(InMemoryChain chain, ClientGrant grant)
    {
        _chain = chain;
        _grant = grant;
        _session = chain.NextSession();
        _clients = chain.Open(_session, grant);
    }

    /// <summary>
    /// The state machine version for the next commands, initially the latest, as on a new chain. To test an upgrade, set an earlier one
    /// before the first command, and raise it later.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">There is no such version, or a command has run and the value is lower.</exception>
    public int Version
    {
        get => _chain.Version;
        set
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, _chain.Height == 0 ? 1 : _chain.Version);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(value, _chain.Machine.LatestVersion);
            _chain.Version = value;
        }
    }

    /// <summary>
    /// The <see cref="ProtocolLimits.TypedFormat"/> for the next commands, initially that of the limits, which is the latest by default.
    /// To test an older chain, set its format before the first command, and raise it later to simulate the move.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">There is no such format.</exception>
    public int TypedFormat
    {
        get => _chain.Limits.TypedFormat;
        set
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, 1);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(value, ProtocolLimits.LatestTypedFormat);
            lock (_chain.Lock)
                _chain.Limits = _chain.Limits with { TypedFormat = value };
        }
    }

    /// <inheritdoc/>
    public int MaxCommandBytes => _chain.Limits.MaxCommandBytes;

    /// <inheritdoc/>
    public ClientCapabilities Capabilities => field ??= new(this)
    {
        Clock = _chain.Clock,
        Limits = () => _chain.Limits,
        MaxCommandBytesEver = () => MaxCommandBytes,
        Member = cancellation => Run(() => _grant is null or { IsObserver: true } ? null : _chain.MemberOf(_grant), cancellation),
        Users = cancellation => Run(() => _chain.UsersOf(_grant), cancellation),
        QueryOwnReplica = (query, cancellation) =>
            Run(() => new OwnAnswer(Query(query), new Height(_chain.Height), _chain.Time, IsFollowing: true), cancellation),
        Observer = _grant is { IsObserver: true } ? new(cancellation => Run(() => new Height(_chain.Height), cancellation)) : null,
        LastFailure = () => (_chain.Machine as IExplainedMachine)?.LastFailure,
    };

    internal InMemoryChain Chain => _chain;

    /// <inheritdoc/>
    public ClientStatistics Statistics
    {
        get
        {
            lock (_chain.Lock)
                return new ClientStatistics(_isClosed ? 0 : 1, _executed, 0, _executed, 0, 0, 0, 0, 0);
        }
    }

    /// <summary>
    /// Returns another client of the same chain, which has a grant. Its rights, scope and expiry apply as on a chain with authorities, but
    /// its signature is not checked. The test kit has an overload that creates the grant.
    /// </summary>
    /// <remarks>A client from the constructor has no grant and may do everything, as on a chain without authorities.</remarks>
    public InMemoryClient As(ClientGrant grant)
    {
        ArgumentNullException.ThrowIfNull(grant);
        lock (_chain.Lock)
            return new InMemoryClient(_chain, grant);
    }

    /// <inheritdoc/>
    /// <remarks>State machine exceptions, which would stop real replicas, propagate unchanged.</remarks>
    public ValueTask<CommandResult> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
        new(Run(() => Allowed(Execute(command)), cancellationToken));

    /// <inheritdoc/>
    public Task<CommandResult> ReadAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) => Run(
        () => Allowed(Execute(command)) is { Status: CommandStatus.Executed } result ? result : throw Failures.Forgotten(),
        cancellationToken);

    /// <inheritdoc/>
    public ValueTask SubmitManyAsync(
        ReadOnlyMemory<ReadOnlyMemory<byte>> commands, IResultSink sink, long tag = 0, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(sink);
        return new(Run(
            () =>
            {
                foreach (var command in commands.Span)
                    RequireRoom(command);
                var outcomes = new CommandOutcome[commands.Length];
                for (var i = 0; i < outcomes.Length; i++)
                {
                    var result = Execute(commands.Span[i]);
                    var failure = result.Status == CommandStatus.Denied ? ClientFailure.Denied : ClientFailure.None;
                    outcomes[i] = new CommandOutcome(result.Sequence, tag, i, result.Status, result.Result, failure);
                }

                // Deliver asynchronously, because a sink that submits more commands would otherwise recurse forever.
                _delivered = _delivered.ContinueWith(
                    _ => sink.OnResults(outcomes), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);
                return true;
            },
            cancellationToken));
    }

    /// <inheritdoc/>
    public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, CancellationToken cancellationToken = default) =>
        QueryAsync(query, Height.Genesis, cancellationToken);

    /// <inheritdoc/>
    /// <remarks>A future height fails at once with <see cref="ClientFailure.TimedOut"/>, instead of waiting for a block.</remarks>
    public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, Height atLeast, CancellationToken cancellationToken = default) => Run(
        () => atLeast.Number <= _chain.Height
            ? new QueryResult(Query(query), new Height(_chain.Height))
            : throw new HotStuffClientException(
                ClientFailure.TimedOut, $"the height is {_chain.Height} and has not reached {atLeast.Number} yet"),
        cancellationToken);

    /// <inheritdoc/>
    /// <remarks>Reports a single replica, which this client simulates.</remarks>
    public Task<IReadOnlyList<NodeStatus?>> StatusAsync(
        bool includeDigest, TimeSpan timeout, CancellationToken cancellationToken = default) => Run(
        () => (IReadOnlyList<NodeStatus?>)
        [
            new NodeStatus
            {
                Replica = default,
                View = new View(_chain.Height),
                Leader = default,
                Committed = new Height(_chain.Height),
                Executed = new Height(_chain.Height),
                CommandsExecuted = _chain.Height,
                Blocks = _chain.Height,
                StateDigest = includeDigest ? _chain.Machine.Digest() : null,
            },
        ],
        cancellationToken);

    /// <summary>Ends the session: later calls fail with <see cref="ClientFailure.Closed"/>.</summary>
    public ValueTask DisposeAsync()
    {
        lock (_chain.Lock)
        {
            _isClosed = true;
            return new(_delivered);
        }
    }

    private static CommandResult Allowed(CommandResult result) =>
        result.Status == CommandStatus.Denied ? throw Failures.Denied(result.Result.Span) : result;

    private ReadOnlyMemory<byte> Query(ReadOnlyMemory<byte> query)
    {
        QuerySender.RequireRoom(query, _chain.Limits);
        var answer = new ArrayBufferWriter<byte>();
        string? denial;
        try
        {
            denial = _chain.Query(_grant, query.Span, answer);
        }
        catch (Exception exception)
        {
            throw new HotStuffClientException(ClientFailure.QueryFailed, $"the state machine threw: {exception.Message}", exception);
        }

        if (denial is not null)
            throw Failures.Denied(denial);
        return answer.WrittenCount <= ExecutionRules.MaxAnswerBytes ? answer.WrittenMemory : throw Failures.AnswerTooLarge();
    }

    private CommandResult Execute(ReadOnlyMemory<byte> command)
    {
        if (_grant is { IsObserver: true })
            throw Failures.OnlyObserves();
        RequireRoom(command);
        var batch = CommandBatch.Create(_session, ++_executed, [command]);
        var results = _chain.Execute(_clients, batch).GetEnumerator();
        results.MoveNext();
        (_chain.Machine as IExplainedMachine)?.ThrowIfMigrationFailed();
        return results.Current with { Height = new Height(_chain.Height) };
    }

    private void RequireRoom(ReadOnlyMemory<byte> command)
    {
        if (command.Length > _chain.Limits.MaxCommandBytes)
            throw Failures.TooLarge(command.Length, _chain.Limits.MaxCommandBytes);
    }

    /// <summary>Returns exceptions in the task, as the real client does.</summary>
    private Task<T> Run<T>(Func<T> action, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
            return Task.FromCanceled<T>(cancellationToken);
        try
        {
            lock (_chain.Lock)
            {
                if (_isClosed)
                    throw new HotStuffClientException(ClientFailure.Closed, "the client was disposed");
                return Task.FromResult(action());
            }
        }
        catch (Exception exception)
        {
            return Task.FromException<T>(exception);
        }
    }
}
