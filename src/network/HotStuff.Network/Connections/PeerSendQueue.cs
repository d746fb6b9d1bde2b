using System.Buffers;
using System.Buffers.Binary;
using HotStuff.Consensus;
using HotStuff.Transport;

namespace HotStuff.Network;

/// <summary>The priority with which queued frames are sent on a connection.</summary>
internal enum Urgency
{
    /// <summary>Votes, proposals and everything else that a view waits for.</summary>
    Protocol,

    /// <summary>Blocks and snapshots for a peer that is behind.</summary>
    CatchUp,

    /// <summary>Batches of a lane.</summary>
    Lane,
}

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

    // Fragments grow or shrink until writing one takes between these times.
    private static readonly TimeSpan Quick = TimeSpan.FromMilliseconds(4);
    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(16);

    // Caps the throttling pause: a slower write means a stalled peer.
    private static readonly TimeSpan MaxWrite = TimeSpan.FromMilliseconds(100);

    private readonly int _maxBytes = maxBytes;

    // Indexed by urgency.
    private readonly Queue<Waiting>[] _queues = [new(), new(), new()];
    private readonly long[] _bytes = new long[3];
    private readonly CatchUpClock _thisPeer = new(time);
    private ObserverNodes? _among;
    private Waiting? _current;
    private bool _isThrottled;
    private int _sent;
    private int _fragmentBytes = 4 * MinFragment;
    private (long At, bool IsFull)? _last;

    /// <summary>
    /// Queues a frame behind all more urgent frames, including ones queued later. The connection's byte limit applies to each urgency
    /// separately. <paramref name="among"/> is given if the peer is an observer.
    /// </summary>
    public void SendLater(AkkaFrameWriter envelope, OutboundFrame frame, Urgency urgency, bool mayCut, ObserverNodes? among = null)
    {
        lock (Gate)
        {
            _among = among;
            ref var bytes = ref _bytes[(int)urgency];
            if (bytes > 0 && bytes + frame.Shared.Length > _maxBytes / (among?.Parts ?? 1))
            {
                counters.CountUnsent();
                return;
            }

            bytes += frame.Shared.Length;
            _queues[(int)urgency].Enqueue(new Waiting(envelope, frame, urgency, mayCut));
        }

        Wake();
    }

    protected override void Refill()
    {
        if (_last is var (at, isFull))
            Adapt(time.GetElapsedTime(at), isFull);
        if (_isThrottled)
            return;
        var room = _fragmentBytes;
        // Reassembly costs the peer two copies, so a frame is fragmented only if it does not fit into an empty write.
        while (room > 0 && (_current ??= Next()) is { } waiting && (room == _fragmentBytes || waiting.Frame.Shared.Length <= room))
            room -= Write(waiting, room);
        _last = room == _fragmentBytes ? null : (time.GetTimestamp(), IsFull: room <= 0 || _current is not null);
    }

    private void Adapt(TimeSpan took, bool isFull)
    {
        _last = null;
        if (took > Slow || (isFull && took < Quick))
            _fragmentBytes = Math.Clamp(took > Slow ? _fragmentBytes / 2 : 2 * _fragmentBytes, MinFragment, MaxFragment);
        var pauseFactor = ((_among?.Parts ?? 1) * (anyPeer.IsRecent && !_thisPeer.IsRecent ? 2.5 : 1)) - 1;
        if (took >= Quick && pauseFactor > 0)
        {
            _isThrottled = true;
            _ = ThrottleAsync((took < MaxWrite ? took : MaxWrite) * pauseFactor);
        }
    }

    private async Task ThrottleAsync(TimeSpan duration)
    {
        await Task.Delay(duration, time);
        lock (Gate)
            _isThrottled = false;
        Wake();
    }

    private Waiting? Next()
    {
        foreach (var queue in _queues)
        {
            while (queue.TryDequeue(out var next))
            {
                if (next.Frame.IsObsolete?.Invoke() != true)
                    return next;
                _bytes[(int)next.Urgency] -= next.Frame.Shared.Length;
            }
        }

        return null;
    }

    private int Write(Waiting waiting, int room)
    {
        var (envelope, frame, urgency, mayCut) = waiting;
        var isWhole = _sent == 0 && (frame.Shared.Length <= room || !mayCut);
        var body = frame.Shared.AsSpan(_sent, isWhole ? frame.Shared.Length : Math.Min(room, frame.Shared.Length - _sent));
        var isLast = _sent + body.Length == frame.Shared.Length;
        var (manifest, prefix) = isWhole ? (frame.Manifest, 0) : (Manifests.Fragment, Fragments.PrefixBytes);
        var suffix = isLast ? frame.Suffix : [];
        Span<byte> head = stackalloc byte[envelope.MaxHeadSize + prefix];
        var length = envelope.WriteHead(head, manifest, prefix + body.Length + suffix.Length);
        if (!isWhole)
            Fragments.WritePrefix(head[length..], frame.Manifest, isFirst: _sent == 0, isLast);
        var outgoing = new Outgoing(head[..(length + prefix)], body, (byte[])[.. suffix, .. AkkaFrameWriter.TailOf(manifest)]);
        if (TrySend(outgoing) == Sent.Taken)
            counters.CountSent(outgoing.Size);
        if (urgency == Urgency.CatchUp && !isWhole && _among is null)
        {
            _thisPeer.Note();
            anyPeer.Note();
        }

        _bytes[(int)urgency] -= body.Length;
        (_current, _sent) = isLast ? (null, 0) : (waiting, _sent + body.Length);
        return outgoing.Size;
    }

    private sealed record Waiting(AkkaFrameWriter Envelope, OutboundFrame Frame, Urgency Urgency, bool MayCut);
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

/// <summary>
/// Reassembles the fragments of one connection. Each fragment has a flags byte (1 first, 2 last), the message's manifest (2 bytes), and a
/// part of the message.
/// </summary>
internal sealed class Fragments
{
    public const int PrefixBytes = 3;

    private const byte First = 1;
    private const byte Last = 2;

    private ArrayBufferWriter<byte>? _message;

    public static void WritePrefix(Span<byte> prefix, string manifest, bool isFirst, bool isLast) =>
        (prefix[0], prefix[1], prefix[2]) = ((byte)((isFirst ? First : 0) | (isLast ? Last : 0)), (byte)manifest[0], (byte)manifest[1]);

    public static ReadOnlySpan<byte> ManifestOf(ReadOnlySpan<byte> fragment) =>
        fragment.Length > PrefixBytes ? fragment[1..PrefixBytes] : [];

    /// <summary>Returns the message after its last fragment. Drops a message that lacks its first fragment or exceeds the limit.</summary>
    public ReadOnlyMemory<byte>? Add(ReadOnlySpan<byte> fragment, int maxBytes)
    {
        var message = (fragment[0] & First) != 0 ? new ArrayBufferWriter<byte>() : _message;
        var (bytes, isLast) = (fragment.Length - PrefixBytes, (fragment[0] & Last) != 0);
        message = message?.WrittenCount + bytes <= maxBytes ? message : null;
        message?.Write(fragment[PrefixBytes..]);
        _message = isLast ? null : message;
        // Copy to the exact size: lanes and the mempool count only the message's bytes, so it must not keep a larger buffer alive.
        return isLast && message is not null ? message.WrittenSpan.ToArray() : default(ReadOnlyMemory<byte>?);
    }
}
