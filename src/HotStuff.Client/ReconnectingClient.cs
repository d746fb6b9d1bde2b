using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Client;

/// <summary>
/// One session shared by a process, opened and reopened on demand. Concurrent calls share one attempt to connect. If it fails, they all
/// fail, and the next call retries.
/// </summary>
public sealed class ReconnectingClient(ClientOptions options) : IHotStuffClient, IDisposable
{
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _closed = new();
    private volatile HotStuffClient? _client;
    private Task<HotStuffClient>? _attempt;

    internal ClientOptions Options => options;

    /// <summary>The open session, or null.</summary>
    internal HotStuffClient? Connected => _client;

    /// <summary>
    /// The genesis with the epochs that a replica in this process knows, if there is one. The replicas in the file may all have moved.
    /// </summary>
    internal Func<Genesis?> RecentGenesis { get; init; } = () => null;

    /// <summary>What the host knows about a failure to connect; null if nothing.</summary>
    internal Func<string?> WhyUnreachable { get; init; } = () => null;

    /// <summary>The replica in this process, if there is one.</summary>
    internal OwnReads? Own { get; init; }

    /// <inheritdoc/>
    public ClientStatistics Statistics => _client?.Statistics ?? new ClientStatistics(0, 0, 0, 0, 0, 0, 0, 0, 0);

    /// <inheritdoc/>
    public int MaxCommandBytes => _client?.MaxCommandBytes ?? options.Genesis.Limits.MaxCommandBytes;

    /// <inheritdoc/>
    public ClientCapabilities Capabilities => field ??= new(this)
    {
        Runtime = options.Runtime,
        Limits = () => _client?.Capabilities.Limits() ?? options.Genesis.Limits,
        Epoch = () => _client?.Capabilities.Epoch() ?? default,
        History = () => _client?.Capabilities.History() ?? 0,
        HostsOf = member => _client?.Capabilities.HostsOf(member) ?? [],
        FindNode = replica => _client?.Capabilities.FindNode(replica),
        MaxCommandBytesEver = () => _client?.Capabilities.MaxCommandBytesEver() ?? int.MaxValue,
        Member = cancellation => options.Credentials is null
            ? Task.FromResult<ClientMember?>(null)
            : UseAsync(client => client.Capabilities.Member(cancellation), cancellation),
        Users = cancellation => options.Credentials is null || !UserNames.HaveMembers(options.Genesis.Limits)
            ? Task.FromResult<MemberUsers?>(null)
            : UseAsync(client => client.Capabilities.Users(cancellation), cancellation),
        UsersOfOwnReplica = cancellation => Own!.UsersAsync(cancellation),
        QueryOwnReplica = Own is { } own ? (query, cancellation) => own.QueryAsync(query, Height.Genesis, cancellation) : null,
        TrySubscribe = (topic, after) => _client?.Capabilities.TrySubscribe(topic, after),
        StatusOfQuorum = (timeout, cancellation) =>
            UseAsync(client => client.Capabilities.StatusOfQuorum!(timeout, cancellation), cancellation),
    };

    /// <inheritdoc/>
    public ValueTask<CommandResult> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
        new(UseAsync(client => client.SubmitAsync(command, cancellationToken).AsTask(), cancellationToken));

    /// <inheritdoc/>
    public Task<ProvenCommand> SubmitWithReceiptAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
        UseAsync(client => client.SubmitWithReceiptAsync(command, cancellationToken), cancellationToken);

    /// <inheritdoc/>
    public Task<CommandResult> ReadAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
        UseAsync(client => client.ReadAsync(command, cancellationToken), cancellationToken);

    /// <inheritdoc/>
    /// <remarks>Connecting is left to the caller's ordered read, so that an outage costs one ConnectTimeout and not two.</remarks>
    public Task<QueryResult?> TryQueryLatestAsync(ReadOnlyMemory<byte> query, CancellationToken cancellationToken = default) =>
        _client?.TryQueryLatestAsync(query, cancellationToken) ?? Task.FromResult<QueryResult?>(null);

    /// <inheritdoc/>
    public ValueTask SubmitManyAsync(
        ReadOnlyMemory<ReadOnlyMemory<byte>> commands, IResultSink sink, long tag = 0, CancellationToken cancellationToken = default)
    {
        return new(UseAsync(SubmitAsync, cancellationToken));

        async Task<bool> SubmitAsync(HotStuffClient client)
        {
            await client.SubmitManyAsync(commands, sink, tag, cancellationToken);
            return true;
        }
    }

    /// <inheritdoc/>
    public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, CancellationToken cancellationToken = default) =>
        UseAsync(client => client.QueryAsync(query, cancellationToken), cancellationToken);

    /// <inheritdoc/>
    public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, Height atLeast, CancellationToken cancellationToken = default) =>
        UseAsync(client => client.QueryAsync(query, atLeast, cancellationToken), cancellationToken);

    /// <inheritdoc/>
    public Task<ProvenValue> ReadWithProofAsync(ReadOnlyMemory<byte> key, CancellationToken cancellationToken = default) =>
        UseAsync(client => client.ReadWithProofAsync(key, cancellationToken), cancellationToken);

    /// <inheritdoc/>
    public Task<IReadOnlyList<NodeStatus?>> StatusAsync(
        bool includeDigest, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        UseAsync(client => client.StatusAsync(includeDigest, timeout, cancellationToken), cancellationToken);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await CallerContext.LeaveAsync();
        await options.Runtime.CancelAsync(_closed);
        Task attempt;
        lock (_lock)
            attempt = _attempt ?? Task.CompletedTask;
        await attempt.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await EndAsync(_client);
    }

    /// <summary>For service containers that dispose synchronously.</summary>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    internal async Task<T> UseAsync<T>(Func<HotStuffClient, Task<T>> use, CancellationToken cancellationToken)
    {
        await CallerContext.LeaveAsync();
        var client = _client ?? await ConnectAsync(cancellationToken);
        try
        {
            return await use(client);
        }
        catch (HotStuffClientException exception) when (!options.Sessions.Survives(exception.Reason))
        {
            // End the session, which also fails the commands that other callers have in flight.
            await EndAsync(client);
            throw;
        }
    }

    private async Task EndAsync(HotStuffClient? client)
    {
        if (client is not null && Interlocked.CompareExchange(ref _client, null, client) == client)
            await client.DisposeAsync();
    }

    // A caller's cancellation ends only its own wait. ConnectTimeout bounds the attempt.
    private Task<HotStuffClient> ConnectAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        lock (_lock)
        {
            if (_attempt is null or { IsCompleted: true })
                _attempt = AttemptAsync();
            return _attempt.WaitAsync(cancellationToken);
        }
    }

    private async Task<HotStuffClient> AttemptAsync()
    {
        try
        {
            _closed.Token.ThrowIfCancellationRequested();
            return _client ??= await HotStuffClient.ConnectAsync(
                options with { Genesis = RecentGenesis() ?? options.Genesis }, _closed.Token);
        }
        catch (HotStuffClientException failure) when (failure.Reason == ClientFailure.NoQuorumReachable && WhyUnreachable() is { } cause)
        {
            throw new HotStuffClientException(failure.Reason, $"{failure.Message}; {cause}", failure);
        }
        catch (OperationCanceledException exception) when (_closed.IsCancellationRequested)
        {
            throw new HotStuffClientException(ClientFailure.Closed, "the client was disposed", exception);
        }
    }
}
