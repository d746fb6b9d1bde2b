using System.Security.Authentication;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.Transport;

namespace HotStuff.Cluster.Gateway;

/// <summary>Address and limits of the client port.</summary>
internal sealed record ClientListenerOptions
{
    private const int SmallBatchBytes = 128 * 1024;

    /// <summary>Chain and number of validators, for the Welcome.</summary>
    public required Committee Committee { get; init; }

    /// <summary>This replica.</summary>
    public required ReplicaId Replica { get; init; }

    /// <summary>The limits of epoch 0, which all replicas share.</summary>
    public required ProtocolLimits Limits { get; init; }

    /// <summary>Must be set if and only if <see cref="ProtocolLimits.SignedCommands"/> is.</summary>
    public ClientSignatures? Signatures { get; init; }

    /// <summary>Null if the chain stays in the epoch of <see cref="Committee"/>.</summary>
    internal ClientEpochs? Epochs { get; init; }

    /// <summary>The local IP address or host name to listen on.</summary>
    public string Host { get; init; } = "127.0.0.1";

    /// <summary>The port to listen on, 0 to 65535; 0 lets the system choose.</summary>
    public int Port { get; init; }

    /// <summary>The clock.</summary>
    public TimeProvider TimeProvider { get; init; } = HostRuntime.Default.Time;

    /// <summary>Sockets, threads and randomness.</summary>
    internal HostRuntime Runtime { get; init; } = HostRuntime.Default;

    /// <summary>This program's version, for the Welcome.</summary>
    public string Version { get; init; } = "";

    /// <summary>
    /// The connection limit. A further connection evicts an idle one, or else one from an address that holds over half of all connections.
    /// If there is neither, the new connection is rejected.
    /// </summary>
    public int MaxConnections { get; init; } = 4096;

    /// <summary>Maximum commands in a client batch, capped by the block limit.</summary>
    public int MaxBatchCommands { get; init; } = 1024;

    /// <summary>Maximum encoded bytes of a client batch, capped by the block limit.</summary>
    public int MaxBatchBytes { get; init; } = SmallBatchBytes;

    /// <summary>Bytes of unanswered requests and unread replies at which reading from a connection pauses.</summary>
    public int MaxHeldBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>
    /// Unsent bytes at which a client counts as a slow reader. The results of a whole command window may arrive at once, with up to 8 MB
    /// per batch.
    /// </summary>
    public int MaxQueuedBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// Limit of unsent bytes for all clients together. Above it, the address with the most unsent bytes loses its connection with the
    /// longest queue. When unsent bytes plus pending requests reach the limit, addresses that have used their share are restricted to one
    /// request at a time per connection.
    /// </summary>
    public long MaxQueuedBytesInAll { get; init; } = 64 * 1024 * 1024;

    /// <summary>How long a client with queued replies may go without reading.</summary>
    public TimeSpan ReadTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a new connection may take to send its Hello.</summary>
    public TimeSpan HelloTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The node's accounts; null if the listener runs on its own.</summary>
    internal Accounts? Accounts { get; init; }

    /// <summary>Takes each new subscription, without blocking; null if the replica pushes no changes.</summary>
    internal Action<Subscriber>? Subscribed { get; init; }

    internal Action<string>? Warn { get; init; }

    internal ClientTraces? Traces { get; init; }

    /// <summary>Null if the handler serves no linearizable queries.</summary>
    internal PublishedReadIndex? ReadIndex { get; init; }

    /// <summary>Whether the replica's state may be empty only because its disk was lost. It then answers no query.</summary>
    internal Func<bool> IsBlank { get; init; } = () => false;

    internal ClientTls? Tls { get; init; }

    internal NodeAddresses? Addresses { get; init; }

    internal BackupReaders? Backups { get; init; }

    internal SignedClients Clients => SignedClients.Of(Limits.Format);

    internal ProtocolLimits CurrentLimits => Epochs?.Current.Limits ?? Limits;

    /// <summary>The maximum query size in bytes. Clients apply the same limit.</summary>
    internal int MaxQueryBytes => ExecutionRules.MaxQueryBytes(LargestLimits);

    /// <summary>The largest request of any epoch, in bytes. Clients still in an earlier epoch must get an answer.</summary>
    internal int MaxMessageBytes => Math.Max(BatchBytesIn(LargestLimits), MaxQueryBytes);

    internal int BatchCommands => Math.Min(MaxBatchCommands, CurrentLimits.MaxBlockCommands);

    internal int BatchBytes => BatchBytesIn(CurrentLimits);

    private ProtocolLimits LargestLimits => Epochs?.Largest() ?? Limits;

    /// <summary>
    /// The batch size limit of a chain. Each batch costs signatures and messages, so larger batches are cheaper per command.
    /// </summary>
    /// <remarks>
    /// A gateway sends a batch to all peers, so larger committees get smaller batches. The largest still fits one fragment.
    /// </remarks>
    internal static int BatchBytesOf(ProtocolLimits limits, int replicas) =>
        limits.Format.AllowsLargeBatches
            ? Math.Max(SmallBatchBytes, 3 * 255 * 1024 / Math.Max(3, replicas - 1))
            : SmallBatchBytes;

    private int BatchBytesIn(ProtocolLimits limits)
    {
        var maxCommandBytes = limits.MaxCommandBytes + limits.BatchOverhead + Varint.MaxSize;
        return Math.Min(Math.Max(MaxBatchBytes, maxCommandBytes), limits.MaxBlockBytes);
    }
}

/// <summary>Signing and verification for clients that sign their commands.</summary>
/// <param name="Signer">Signs this replica's answers.</param>
/// <param name="Verifier">The node's shared verifier, so commands are not verified again when they appear in a block.</param>
/// <param name="Keys">The verifier's checker of session keys.</param>
/// <param name="Height">The height of the last executed block; called on any thread.</param>
internal sealed record ClientSignatures(IReplicaSigner Signer, MessageVerifier Verifier, IClientKeys Keys, Func<Height> Height)
{
    private volatile Tuple<IReplicaSigner, MessageVerifier> _current = Tuple.Create(Signer, Verifier);

    /// <summary>Signs this replica's answers.</summary>
    public IReplicaSigner Signer => _current.Item1;

    /// <summary>Verifies commands.</summary>
    public MessageVerifier Verifier => _current.Item2;

    /// <summary>Switches to another epoch's signer and verifier.</summary>
    internal void Renew(IReplicaSigner signer, MessageVerifier verifier) => _current = Tuple.Create(signer, verifier);
}

/// <summary>TLS on the client port. Only the replica has a certificate; clients authenticate with their session key.</summary>
internal sealed record ClientTls(OwnCertificate Own, bool IsRequired)
{
    /// <summary>Accepts a TLS or plain connection. The stream is null if the handshake fails.</summary>
    /// <exception cref="IOException">The connection ended before its first bytes.</exception>
    public async Task<(Stream? Stream, bool IsEncrypted)> AcceptAsync(Stream connection, CancellationToken cancellation)
    {
        var first = new byte[ReplicaTls.FirstBytes];
        await connection.ReadExactlyAsync(first, cancellation);
        var replayed = new ReplayedStream(first, connection);
        if (!ReplicaTls.IsHandshake(first))
            return (replayed, false);
        try
        {
            return (await ReplicaTls.AcceptAsync(replayed, Own.Current, check: null, cancellation), true);
        }
        catch (Exception exception) when (exception is AuthenticationException or IOException)
        {
            return (null, true);
        }
    }
}
