namespace HotStuff.Cluster.Gateway;

/// <summary>
/// Serves the client with the least cost so far (start-time fair queueing). A new client starts at the virtual time, so it has neither debt
/// nor credit. Each client's items stay in order.
/// </summary>
/// <param name="isAbandoned">
/// Identifies items that no longer count against the caller's limits. They are purged whenever the queue has doubled, so that they cannot
/// pile up while nothing is served. Until then, <see cref="Next"/> still returns them.
/// </param>
internal sealed class FairQueue<TClient, TItem>(Func<TItem, bool>? isAbandoned = null)
    where TClient : notnull
{
    private const int MinCountToPurge = 1024;

    // An idle client is remembered until the other clients' accumulated cost reaches its own.
    private readonly Dictionary<TClient, Queue<TItem>> _items = [];
    private readonly PriorityQueue<TClient, (double Cost, long Number)> _clients = new();
    private double _virtualTime;
    private double _servedAt;
    private int _backlogged;
    private long _number;
    private int _purgeAt = MinCountToPurge;

    public int Count { get; private set; }

    public bool HasItemsOf(TClient client) => _items.TryGetValue(client, out var items) && items.Count > 0;

    public void Add(TClient client, TItem item)
    {
        if (Count >= _purgeAt && isAbandoned is not null)
            Purge(isAbandoned);
        if (!_items.TryGetValue(client, out var items))
        {
            _items.Add(client, items = new Queue<TItem>());
            Enqueue(client, _virtualTime);
        }

        if (items.Count == 0)
            _backlogged++;
        items.Enqueue(item);
        Count++;
    }

    /// <summary>Takes the next item; there must be one. Call <see cref="Charge"/> afterwards.</summary>
    public (TClient Client, TItem Item) Next()
    {
        while (true)
        {
            _clients.TryDequeue(out var client, out var rank);
            _servedAt = rank.Cost;
            _virtualTime = Math.Max(_virtualTime, rank.Cost);
            var items = _items[client!];
            if (items.TryDequeue(out var item))
            {
                if (items.Count == 0)
                    _backlogged--;
                Count--;
                return (client!, item);
            }

            _items.Remove(client!);
        }
    }

    /// <summary>Charges the cost of the item taken last.</summary>
    public void Charge(TClient client, TimeSpan cost)
    {
        Enqueue(client, _servedAt + cost.TotalSeconds);
        // Serving a new client must advance the virtual time too. Otherwise a stream of new clients would starve all others.
        _virtualTime += cost.TotalSeconds / (_backlogged + 1);
    }

    private void Purge(Func<TItem, bool> shouldGo)
    {
        var clients = _clients.UnorderedItems.ToList();
        _clients.Clear();
        foreach (var (client, rank) in clients)
        {
            var items = _items[client] = new Queue<TItem>(_items[client].Where(item => !shouldGo(item)));
            if (items.Count > 0 || rank.Cost > _virtualTime)
                _clients.Enqueue(client, rank);
            else
                _items.Remove(client);
        }

        Count = _items.Values.Sum(items => items.Count);
        _backlogged = _items.Values.Count(items => items.Count > 0);
        _purgeAt = Math.Max(MinCountToPurge, 2 * Count);
    }

    // Ties go to the client that has waited longest.
    private void Enqueue(TClient client, double cost) => _clients.Enqueue(client, (cost, _number++));
}
