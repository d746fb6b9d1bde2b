using HotStuff.Consensus;

namespace HotStuff.Network;

/// <summary>The priority with which queued frames are sent on a connection.</summary>
internal enum Urgency
{
    /// <summary>Votes, proposals and everything else that a view waits for.</summary>
    Protocol,

    /// <summary>Batches of a proposal that a peer has asked for.</summary>
    Repair,

    /// <summary>Blocks and snapshots for a peer that is behind.</summary>
    CatchUp,

    /// <summary>Batches of a lane, and repeats.</summary>
    Lane,
}

/// <summary>The low-priority frames that wait for one connection, which takes them in slices. Not thread-safe.</summary>
/// <remarks><paramref name="maxBytes"/> applies to each urgency separately.</remarks>
internal sealed class DeferredFrames(long maxBytes, TimeProvider time)
{
    // Indexed by urgency.
    private readonly Queue<Waiting>[] _queues = [new(), new(), new(), new()];
    private readonly long[] _bytes = new long[4];
    private Waiting? _current;
    private int _taken;

    /// <summary>The size of the frame from which the next slice comes; null if none waits.</summary>
    public int? NextSize => (_current ??= Next())?.Frame.Shared.Length;

    /// <summary>False if the queue is full. <paramref name="among"/> is given if the peer is an observer.</summary>
    public bool TryAdd(OutboundFrame frame, Urgency urgency, ObserverNodes? among)
    {
        ref var bytes = ref _bytes[(int)urgency];
        var queue = _queues[(int)urgency];
        // A peer can ask for answers that are much smaller than the objects that hold them.
        if (bytes > 0 && bytes + frame.Shared.Length + ((long)queue.Count * PeerRef.Overhead) > maxBytes / (among?.Parts ?? 1))
            return false;
        bytes += frame.Shared.Length;
        queue.Enqueue(new Waiting(frame, urgency, time.GetTimestamp()));
        return true;
    }

    /// <summary>Takes the frame of <see cref="NextSize"/> if it fits into <paramref name="room"/>, or else its next fragment.</summary>
    public (OutboundFrame Frame, Urgency Urgency) Take(int room)
    {
        var (frame, urgency, _) = _current!;
        var part = frame.Shared.AsSpan(_taken, Math.Min(room, frame.Shared.Length - _taken));
        var (isFirst, isLast) = (_taken == 0, _taken + part.Length == frame.Shared.Length);
        _bytes[(int)urgency] -= part.Length;
        (_current, _taken) = isLast ? (null, 0) : (_current, _taken + part.Length);
        return (isFirst && isLast ? frame : Fragments.Of(frame, part, isFirst, isLast), urgency);
    }

    /// <summary>These frames together with those that the connection itself has buffered since a timestamp.</summary>
    public SendBacklog BacklogWith(long buffered, long bufferedSince, bool hasUrgent)
    {
        var oldest = Math.Min(buffered > 0 ? bufferedSince : long.MaxValue, _current?.QueuedAt ?? long.MaxValue);
        foreach (var queue in _queues)
            oldest = queue.TryPeek(out var first) ? Math.Min(oldest, first.QueuedAt) : oldest;
        return oldest == long.MaxValue ? default : new(buffered + _bytes.Sum(), time.GetElapsedTime(oldest), hasUrgent);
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

    private sealed record Waiting(OutboundFrame Frame, Urgency Urgency, long QueuedAt);
}
