namespace HotStuff.Typed.Tests;

/// <summary>A client whose chain a test can replace, as a restore does, or take away.</summary>
internal class Switchable(IHotStuffClient chain) : IHotStuffClient
{
    private int _pages;
    private int _commands;
    private Consensus.Height _executed;

    public IHotStuffClient? Chain { get; set; } = chain;

    /// <summary>Reports the lowest height that a real client would accept.</summary>
    public bool HasLiar { get; init; }

    /// <summary>Commands wait for this task.</summary>
    public Task Commit { get; init; } = Task.CompletedTask;

    public int Commands => Volatile.Read(ref _commands);

    /// <summary>The queries that returned changes.</summary>
    public int Pages => Volatile.Read(ref _pages);

    public ClientStatistics Statistics => Reachable.Statistics;

    private IHotStuffClient Reachable => Chain ?? throw new HotStuffClientException(ClientFailure.NoQuorumReachable, "all are down");

    public async ValueTask<CommandResult> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default)
    {
        Interlocked.Increment(ref _commands);
        await Commit;
        var result = await Reachable.SubmitAsync(command, cancellationToken);
        // A chain in memory has one command per block.
        _executed = new Consensus.Height(result.Sequence);
        return result;
    }

    public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, CancellationToken cancellationToken = default) =>
        QueryAsync(query, HasLiar ? _executed : default, cancellationToken);

    public async Task<QueryResult> QueryAsync(
        ReadOnlyMemory<byte> query, Consensus.Height atLeast, CancellationToken cancellationToken = default)
    {
        var answer = await Reachable.QueryAsync(query, atLeast, cancellationToken);
        if (answer.Result.Length > 2)
            Interlocked.Increment(ref _pages);
        return HasLiar ? answer with { Height = atLeast } : answer;
    }

    public Task<IReadOnlyList<NodeStatus?>> StatusAsync(bool includeDigest, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        Reachable.StatusAsync(includeDigest, timeout, cancellationToken);

    public Task<CommandResult> ReadAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public ValueTask SubmitManyAsync(
        ReadOnlyMemory<ReadOnlyMemory<byte>> commands, IResultSink sink, long tag = 0, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public ValueTask DisposeAsync() => default;
}
