using System.Buffers;
using Google.Protobuf;
using HotStuff.Transport;

namespace HotStuff.ClientProtocol;

/// <summary>The send queue of a client connection, on either side. <paramref name="taken"/> runs after each written piece.</summary>
internal sealed class FrameSender(int maxQueuedBytes, Traffic? traffic = null, Action? taken = null)
    : SendQueue(maxQueuedBytes, PieceBytes), IThreadPoolWorkItem
{
    // Writing in pieces shows whether the peer is still reading.
    private const int PieceBytes = 128 * 1024;

    private bool _isWakeQueued;

    /// <summary>The end of the frames that are queued now. During a write it may be too early, but never too late.</summary>
    public QueuePosition End => new(this, TakenBytes + QueuedBytes);

    /// <summary>Whether frames before that position are still in this queue.</summary>
    public bool Holds(QueuePosition position) => position.Queue == this && TakenBytes < position.Offset;

    /// <summary>Sends or queues a frame; false if full or closed.</summary>
    public bool TrySend(FrameType type, IMessage message) => TrySend(new Outgoing(type, message, message.CalculateSize())) == Sent.Taken;

    /// <summary>Queues a frame that leaves with the next one, or at <see cref="Flush"/>; false if full or closed.</summary>
    public bool TryHold(FrameType type, IMessage message) =>
        TrySend(new Outgoing(type, message, message.CalculateSize()), isDeferred: true) == Sent.Taken;

    public void Flush() => Wake();

    /// <summary>Like <see cref="TrySend"/>, but the thread pool writes the frame, together with those that follow until then.</summary>
    public bool TrySendSoon(FrameType type, IMessage message, HostRuntime runtime)
    {
        if (!TryHold(type, message))
            return false;
        if (!Interlocked.Exchange(ref _isWakeQueued, true))
            runtime.Queue(this);
        return true;
    }

    void IThreadPoolWorkItem.Execute()
    {
        Volatile.Write(ref _isWakeQueued, false);
        Wake();
    }

    protected override void CountQueued(long bytes)
    {
        traffic?.CountQueued(bytes);
        base.CountQueued(bytes);
    }

    protected override void CountSent(int bytes)
    {
        base.CountSent(bytes);
        traffic?.CountSent(bytes);
        taken?.Invoke();
    }

    private readonly struct Outgoing(FrameType type, IMessage message, int messageSize) : IOutgoingFrame
    {
        public int Size => Frame.HeaderSize + messageSize;

        public void WriteTo(IBufferWriter<byte> destination) => Frame.Write(destination, type, message, messageSize);
    }
}

/// <summary>A position in the bytes that a connection sends.</summary>
internal sealed record QueuePosition(FrameSender Queue, long Offset);

/// <summary>Thread-safe byte counters over all connections.</summary>
internal sealed class Traffic
{
    private long _sent;
    private long _received;
    private long _queued;

    public long Sent => Interlocked.Read(ref _sent);

    public long Received => Interlocked.Read(ref _received);

    public long Queued => Interlocked.Read(ref _queued);

    public void CountSent(long bytes) => Interlocked.Add(ref _sent, bytes);

    public void CountReceived(long bytes) => Interlocked.Add(ref _received, bytes);

    public void CountQueued(long bytes) => Interlocked.Add(ref _queued, bytes);
}
