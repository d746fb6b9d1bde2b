using HotStuff.Client;
using HotStuff.StateMachine;

namespace HotStuff.Web;

/// <summary>The gateway's client. Each method throws <see cref="HotStuffClientException"/> unless f+1 replicas agree.</summary>
internal interface IGatewayClient : IAsyncDisposable
{
    Task<CommandResult> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation);

    Task<ProvenCommand> SubmitWithReceiptAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation);

    /// <summary>A linearizable read: repeats a read-only command until it has a result.</summary>
    Task<CommandResult> ReadAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation);

    /// <summary>A key's proven value at a checkpoint.</summary>
    Task<ProvenValue> ReadWithProofAsync(ReadOnlyMemory<byte> key, CancellationToken cancellation);

    /// <summary>A stale read.</summary>
    Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, CancellationToken cancellation);
}
