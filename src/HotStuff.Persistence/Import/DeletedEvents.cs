namespace HotStuff.Persistence;

/// <summary>Finds the ids whose deleted events no snapshot replaces. A comparison cannot, because both sides lack that state.</summary>
internal sealed class DeletedEvents(PluginReader source, ImportOptions options)
{
    private const int MaxNamed = 1000;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, long> _first = [];
    private readonly SortedDictionary<string, (long First, long Last)> _uncovered = new(StringComparer.Ordinal);
    private long _lastOffset;
    private long _written;
    private long _deleted;

    /// <summary>All events must pass through here, in order, before the first check.</summary>
    public StoredItem Note(StoredItem one)
    {
        _first.TryAdd(one.Id, one.Sequence);
        _lastOffset = one.Position;
        return one;
    }

    public async Task CheckAsync(string id, long highest, CancellationToken cancellation)
    {
        var deleted = _first.TryGetValue(id, out var first) ? first - 1 : highest;
        Interlocked.Add(ref _written, highest);
        Interlocked.Add(ref _deleted, deleted);
        var covered = deleted == 0 ? 0 : (await source.SnapshotsAsync(id).FirstOrDefaultAsync(cancellation))?.Sequence ?? 0;
        if (covered >= deleted)
            return;
        lock (_lock)
            _uncovered[id] = (covered + 1, deleted);
    }

    /// <summary>Looks for signs of ids that the read journal omits because all their events are deleted.</summary>
    public void RequireAllIds(bool hasNamedIds)
    {
        // Deleting the journal's last events leaves no gap, so without a list of ids, any deletion is a sign.
        var sign = _lastOffset > _written ? $"has reached the offset {_lastOffset}, but the known ids have written only {_written} events"
            : _deleted > 0 && !hasNamedIds ? "has deleted events, and no persistence ids were given"
            : options.SnapshotStore is not null && !hasNamedIds ? "cannot list ids that have only snapshots, and none were given"
            : null;
        if (sign is null || options.PersistenceIdsAreComplete || source.ListsAllIds)
            return;
        throw new InvalidDataException(
            $"{options.Journal} {sign}. An id without events would lose its snapshots. Take the ids from the database, "
            + $"and pass them as {nameof(options.PersistenceIds)}. If none is missing, set {nameof(options.PersistenceIdsAreComplete)}");
    }

    public void RequireConsent()
    {
        var ids = _uncovered.Where(one => options.AllowMissingSnapshot?.Invoke(one.Key) != true).ToList();
        if (ids.Count == 0)
            return;
        var named = ids.Take(MaxNamed).Select(one => $"\"{one.Key}\" ({one.Value.First} to {one.Value.Last})");
        throw new InvalidDataException(
            $"{options.SnapshotStore ?? "the import"} has no snapshot that replaces the deleted events of {string.Join(", ", named)}"
            + $"{(ids.Count > MaxNamed ? $" and {ids.Count - MaxNamed} more ids" : "")}. Name the snapshot store that the application "
            + $"used, and check its settings. For actors that need no such snapshot, set {nameof(ImportOptions.AllowMissingSnapshot)}");
    }
}
