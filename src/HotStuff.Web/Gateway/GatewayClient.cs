using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Web;

/// <summary>One client session. All HTTP callers share it and its rights.</summary>
internal sealed class GatewayClient(Genesis genesis, ClientCredentials? credentials = null) : IGatewayClient
{
    private readonly ReconnectingClient _client = new(new ClientOptions
    {
        Genesis = genesis,
        Credentials = credentials,
        ConnectTimeout = TimeSpan.FromSeconds(5),
        OverallTimeout = TimeSpan.FromSeconds(15),
    });

    /// <inheritdoc/>
    public Task<CommandResult> SubmitAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation) =>
        _client.SubmitAsync(command, cancellation).AsTask();

    /// <inheritdoc/>
    public Task<ProvenCommand> SubmitWithReceiptAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation) =>
        _client.SubmitWithReceiptAsync(command, cancellation);

    /// <inheritdoc/>
    public Task<CommandResult> ReadAsync(ReadOnlyMemory<byte> command, CancellationToken cancellation) =>
        _client.ReadAsync(command, cancellation);

    /// <inheritdoc/>
    public Task<ProvenValue> ReadWithProofAsync(ReadOnlyMemory<byte> key, CancellationToken cancellation) =>
        _client.ReadWithProofAsync(key, cancellation);

    /// <inheritdoc/>
    public Task<QueryResult> QueryAsync(ReadOnlyMemory<byte> query, CancellationToken cancellation) =>
        _client.QueryAsync(query, cancellation);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        credentials?.Dispose();
    }
}
