using Google.Protobuf;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Gateway;

/// <summary>
/// Callbacks of a <see cref="ClientListener"/>. Calls are sequential and ordered for one connection, and concurrent across connections.
/// They must not block or throw: post a message and return.
/// </summary>
internal interface IClientHandler
{
    /// <summary>
    /// A session has opened, by a valid Hello or, with signed commands, by proof of the session key. A session may use several connections.
    /// When a connection changes sessions, <see cref="Disconnected"/> is called first.
    /// </summary>
    void Connected(ClientConnection connection);

    /// <summary>
    /// A client sent a well-formed batch of its own, within the limits and with any signature verified. The batch uses reading credit. Call
    /// <see cref="ClientConnection.Release"/> exactly once, when it is answered or abandoned.
    /// </summary>
    void Submitted(ClientConnection connection, CommandBatch batch);

    /// <summary>Like <see cref="Submitted"/>, for a batch that the client has also sent to another replica.</summary>
    void Retried(ClientConnection connection, CommandBatch batch);

    /// <summary>A client sent a query. Answer once, from a state of at least the height; 0 accepts any state.</summary>
    void Queried(ClientConnection connection, long id, ReadOnlyMemory<byte> query, Height atLeast);

    /// <summary>A client sent a linearizable query. The answer must be from a state of at least the height, and carry the digest.</summary>
    void QueriedLatest(ClientConnection connection, long id, ReadOnlyMemory<byte> query, Height atLeast, ByteString digest);

    /// <summary>
    /// A client requested proofs of a key's value at the last 1 or 2 checkpoints. Answer once, like a query, with encoded <c>KeyProofs</c>.
    /// </summary>
    void ProofAsked(ClientConnection connection, long id, ReadOnlyMemory<byte> key, int checkpoints);

    /// <summary>A client requested the status. Answer once with <see cref="ClientConnection.TrySendStatus"/>.</summary>
    void StatusAsked(ClientConnection connection, long id, bool includeDigest, bool includeEvidence);

    /// <summary>A <see cref="Connected"/> session has ended on this connection.</summary>
    void Disconnected(ClientConnection connection, ClientDisconnect reason);
}

/// <summary>Outcome of a query. The values are part of the wire format.</summary>
internal enum QueryOutcome
{
    /// <summary>The state machine answered.</summary>
    Answered = 0,

    /// <summary>The state has not reached the requested height.</summary>
    Behind = 1,

    /// <summary>The state machine threw an exception, or its answer is too long to send.</summary>
    Failed = 2,

    /// <summary>The client is not authorized for this query; the result holds the reason, in UTF-8.</summary>
    Denied = 3,
}

/// <summary>Why a client's connection ended; each is counted (<see cref="ClientListener.Disconnects"/>).</summary>
internal enum ClientDisconnect
{
    /// <summary>The client disconnected, or the network failed.</summary>
    Gone,

    /// <summary>The replica closed the connection.</summary>
    Closed,

    /// <summary>No Hello in time.</summary>
    NoHello,

    /// <summary>A Hello for another chain.</summary>
    WrongChain,

    /// <summary>A Hello of another protocol version.</summary>
    WrongVersion,

    /// <summary>The connection limit was reached.</summary>
    TooManyConnections,

    /// <summary>A frame that claims to be empty or longer than allowed.</summary>
    BadFrame,

    /// <summary>An unexpected or malformed message.</summary>
    BadMessage,

    /// <summary>A malformed batch, or another client's.</summary>
    BadSegment,

    /// <summary>The client does not read its replies.</summary>
    SlowReader,

    /// <summary>A session or commands without the signature of the session's key.</summary>
    BadSignature,

    /// <summary>Evicted at the connection limit, because it was idle or its address had the most connections.</summary>
    MadeRoom,

    /// <summary>The TLS handshake failed, or the client rejected the replica's certificate.</summary>
    Handshake,

    /// <summary>Required encryption is missing.</summary>
    Plain,
}
