namespace HotStuff.Consensus;

/// <summary>A batch and its number in a lane.</summary>
internal sealed class LaneEntry(Lane lane, long number, CommandBatch batch, TimeSpan arrived)
{
    private volatile bool _isGone;

    public Lane Lane => lane;

    public long Number => number;

    public CommandBatch Batch => batch;

    public Height ValidUntil { get; } = batch.ValidUntil;

    /// <summary>
    /// When the entry arrived, which only limits how long it is kept. The sender can reset this time by resending the batch, so no timeout
    /// counts from it.
    /// </summary>
    public TimeSpan Arrived => arrived;

    /// <summary>Whether the batch was committed or has expired. Connections read this on their own threads.</summary>
    public bool IsGone { get => _isGone; set => _isGone = value; }
}

/// <summary>
/// One gateway's lane: the uncommitted batches that this gateway has numbered and sent to all replicas, in ascending order.
/// </summary>
internal sealed class Lane(int position)
{
    /// <summary>The highest number in a lane, which leaves room for adding the offsets of a compact proposal.</summary>
    public const long MaxNumber = (long.MaxValue / 2) - 1;

    public int Position => position;

    public SortedDictionary<long, LaneEntry> Entries { get; } = [];

    public long Bytes { get; set; }

    /// <summary>The last number that arrived. Missing lower numbers will not arrive later.</summary>
    public long Last { get; set; }

    /// <summary>The highest committed number, and the time of its commit.</summary>
    public (long Number, TimeSpan At) Committed { get; set; }
}

/// <summary>A lane for each validator. Each keeps its latest batches, up to <paramref name="maxBytes"/>.</summary>
internal sealed class Lanes(int count, long maxBytes)
{
    private static readonly Comparer<LaneEntry> ByExpiry = Comparer<LaneEntry>.Create((one, other) =>
        (one.ValidUntil.Number, one.Lane.Position, one.Number).CompareTo((other.ValidUntil.Number, other.Lane.Position, other.Number)));

    // A batch can be in several lanes, if its client sent it again.
    private readonly Dictionary<BatchKey, List<LaneEntry>> _byKey = [];
    private readonly SortedSet<LaneEntry> _byExpiry = new(ByExpiry);
    private readonly Lane[] _lanes = [.. Enumerable.Range(0, count).Select(position => new Lane(position))];

    public bool IsEmpty => _byKey.Count == 0;

    public IReadOnlyList<Lane> All => _lanes;

    public long MaxBytes => maxBytes;

    /// <summary>The entries with these commands, under any signature. A client can sign different commands under one key.</summary>
    public IEnumerable<LaneEntry> Find(CommandBatch batch) =>
        _byKey.TryGetValue(batch.Key, out var entries) ? entries.Where(entry => entry.Batch.HasSameCommands(batch)) : [];

    public LaneEntry Add(Lane lane, long number, CommandBatch batch, TimeSpan now)
    {
        // A number that does not increase means that the gateway has restarted with a clock that was set back. Its lane starts again.
        if (number <= lane.Last)
        {
            Clear(lane);
            lane.Committed = default;
        }

        // Keep one entry for each batch in a lane. Otherwise a gateway could slow every lookup by repeating one batch.
        if (_byKey.GetValueOrDefault(batch.Key)?.Find(other => other.Lane == lane) is { } repeated)
            Remove(repeated);
        var entry = new LaneEntry(lane, number, batch, now);
        lane.Entries.Add(number, entry);
        lane.Last = number;
        lane.Bytes += batch.Encoded.Length;
        _byKey.TryAdd(batch.Key, []);
        _byKey[batch.Key].Add(entry);
        _byExpiry.Add(entry);
        RemoveWhile(lane, _ => lane.Bytes > maxBytes);
        return entry;
    }

    public void Commit(Block block, TimeSpan now)
    {
        foreach (var batch in block.Batches)
        {
            while (_byKey.GetValueOrDefault(batch.Key) is [var entry, ..])
            {
                if (entry.Number > entry.Lane.Committed.Number)
                    entry.Lane.Committed = (entry.Number, now);
                entry.IsGone = true;
                Remove(entry);
            }
        }
    }

    /// <summary>Removes and returns an entry that has expired at this height; null if there is none.</summary>
    public LaneEntry? TakeExpired(Height height)
    {
        if (_byExpiry.Min is not { } first || first.ValidUntil >= height)
            return null;
        first.IsGone = true;
        Remove(first);
        return first;
    }

    public void Clear(Lane lane) => RemoveWhile(lane, _ => true);

    /// <summary>Drops old entries. Their batches may be in a fetched snapshot, or in no mempool.</summary>
    public void DropBefore(TimeSpan time)
    {
        foreach (var lane in _lanes)
            RemoveWhile(lane, entry => entry.Arrived < time);
    }

    public void Remove(LaneEntry entry)
    {
        if (!entry.Lane.Entries.Remove(entry.Number))
            return;
        entry.Lane.Bytes -= entry.Batch.Encoded.Length;
        _byExpiry.Remove(entry);
        var entries = _byKey[entry.Batch.Key];
        entries.Remove(entry);
        if (entries.Count == 0)
            _byKey.Remove(entry.Batch.Key);
    }

    private void RemoveWhile(Lane lane, Func<LaneEntry, bool> condition)
    {
        while (lane.Entries.Count > 0 && lane.Entries.First().Value is var oldest && condition(oldest))
            Remove(oldest);
    }
}
