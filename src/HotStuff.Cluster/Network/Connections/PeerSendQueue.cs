using System.Buffers;
using System.Buffers.Binary;
using HotStuff.Consensus;
using HotStuff.Transport;

namespace HotStuff.Network;

/// <summary>When a replica last sent a fragment of blocks or of a snapshot, on any connection. Thread-safe.</summary>
internal sealed class CatchUpClock(TimeProvider time)
{
    private static readonly TimeSpan Recent = TimeSpan.FromMilliseconds(250);

    private long _last = long.MinValue;

    public bool IsRecent => Volatile.Read(ref _last) is var last && last != long.MinValue && time.GetElapsedTime(last) < Recent;

    public void Note() => Volatile.Write(ref _last, time.GetTimestamp());
}

/// <summary>
/// The sending side of a connection to a replica. Low-priority frames are sent in fragments, and only when nothing else is queued. So a
/// vote waits for one fragment at most. Thread-safe.
/// </summary>
/// <remarks>
/// With equal shares of a saturated link, a lagging peer would never catch up. So while a peer is catching up, low-priority traffic to the
/// other peers is throttled to 40% of the time. An observer gets no such priority. With k observers, each has 1/k of the byte limit, and
/// on a saturated link sends for 1/k of the time.
/// </remarks>
internal sealed class PeerSendQueue(int maxBytes, int pieceBytes, TransportCounters counters, CatchUpClock anyPeer, TimeProvider time)
    : SendQueue(maxBytes, pieceBytes)
{
    // The smallest fragment, with its envelope, fills two packets.
    private const int MinFragment = 2_700;
    private const int MaxFragment = 256 * 1024;

    private const int FragmentsPerResponse = 16;

    // Fragments grow or shrink until writing one takes between these times.
    private static readonly TimeSpan Quick = TimeSpan.FromMilliseconds(4);
    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(16);

    // Caps the throttling pause: a slower write means a stalled peer.
    private static readonly TimeSpan MaxWrite = TimeSpan.FromMilliseconds(100);

    private readonly DeferredFrames _deferred = new(maxBytes, time);
    private readonly CatchUpClock _thisPeer = new(time);
    private ObserverNodes? _among;
    private AkkaFrameWriter? _envelope;
    private bool _isThrottled;
    private int _fragmentBytes = 4 * MinFragment;
    private (long At, bool IsFull)? _last;

    // When the buffers were last empty, and how many bytes of deferred frames they got then.
    private long _bufferedSince;
    private long _refilled;

    /// <inheritdoc cref="KernelSendBuffer"/>
    public Func<int>? UnsentInKernel { get; set; }

    /// <summary>False if the connection's other bytes are not counted either.</summary>
    public bool CountsSent { get; init; } = true;

    public SendBacklog Backlog
    {
        get
        {
            lock (Gate)
                return _deferred.BacklogWith(QueuedBytes, _bufferedSince, hasUrgent: QueuedBytes > 0 && QueuedBytes != _refilled);
        }
    }

    /// <summary>
    /// The bytes that this connection sends in about a view timeout. The fragments of two frames cannot alternate, so behind a longer
    /// response a lagging peer would get the batches of new proposals too late, and would have to fetch those blocks as well.
    /// </summary>
    public int MaxResponseBytes => FragmentsPerResponse * Volatile.Read(ref _fragmentBytes);

    /// <summary>
    /// Queues a frame behind all more urgent frames, including ones queued later. The connection's byte limit applies to each urgency
    /// separately. <paramref name="among"/> is given if the peer is an observer.
    /// </summary>
    public void SendLater(AkkaFrameWriter envelope, OutboundFrame frame, Urgency urgency, ObserverNodes? among = null)
    {
        lock (Gate)
        {
            (_envelope, _among) = (envelope, among);
            if (!_deferred.TryAdd(frame, urgency, among))
                counters.CountUnsent();
        }

        Wake();
    }

    protected override void CountQueued(long bytes)
    {
        if (QueuedBytes == 0)
            (_bufferedSince, _refilled) = (time.GetTimestamp(), 0);
        base.CountQueued(bytes);
    }

    protected override void Refill()
    {
        if (!_isThrottled && _deferred.NextSize is not null && UnsentInKernel?.Invoke() > _fragmentBytes)
            _ = ThrottleAsync(Quick);
        if (!_isThrottled && _last is var (at, isFull))
            Adapt(time.GetElapsedTime(at), isFull);
        if (_isThrottled)
            return;
        var room = _fragmentBytes;
        // Reassembly costs the peer two copies, so a frame is fragmented only if it does not fit into an empty write.
        while (room > 0 && _deferred.NextSize is { } size && (room == _fragmentBytes || size <= room))
            room -= Write(_deferred.Take(room));
        _refilled = QueuedBytes;
        _last = room == _fragmentBytes ? null : (time.GetTimestamp(), IsFull: room <= 0 || _deferred.NextSize is not null);
    }

    private void Adapt(TimeSpan took, bool isFull)
    {
        _last = null;
        if (took > Slow || (isFull && took < Quick))
            _fragmentBytes = Math.Clamp(took > Slow ? _fragmentBytes / 2 : 2 * _fragmentBytes, MinFragment, MaxFragment);
        var pauseFactor = ((_among?.Parts ?? 1) * (anyPeer.IsRecent && !_thisPeer.IsRecent ? 2.5 : 1)) - 1;
        if (took >= Quick && pauseFactor > 0)
            _ = ThrottleAsync((took < MaxWrite ? took : MaxWrite) * pauseFactor);
    }

    private async Task ThrottleAsync(TimeSpan duration)
    {
        _isThrottled = true;
        await Task.Delay(duration, time);
        lock (Gate)
            _isThrottled = false;
        Wake();
    }

    private int Write(DeferredFrames.Slice slice)
    {
        var prefix = slice.Prefix;
        Span<byte> head = stackalloc byte[_envelope!.MaxHeadSize + prefix.Length];
        var length = _envelope.WriteHead(head, slice.Manifest, prefix.Length + slice.Length + slice.Suffix.Length);
        prefix.CopyTo(head[length..]);
        byte[] tail = [.. slice.Suffix, .. AkkaFrameWriter.TailOf(slice.Manifest)];
        var outgoing = new Outgoing(head[..(length + prefix.Length)], slice.Body, tail);
        if (TrySend(outgoing) == Sent.Taken && CountsSent)
            counters.CountSent(outgoing.Size);
        if (slice is { Urgency: Urgency.CatchUp, IsWhole: false } && _among is null)
        {
            _thisPeer.Note();
            anyPeer.Note();
        }

        return outgoing.Size;
    }
}

/// <summary>A frame with its length prefix.</summary>
internal readonly ref struct Outgoing(ReadOnlySpan<byte> head, ReadOnlySpan<byte> body, ReadOnlySpan<byte> tail) : IOutgoingFrame
{
    private readonly ReadOnlySpan<byte> _head = head, _body = body, _tail = tail;

    public int Size => SocketConnection.HeaderSize + _head.Length + _body.Length + _tail.Length;

    public void WriteTo(IBufferWriter<byte> destination)
    {
        Span<byte> length = stackalloc byte[SocketConnection.HeaderSize];
        BinaryPrimitives.WriteInt32LittleEndian(length, Size - length.Length);
        destination.Write(length);
        destination.Write(_head);
        destination.Write(_body);
        destination.Write(_tail);
    }
}
