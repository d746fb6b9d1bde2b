using System.Buffers;
using HotStuff.Client.Sessions;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client;

/// <summary>
/// A client for application tests, which runs commands on a local state machine, one per block. It uses the replicas' client table, so
/// results, rejections and evictions match a real chain's.
/// </summary>
public sealed class InMemoryClient : IHotStuffClient, IKnownEpochs
{
    private static readonly ClientId Client = new(1);

    private readonly Lock _lock = new();
    private readonly IStateMachine _stateMachine;
    private readonly ProtocolLimits _limits;
    private readonly ClientTable _clients;
    private Task _delivered = Task.CompletedTask;
    private readonly TimeProvider _clock;
    private DateTimeOffset _time;
    private long _executed;
    private bool _isClosed;

    /// <summary>Creates a client of an empty chain.</summary>
    /// <param name="stateMachine">Executes the commands, one at a time.</param>
    /// <param name="limits">The chain's limits; null for the defaults.</param>
    /// <param name="clock">Source of <see cref="CommandContext.Time"/>; null for the system clock.</param>
    /// <exception cref="ArgumentException">The limits are invalid.</exception>
    public InMemoryClient(IStateMachine stateMachine, ProtocolLimits? limits = null, TimeProvider? clock = null)
    {
        ArgumentNullException.ThrowIfNull(stateMachine);
        _limits = (limits ?? new ProtocolLimits()) with { SignedCommands = false, BatchDigests = false };
        if (_limits.Problem() is { } problem)
            throw new ArgumentException(problem, nameof(limits));
        _stateMachine = stateMachine;
        _clock = clock ?? TimeProvider.System;
        _clients = new ClientTable(_limits);
    }

    /// <summary>
    /// The state machine version for the next commands, initially 1. Raising it simulates an upgrade that operators make with an epoch
    /// change.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The value is lower than before, or above the state machine's latest.</exception>
    public int Version
    {
        get;
        set
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, field);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(value, _stateMachine.LatestVersion);
            field = value;
        }
    } = 1;

    /// <summary>
    /// The <see cref="ProtocolLimits.TypedFormat"/> for the next commands, by default the latest. Set it to 1 before the first command to
    /// test a chain of that format, and raise it to simulate the migration.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">There is no such format.</exception>
    public int TypedFormat
    {
        get;
        set
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(value, 1);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(value, ProtocolLimits.LatestTypedFormat);
            field = value;
        }
    } = ProtocolLimits.LatestTypedFormat;

    int IKnownEpochs.MaxCommandBytesEver => _limits.MaxCommandBytes;

    internal TimeProvider Clock => _clock;

    internal Exception? LastFailure => (_stateMachine as IExplainedMachine)?.LastFailure;

    /// <inheritdoc/>
    public ClientStatistics Statistics
    {
        get
        {
            lock (_lock)
                return new ClientStatistics(_isClosed ? 0 : 1, _executed, 0, _executed, 0, 0, 0, 0, 0);
        }
    }

    /// <inheritdoc/>
    /// <remarks>State machine exceptions, which would stop real replicas, propagate unchanged.</remarks>
    public ValueTask<CommandResult> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
        new(Run(() => Execute(command), cancellationToken));

    /// <inheritdoc/>
    public Task<CommandResult> ReadAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
        Run(() => Execute(command) is { Status: CommandStatus.Executed } result ? result : throw Failures.Forgotten(), cancellationToken);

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
                    outcomes[i] = new CommandOutcome(result.Sequence, tag, i, result.Status, result.Result, ClientFailure.None);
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
    /// <remarks>A future height fails at once with <see cref="ClientFailure.TimedOut"/>, since only this client adds blocks.</remarks>
    public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, Height atLeast, CancellationToken cancellationToken = default) => Run(
        () =>
        {
            if (atLeast.Number > _executed)
                throw new HotStuffClientException(
                    ClientFailure.TimedOut, $"the height is {_executed} and has not reached {atLeast.Number} yet");
            var answer = new ArrayBufferWriter<byte>();
            try
            {
                _stateMachine.Query(query.Span, answer);
            }
            catch (Exception exception)
            {
                throw new HotStuffClientException(ClientFailure.QueryFailed, $"the state machine threw: {exception.Message}", exception);
            }

            return new QueryResult(answer.WrittenMemory, new Height(_executed));
        },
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
                View = new View(_executed),
                Leader = default,
                Committed = new Height(_executed),
                Executed = new Height(_executed),
                CommandsExecuted = _executed,
                Blocks = _executed,
                StateDigest = includeDigest ? _stateMachine.Digest() : null,
            },
        ],
        cancellationToken);

    /// <summary>Ends the session: later calls fail with <see cref="ClientFailure.Closed"/>.</summary>
    public ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _isClosed = true;
            return new(_delivered);
        }
    }

    private CommandResult Execute(ReadOnlyMemory<byte> command)
    {
        RequireRoom(command);
        var segment = CommandSegment.Create(Client, ++_executed, [command]);
        var now = _clock.GetUtcNow();
        _time = now > _time ? now : _time;
        var block = new BlockId(Digest.Of(BitConverter.GetBytes(_executed)));
        var context = new CommandContext
        {
            Block = block,
            Height = new Height(_executed),
            Time = _time,
            Version = Version,
            TypedFormat = TypedFormat,
        };
        var results = _clients.Execute(segment, _stateMachine, context).GetEnumerator();
        results.MoveNext();
        return results.Current;
    }

    private void RequireRoom(ReadOnlyMemory<byte> command)
    {
        if (command.Length > _limits.MaxCommandBytes)
            throw Failures.TooLarge(command.Length, _limits.MaxCommandBytes);
    }

    /// <summary>Returns exceptions in the task, as the real client does.</summary>
    private Task<T> Run<T>(Func<T> action, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
            return Task.FromCanceled<T>(cancellationToken);
        try
        {
            lock (_lock)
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
