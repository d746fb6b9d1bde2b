using System.Collections.Concurrent;

namespace HotStuff.Transport;

/// <summary>Limits the connections of a port. At the limit a new connection evicts another, so a flood cannot keep the port full.</summary>
/// <remarks>Thread-safe. A closing connection stays listed until it is removed, but does not count against the limit.</remarks>
/// <param name="max">Maximum number of open connections.</param>
/// <param name="mayEvict">Whether a connection may be evicted, because it is idle or unauthenticated.</param>
/// <param name="evict">Starts closing a connection.</param>
internal sealed class ConnectionLimit<T>(int max, Func<T, bool> mayEvict, Action<T> evict)
    where T : class
{
    private readonly ConcurrentDictionary<T, Slot> _slots = new(ReferenceEqualityComparer.Instance);
    private readonly Lock _choosing = new();
    private long _added;

    /// <summary>The connection with the lowest rank is evicted first. If null, the oldest is evicted first.</summary>
    public Func<T, long>? Rank { get; init; }

    /// <summary>Whether a connection does not count against the limit, for example because it is already closing.</summary>
    public Func<T, bool> IsExempt { get; init; } = _ => false;

    public HostRuntime Runtime { get; init; } = HostRuntime.Default;

    /// <summary>Number of connections, including closing ones.</summary>
    public int Count => _slots.Count;

    public IEnumerable<T> All => Slots.Select(slot => slot.Connection);

    public IEnumerable<T> Open => OpenSlots.Select(slot => slot.Connection);

    // Oldest first. The dictionary's own order differs from run to run.
    private IEnumerable<Slot> Slots => _slots.Select(slot => slot.Value).OrderBy(slot => slot.Number);

    private IEnumerable<Slot> OpenSlots => Slots.Where(slot => !slot.IsEvicted && !IsExempt(slot.Connection));

    public void Add(T connection) => _slots[connection] = new Slot(connection, Interlocked.Increment(ref _added));

    public void Remove(T connection)
    {
        if (_slots.TryRemove(connection, out var slot))
            slot.Removed.SetResult();
    }

    /// <summary>Tracks a connection while the thread pool serves it. <paramref name="serve"/> must not throw.</summary>
    public void Serve(T connection, Func<Task> serve)
    {
        Add(connection);
        _ = Runtime.Run(async () =>
        {
            try
            {
                await serve();
            }
            finally
            {
                Remove(connection);
            }
        });
    }

    /// <summary>Completes when all currently tracked connections have been removed.</summary>
    public Task WhenRemoved() => Task.WhenAll(Slots.Select(slot => Runtime.Relay(slot.Removed.Task)));

    /// <summary>Evicts a connection if the limit is reached; false if none may be evicted.</summary>
    /// <param name="choose">
    /// Chooses the connection to evict, instead of the ranking. Receives the open connections and the evictable subset.
    /// </param>
    public bool TryMakeRoom(Func<List<T>, List<T>, T?>? choose = null)
    {
        if (_slots.Count < max)
            return true;
        T? leaving;
        lock (_choosing)
        {
            var open = OpenSlots.ToList();
            if (open.Count < max)
                return true;
            var evictable = open.FindAll(slot => mayEvict(slot.Connection));
            leaving = choose is null
                ? evictable.MinBy(slot => Rank?.Invoke(slot.Connection) ?? slot.Number)?.Connection
                : choose(open.ConvertAll(slot => slot.Connection), evictable.ConvertAll(slot => slot.Connection));
            if (leaving is null)
                return false;
            _slots.GetValueOrDefault(leaving)?.IsEvicted = true;
        }

        evict(leaving);
        return true;
    }

    private sealed record Slot(T Connection, long Number)
    {
        public bool IsEvicted { get; set; }

        public TaskCompletionSource Removed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
