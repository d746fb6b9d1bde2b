namespace HotStuff.Consensus;

/// <summary>The pending batches of one origin, with a FIFO queue for each client, so that no client waits behind another.</summary>
/// <param name="maxCommands">The capacity in commands.</param>
/// <param name="maxBytes">The capacity in bytes.</param>
internal sealed class OriginQueue(int maxCommands, long maxBytes)
{
    // A client must leave free space of at least an eighth of its own usage.
    private const int HeldPerFree = 8;

    private readonly Dictionary<ClientId, LinkedListNode<ClientQueue>> _byClient = [];
    private readonly LinkedList<ClientQueue> _clients = [];
    private readonly LinkedList<WaitingBatch> _byArrival = [];

    /// <summary>The peer that sent the batches; null for local clients and unnamed peers.</summary>
    public ReplicaId? Peer { get; init; }

    public int Commands { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>The first client in round-robin order. A client moves to the end when one of its batches is removed.</summary>
    public LinkedListNode<ClientQueue>? FirstClient => _clients.First;

    /// <summary>The batches of all clients, oldest first.</summary>
    public IEnumerable<WaitingBatch> ByArrival => _byArrival;

    /// <summary>Whether the batch leaves room for other clients. A client with no other pending batch may use all free space.</summary>
    public bool IsWithinShare(CommandBatch batch) =>
        _byClient.GetValueOrDefault(batch.Client)?.Value is not { } client
        || (client.Commands / HeldPerFree <= maxCommands - Commands - batch.Count
            && client.Bytes / HeldPerFree <= maxBytes - Bytes - batch.Encoded.Length);

    public bool HasCapacityFor(CommandBatch batch) =>
        Commands + batch.Count <= maxCommands && Bytes + batch.Encoded.Length <= maxBytes;

    public void Add(WaitingBatch waiting)
    {
        var batch = waiting.Batch;
        if (!_byClient.TryGetValue(batch.Client, out var client))
            _byClient.Add(batch.Client, client = _clients.AddLast(new ClientQueue()));
        waiting.Client = client.Value;
        client.Value.Batches.AddLast(waiting.InClient);
        _byArrival.AddLast(waiting.InOrigin);
        Count(client.Value, batch.Count, batch.Encoded.Length);
    }

    public void Remove(WaitingBatch waiting)
    {
        var batch = waiting.Batch;
        var client = _byClient[batch.Client];
        client.Value.Batches.Remove(waiting.InClient);
        _byArrival.Remove(waiting.InOrigin);
        Count(client.Value, -batch.Count, -batch.Encoded.Length);
        _clients.Remove(client);
        if (client.Value.Batches.Count > 0)
            _clients.AddLast(client);
        else
            _byClient.Remove(batch.Client);
    }

    private void Count(ClientQueue client, int commands, int bytes)
    {
        Commands += commands;
        Bytes += bytes;
        client.Commands += commands;
        client.Bytes += bytes;
    }
}

/// <summary>One client's batches at one origin, oldest first.</summary>
internal sealed class ClientQueue
{
    public LinkedList<WaitingBatch> Batches { get; } = [];

    public int Commands { get; set; }

    public long Bytes { get; set; }

    /// <summary>The <see cref="WaitingBatch.LanePosition"/> at which the client's last queued batch ends.</summary>
    public long NextLanePosition { get; set; }
}
