namespace HotStuff.Persistence;

/// <summary>Finds the ids whose deleted events no snapshot replaces. A comparison cannot, because both sides lack that state.</summary>
internal sealed class DeletedEvents(PluginReader source, ImportOptions options)
{
    private const int MaxNamed = 1000;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, long> _first = [];
    private readonly SortedDictionary<string, (long First, long Last)> _uncovered = new(StringComparer.Ordinal);

    /// <summary>All events must pass through here, in order, before the first check.</summary>
    public StoredItem Note(StoredItem one)
    {
        _first.TryAdd(one.Id, one.Sequence);
        return one;
    }

    public async Task CheckAsync(string id, long highest, CancellationToken cancellation)
    {
        var deleted = _first.TryGetValue(id, out var first) ? first - 1 : highest;
        var covered = deleted == 0 ? 0 : (await source.SnapshotsAsync(id).FirstOrDefaultAsync(cancellation))?.Sequence ?? 0;
        if (covered >= deleted)
            return;
        lock (_lock)
            _uncovered[id] = (covered + 1, deleted);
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
