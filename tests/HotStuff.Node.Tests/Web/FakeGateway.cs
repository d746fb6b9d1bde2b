using HotStuff.Consensus;

namespace HotStuff.Web.Tests;

/// <summary>Replicas that agree at once, or fail as a test wants.</summary>
internal class FakeGateway : IHotStuffClient
{
    private readonly KeyValueStore _store = new();

    /// <summary>The failure with which requests end, if any.</summary>
    public ClientFailure Failure { get; set; }

    /// <summary>The status of all commands. Commands that are not executed have no result.</summary>
    public CommandStatus Status { get; set; }

    /// <summary>The last command or query.</summary>
    public byte[] Last { get; private set; } = [];

    public virtual ValueTask<CommandResult> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default)
    {
        Take(command);
        var result = Apply(command.Span);
        return ValueTask.FromResult(new CommandResult(1, Status, Status == CommandStatus.Executed ? result : default));
    }

    /// <summary>These replicas sign nothing.</summary>
    public Task<ProvenCommand> SubmitWithReceiptAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
        throw new HotStuffClientException(ClientFailure.NoProof, "there are no receipts");

    public Task<ProvenValue> ReadWithProofAsync(ReadOnlyMemory<byte> key, CancellationToken cancellationToken = default) =>
        throw new HotStuffClientException(ClientFailure.NoCheckpoint, "there is no checkpoint");

    public Task<CommandResult> ReadAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
        SubmitAsync(command, cancellationToken).AsTask();

    public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, CancellationToken cancellationToken = default)
    {
        Take(query);
        var result = new System.Buffers.ArrayBufferWriter<byte>();
        _store.Query(query.Span, result);
        return Task.FromResult(new QueryResult(result.WrittenMemory, new Height(8)));
    }

    public ClientStatistics Statistics => throw new NotSupportedException();

    public ValueTask SubmitManyAsync(ReadOnlyMemory<ReadOnlyMemory<byte>> commands, IResultSink sink, long tag = 0,
        CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, Height atLeast, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public Task<IReadOnlyList<NodeStatus?>> StatusAsync(bool includeDigest, TimeSpan timeout,
        CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    protected ReadOnlyMemory<byte> Apply(ReadOnlySpan<byte> command)
    {
        var result = new System.Buffers.ArrayBufferWriter<byte>();
        _store.Apply(command, result);
        return result.WrittenMemory;
    }

    private void Take(ReadOnlyMemory<byte> bytes)
    {
        Last = bytes.ToArray();
        if (Failure != ClientFailure.None)
            throw new HotStuffClientException(Failure, $"it failed: {Failure}");
    }
}
