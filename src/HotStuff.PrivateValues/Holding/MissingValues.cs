namespace HotStuff.PrivateValues;

/// <summary>The values of one sender that this host has asked for, and that no holder has delivered. Thread-safe.</summary>
internal sealed class MissingValues(TimeProvider time)
{
    // A sender can withhold any number.
    private const int Max = 4096;

    private readonly Dictionary<Guid, (long Since, long At, FetchResult Last)> _missing = [];

    public List<(Guid Id, Trouble Trouble)> All
    {
        get
        {
            lock (_missing)
                return [.. _missing.Select(one => (one.Key, new Trouble(one.Value.Last.Describe(one.Key), one.Value.Since, one.Value.At)))];
        }
    }

    public void Add(FetchResult result)
    {
        var (now, kept) = (time.GetTimestamp(), result with { Downloaded = [], Missing = [] });
        lock (_missing)
        {
            foreach (var id in result.Missing.Where(id => _missing.Count < Max || _missing.ContainsKey(id)))
                _missing[id] = (_missing.TryGetValue(id, out var earlier) ? earlier.Since : now, now, kept);
        }
    }

    public void Remove(IEnumerable<Guid> ids)
    {
        lock (_missing)
        {
            foreach (var id in ids)
                _missing.Remove(id);
        }
    }
}
