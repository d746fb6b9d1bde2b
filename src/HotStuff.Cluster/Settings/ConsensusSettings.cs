namespace HotStuff.Cluster;

/// <summary>The port for peers.</summary>
/// <param name="Host">The name or address under which the other replicas reach this one; null: the genesis file's.</param>
/// <param name="BindHost">The name or address to listen on; null: the same as <paramref name="Host"/>.</param>
/// <param name="Port">The port; 0: the genesis file's.</param>
/// <param name="MaxConnections">Limit of inbound plus outbound connections in <see cref="SocketTransport"/>.</param>
/// <param name="MaxQueuedBytes">Send buffer limit per peer in <see cref="SocketTransport"/>.</param>
/// <param name="MailboxPeerMessages">Limit of peer messages in the consensus mailbox.</param>
/// <param name="MailboxPeerBytes">Limit of peer bytes awaiting verification.</param>
/// <param name="MailboxClientMessages">Limit of client messages in the consensus mailbox.</param>
/// <param name="TestDelay">Simulated send latency in <see cref="SocketTransport"/>, for measurements.</param>
public sealed record ConsensusSettings(
    string? Host,
    string? BindHost,
    int Port,
    int MaxConnections,
    long MaxQueuedBytes,
    int MailboxPeerMessages,
    long MailboxPeerBytes,
    int MailboxClientMessages,
    TimeSpan TestDelay = default);
