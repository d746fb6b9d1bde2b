namespace HotStuff.Cluster.Clients;

/// <summary>
/// Serves the client with the least cost so far (start-time fair queueing). A new client starts at the cost of the one being served, so it
/// has neither debt nor credit. Each client's items stay in order.
/// </summary>
internal sealed class FairTurns<TClient, TItem>
    where TClient : notnull
{
    // An idle client is remembered until the others reach its cost.
    private readonly Dictionary<TClient, Queue<TItem>> _items = [];
    private readonly PriorityQueue<TClient, (double Cost, long Number)> _clients = new();
    private double _cost;
    private long _number;

    public int Count { get; private set; }

    public void Add(TClient client, TItem item)
    {
        if (!_items.TryGetValue(client, out var items))
        {
            _items.Add(client, items = new Queue<TItem>());
            Enqueue(client, 0);
        }

        items.Enqueue(item);
        Count++;
    }

    /// <summary>Takes the next item; there must be one. To be followed by <see cref="Charge"/>.</summary>
    public (TClient Client, TItem Item) Next()
    {
        while (true)
        {
            _clients.TryDequeue(out var client, out var rank);
            _cost = rank.Cost;
            if (_items[client!].TryDequeue(out var item))
            {
                Count--;
                return (client!, item);
            }

            _items.Remove(client!);
        }
    }

    /// <summary>Charges the cost of the item taken last.</summary>
    public void Charge(TClient client, TimeSpan cost) => Enqueue(client, cost.TotalSeconds);

    // Ties go to the client that has waited longest.
    private void Enqueue(TClient client, double cost) => _clients.Enqueue(client, (_cost + cost, _number++));
}
