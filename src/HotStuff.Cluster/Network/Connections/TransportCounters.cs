using Akka.Actor;

namespace HotStuff.Cluster;

/// <summary>Why network input was rejected.</summary>
internal enum TransportRefusal
{
    /// <summary>The connection limit was exceeded. Disconnects.</summary>
    TooManyConnections,

    /// <summary>An invalid frame length. Disconnects, unless another epoch may allow that length.</summary>
    FrameLength,

    /// <summary>An invalid Akka.Remote frame. Disconnects.</summary>
    Malformed,

    /// <summary>A handshake from an unknown or unexpected validator, or a connection of a former peer. Disconnects.</summary>
    NotAPeer,

    /// <summary>
    /// A second handshake, a quarantine notice, or a message before the handshake or in the wrong direction. Disconnects.
    /// </summary>
    OutOfPlace,

    /// <summary>A handshake or idle timeout. Disconnects.</summary>
    Silent,

    /// <summary>The recipient is not the entry actor.</summary>
    Recipient,

    /// <summary>The sender path is not the peer's.</summary>
    Sender,

    /// <summary>An unexpected serializer or manifest.</summary>
    Payload,

    /// <summary>An Akka system message or its acknowledgement; replicas exchange none.</summary>
    SystemMessage,

    /// <summary>An undecodable payload.</summary>
    Undecodable,

    /// <summary>An invalid signature.</summary>
    Forged,

    /// <summary>A newer connection evicted one of the same key, or an unauthenticated one that claimed the same replica.</summary>
    Displaced,

    /// <summary>An unauthenticated connection exceeded its rate limit. Only the message is dropped.</summary>
    Unproven,

    /// <summary>An unexpected certificate. Disconnects.</summary>
    Certificate,

    /// <summary>Any other TLS failure, including rejection of our certificate. Disconnects.</summary>
    Handshake,

    /// <summary>Required encryption is missing. Disconnects.</summary>
    Plain,
}

/// <summary>Cumulative transport counters. Thread-safe.</summary>
internal sealed class TransportCounters : IExtension
{
    private readonly long[] _refused = new long[Enum.GetValues<TransportRefusal>().Length];
    private long _unsent;
    private long _bytesSent;
    private long _bytesReceived;

    /// <summary>Outbound frames dropped, usually at a full queue.</summary>
    public long Unsent => Interlocked.Read(ref _unsent);

    /// <summary>Bytes sent or queued, including headers.</summary>
    public long BytesSent => Interlocked.Read(ref _bytesSent);

    /// <summary>Bytes that arrived on sockets.</summary>
    public long BytesReceived => Interlocked.Read(ref _bytesReceived);

    /// <summary>The counts of a system.</summary>
    public static TransportCounters Of(ActorSystem system) => system.WithExtension<TransportCounters, Provider>();

    /// <summary>Number of rejections for a reason.</summary>
    public long Refused(TransportRefusal reason) => Interlocked.Read(ref _refused[(int)reason]);

    internal void Count(TransportRefusal reason) => Interlocked.Increment(ref _refused[(int)reason]);

    internal void CountSent(int bytes) => Interlocked.Add(ref _bytesSent, bytes);

    internal void CountReceived(int bytes) => Interlocked.Add(ref _bytesReceived, bytes);

    internal void CountUnsent() => Interlocked.Increment(ref _unsent);

    private sealed class Provider : ExtensionIdProvider<TransportCounters>
    {
        public override TransportCounters CreateExtension(ExtendedActorSystem system) => new();
    }
}
