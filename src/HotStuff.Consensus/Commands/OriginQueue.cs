namespace HotStuff.Consensus;

/// <summary>Bounded FIFO queue of one origin's client batches.</summary>
internal sealed class OriginQueue(int maxCommands, long maxBytes)
{
    private WaitingSegment? _last;

    public WaitingSegment? First { get; private set; }

    public int Commands { get; private set; }

    public long Bytes { get; private set; }

    public WaitingSegment? TryAdd(CommandSegment segment)
    {
        if (Commands + segment.Count > maxCommands || Bytes + segment.Encoded.Length > maxBytes)
            return null;
        var added = new WaitingSegment(segment, this) { Previous = _last };
        if (_last is null)
            First = added;
        else
            _last.Next = added;
        _last = added;
        Commands += segment.Count;
        Bytes += segment.Encoded.Length;
        return added;
    }

    public void Remove(WaitingSegment waiting)
    {
        if (waiting.Previous is { } previous)
            previous.Next = waiting.Next;
        else
            First = waiting.Next;
        if (waiting.Next is { } next)
            next.Previous = waiting.Previous;
        else
            _last = waiting.Previous;
        Commands -= waiting.Segment.Count;
        Bytes -= waiting.Segment.Encoded.Length;
    }
}

/// <summary>A queued batch. Each origin has its own copy, so none depends on another's turn. Copies form a ring.</summary>
internal sealed class WaitingSegment
{
    public WaitingSegment(CommandSegment segment, OriginQueue queue)
    {
        Segment = segment;
        Queue = queue;
        NextCopy = this;
    }

    public CommandSegment Segment { get; private set; }

    public OriginQueue Queue { get; }

    public WaitingSegment? Previous { get; set; }

    public WaitingSegment? Next { get; set; }

    public WaitingSegment NextCopy { get; private set; }

    /// <summary>Latest selection that took any copy.</summary>
    public long SelectedBy { get; private set; }

    /// <summary>Whether the last overdue check saw it.</summary>
    public bool WaitedBefore { get; set; }

    /// <summary>Replaces all copies with a batch re-signed for a later expiry.</summary>
    public void Renew(CommandSegment segment)
    {
        var copy = this;
        do
        {
            if (segment.ValidUntil > copy.Segment.ValidUntil && segment.Encoded.Length == copy.Segment.Encoded.Length)
                copy.Segment = segment;
            copy = copy.NextCopy;
        }
        while (copy != this);
    }

    public void Link(WaitingSegment copy) => (copy.NextCopy, NextCopy) = (NextCopy, copy);

    public WaitingSegment? CopyIn(OriginQueue queue)
    {
        var copy = this;
        do
        {
            if (copy.Queue == queue)
                return copy;
            copy = copy.NextCopy;
        }
        while (copy != this);
        return null;
    }

    public void Select(long selection)
    {
        var copy = this;
        do
        {
            copy.SelectedBy = selection;
            copy = copy.NextCopy;
        }
        while (copy != this);
    }
}
