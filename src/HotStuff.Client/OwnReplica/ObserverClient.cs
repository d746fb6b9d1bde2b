using HotStuff.Client.Sessions;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client;

/// <summary>
/// The client of a host that has a replica and no grant, on a chain with authorities. The validators would deny it everything, so it asks
/// only its own replica, which answers if it is an observer (docs/internals/reads.md, "Observers").
/// </summary>
/// <param name="own">The host's replica.</param>
/// <param name="validators">Is asked only for the validators' status, which needs no grant.</param>
/// <param name="answered">Is called with each answer, in the caller's execution context.</param>
internal sealed class ObserverClient(OwnReads own, ReconnectingClient validators, Action<OwnAnswer> answered) : IHotStuffClient, IDisposable
{
    public OwnReads Own => own;

    public ClientStatistics Statistics => validators.Statistics;

    public int MaxCommandBytes => Limits.MaxCommandBytes;

    public ClientCapabilities Capabilities => field ??= new(this)
    {
        Runtime = validators.Options.Runtime,
        Limits = () => Limits,
        Epoch = () => own.Replica?.Epochs.Latest.Epoch ?? default,
        History = () => own.Replica?.Epochs.All.LastOrDefault(epoch => epoch.Salvage is not null)?.Salvage?.Number ?? 0,
        StatusOfQuorum = (_, _) => Task.FromResult<IReadOnlyList<NodeStatus?>>(
            [new NodeStatus { Replica = default, View = default, Leader = default, Committed = Height, Executed = Height }]),
        QueryOwnReplica = (query, cancellation) => AskAsync(query, Height.Genesis, cancellation),
        UsersOfOwnReplica = own.UsersAsync,
        Observer = new(cancellation => ChainPoller.RecentHeightAsync(validators, cancellation)),
    };

    private ProtocolLimits Limits => own.Replica?.Epochs.Latest.Limits ?? validators.Options.Genesis.Limits;

    private Height Height => own.Replica?.Height ?? Height.Genesis;

    public ValueTask<CommandResult> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
        ValueTask.FromException<CommandResult>(Refusal());

    public Task<ProvenCommand> SubmitWithReceiptAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
        Task.FromException<ProvenCommand>(Refusal());

    public Task<CommandResult> ReadAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
        Task.FromException<CommandResult>(Refusal());

    public ValueTask SubmitManyAsync(
        ReadOnlyMemory<ReadOnlyMemory<byte>> commands, IResultSink sink, long tag = 0, CancellationToken cancellationToken = default) =>
        ValueTask.FromException(Refusal());

    public Task<ProvenValue> ReadWithProofAsync(ReadOnlyMemory<byte> key, CancellationToken cancellationToken = default) =>
        Task.FromException<ProvenValue>(Refusal());

    public async Task<QueryResult?> TryQueryLatestAsync(ReadOnlyMemory<byte> query, CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        return await QueryAsync(query, cancellationToken);
    }

    public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, CancellationToken cancellationToken = default) =>
        QueryAsync(query, Height.Genesis, cancellationToken);

    public async Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, Height atLeast, CancellationToken cancellationToken = default)
    {
        await CallerContext.LeaveAsync();
        var answer = await AskAsync(query, atLeast, cancellationToken);
        return new QueryResult(answer.Result, answer.Height);
    }

    public Task<IReadOnlyList<NodeStatus?>> StatusAsync(
        bool includeDigest, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        validators.StatusAsync(includeDigest, timeout, cancellationToken);

    public ValueTask DisposeAsync() => validators.DisposeAsync();

    public void Dispose() => validators.Dispose();

    private async Task<OwnAnswer> AskAsync(ReadOnlyMemory<byte> query, Height atLeast, CancellationToken cancellation)
    {
        var answer = await own.QueryAsync(query, atLeast, cancellation);
        answered(answer);
        return answer;
    }

    private HotStuffClientException Refusal() =>
        own.Replica is { IsObserver: true } ? Failures.OnlyObserves() : Failures.Denied(RightsCommand.NoGrant);
}
