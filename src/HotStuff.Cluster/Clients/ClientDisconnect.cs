using System.ComponentModel;

namespace HotStuff.Cluster.Clients;

/// <summary>Why a client's connection ended; each is counted (<see cref="ClientListener.Disconnects"/>).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ClientDisconnect
{
    /// <summary>The client disconnected, or the network failed.</summary>
    Gone,

    /// <summary>This side closed it.</summary>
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
