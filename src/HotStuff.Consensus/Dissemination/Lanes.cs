namespace HotStuff.Consensus;

/// <summary>A batch under its number in a lane.</summary>
internal sealed class LaneEntry(Lane lane, long number, CommandSegment segment, TimeSpan arrived)
{
    private volatile bool _isCommitted;

    public Lane Lane => lane;

    public long Number => number;

    public CommandSegment Segment => segment;

    public TimeSpan Arrived => arrived;

    /// <summary>Connections read it on their own threads.</summary>
    public bool IsCommitted { get => _isCommitted; set => _isCommitted = value; }
}

/// <summary>The uncommitted batches that one gateway has sent to all replicas, by ascending numbers.</summary>
internal sealed class Lane(int position)
{
    public int Position => position;

    public SortedDictionary<long, LaneEntry> Entries { get; } = [];

    public long Bytes { get; set; }

    /// <summary>The last number that arrived. Earlier ones that are absent will not come any more.</summary>
    public long Last { get; set; }

    /// <summary>The highest committed number, and the time of its commit.</summary>
    public (long Number, TimeSpan At) Committed { get; set; }
}

/// <summary>A lane for each validator. Each keeps at most so many bytes of its latest batches.</summary>
internal sealed class Lanes(int count, long mostBytes)
{
    // A batch can be in several lanes, if its client sent it again.
    private readonly Dictionary<SegmentKey, List<LaneEntry>> _byKey = [];
    private readonly Lane[] _lanes = [.. Enumerable.Range(0, count).Select(position => new Lane(position))];

    public bool IsEmpty => _byKey.Count == 0;

    public IReadOnlyList<Lane> All => _lanes;

    /// <summary>The entries with these commands, under any signature. A client can sign different commands under one key.</summary>
    public IEnumerable<LaneEntry> Find(CommandSegment segment) => _byKey.TryGetValue(segment.Key, out var entries)
        ? entries.Where(entry => entry.Segment.HasSameCommands(segment))
        : [];

    public bool Contains(CommandSegment segment) => Find(segment).Any();

    public LaneEntry Add(Lane lane, long number, CommandSegment segment, TimeSpan now, bool isBounded = true)
    {
        // The gateway has started again with a clock that was set back.
        if (number <= lane.Last)
        {
            Clear(lane);
            lane.Committed = default;
        }

        // A gateway that repeats one batch would make each search long.
        if (_byKey.GetValueOrDefault(segment.Key)?.Find(other => other.Lane == lane) is { } repeated)
            Remove(repeated);
        var entry = new LaneEntry(lane, number, segment, now);
        lane.Entries.Add(number, entry);
        (lane.Last, lane.Bytes) = (number, lane.Bytes + segment.Encoded.Length);
        _byKey.TryAdd(segment.Key, []);
        _byKey[segment.Key].Add(entry);
        RemoveWhile(lane, _ => isBounded && lane.Bytes > mostBytes);
        return entry;
    }

    public void Commit(Block block, TimeSpan now)
    {
        foreach (var segment in block.Segments)
        {
            while (_byKey.GetValueOrDefault(segment.Key) is [var entry, ..])
            {
                if (entry.Number > entry.Lane.Committed.Number)
                    entry.Lane.Committed = (entry.Number, now);
                entry.IsCommitted = true;
                Remove(entry);
            }
        }
    }

    public void Clear(Lane lane) => RemoveWhile(lane, _ => true);

    /// <summary>Drops batches that have expired.</summary>
    public void DropBefore(TimeSpan time)
    {
        foreach (var lane in _lanes)
            RemoveWhile(lane, entry => entry.Arrived < time);
    }

    private void RemoveWhile(Lane lane, Func<LaneEntry, bool> condition)
    {
        while (lane.Entries.Count > 0 && lane.Entries.First().Value is var oldest && condition(oldest))
            Remove(oldest);
    }

    public void Remove(LaneEntry entry)
    {
        if (!entry.Lane.Entries.Remove(entry.Number))
            return;
        entry.Lane.Bytes -= entry.Segment.Encoded.Length;
        var entries = _byKey[entry.Segment.Key];
        entries.Remove(entry);
        if (entries.Count == 0)
            _byKey.Remove(entry.Segment.Key);
    }
}
