using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>
/// Fills a block by fair queueing on two levels. Each pick goes to the origin with the smallest resulting share, and within that origin to
/// the client with the smallest share of this block and its uncommitted ancestors.
/// </summary>
/// <remarks><paramref name="number"/> is unique per mempool. <paramref name="taken"/> holds the batches of uncommitted ancestors.</remarks>
internal sealed class BlockSelection(long number, IReadOnlySet<BatchKey> taken, int maxCommands, int maxBytes)
{
    // Bounds the work for an origin with many sessions whose batches cannot be selected.
    private const int MaxSkippedClients = 256;

    private readonly ImmutableArray<CommandBatch>.Builder _selected = ImmutableArray.CreateBuilder<CommandBatch>();
    private readonly List<Contender> _contenders = [];
    private int _commands;
    private int _bytes;

    /// <summary>Queue of the first selected batch.</summary>
    public OriginQueue? Began { get; private set; }

    /// <summary>
    /// Returns the signed copy of a batch to put in the block, or null if the batch must wait. A waiting batch delays only its own client.
    /// </summary>
    public Func<WaitingBatch, CommandBatch?>? Admit { get; init; }

    /// <summary>Adds a queue. Earlier queues win ties.</summary>
    public void Add(OriginQueue queue)
    {
        if (queue.FirstClient is null)
            return;
        var contender = new Contender(this, queue);
        if (contender.MoveToNextClient())
            _contenders.Add(contender);
    }

    /// <summary>
    /// Selects batches until no client's next batch fits. The first batch may exceed the limits. Otherwise a replica that is set to propose
    /// small blocks would never propose a larger batch.
    /// </summary>
    /// <param name="precedence">Whether the first queue gets the first pick, regardless of batch size.</param>
    public ImmutableArray<CommandBatch> Select(bool precedence = false)
    {
        while (_contenders.Count > 0)
        {
            var next = precedence && Began is null ? _contenders[0] : WithSmallestShare();
            var waiting = next.Waiting;
            // Skip the batch if another origin's copy of it has been selected meanwhile.
            if (waiting.Pending.SelectedBy == number)
                next.KeepClient();
            else if (TryTake(waiting))
                next.Charge();
            else
                next.SkippedClients++;

            if (next.SkippedClients > MaxSkippedClients || !next.MoveToNextClient())
                _contenders.Remove(next);
        }

        return _selected.ToImmutable();
    }

    private bool Fits(CommandBatch batch) => batch.Count <= maxCommands - _commands && batch.Encoded.Length <= maxBytes - _bytes;

    private bool TryTake(WaitingBatch waiting)
    {
        if (Began is not null && !Fits(waiting.Batch))
            return false;
        if ((Admit is null ? waiting.Batch : Admit(waiting)) is not { } batch)
            return false;
        Began ??= waiting.Queue;
        _selected.Add(batch);
        waiting.Pending.SelectedBy = number;
        _commands += batch.Count;
        _bytes += batch.Encoded.Length;
        return true;
    }

    private Contender WithSmallestShare()
    {
        var smallest = _contenders[0];
        for (var i = 1; i < _contenders.Count; i++)
        {
            if (_contenders[i].Share < smallest.Share)
                smallest = _contenders[i];
        }

        return smallest;
    }

    private bool IsTaken(WaitingBatch waiting) => waiting.Pending.SelectedBy == number || taken.Contains(waiting.Batch.Key);

    /// <summary>The larger of the command share and the byte share, so that both stay fair.</summary>
    private double ShareOf(Usage usage) => Math.Max((double)usage.Commands / maxCommands, (double)usage.Bytes / maxBytes);

    private readonly record struct Usage(long Commands, long Bytes)
    {
        public Usage Plus(CommandBatch batch) => new(Commands + batch.Count, Bytes + batch.Encoded.Length);
    }

    /// <summary>A client's next batch, and the size of its earlier ones.</summary>
    private readonly record struct Cursor(LinkedListNode<WaitingBatch>? Next, Usage Before);

    /// <summary>An origin with its next batch.</summary>
    private sealed class Contender(BlockSelection selection, OriginQueue queue)
    {
        private readonly PriorityQueue<Cursor, (double Share, int Order)> _served = new();
        private LinkedListNode<ClientQueue>? _unvisited = queue.FirstClient;
        private Cursor _current;
        private Usage _usage;
        private int _order;

        public WaitingBatch Waiting => _current.Next!.Value;

        /// <summary>The origin's share of the block, including <see cref="Waiting"/>.</summary>
        public double Share { get; private set; }

        public int SkippedClients { get; set; }

        /// <summary>Adds the selected <see cref="Waiting"/> to the origin's usage.</summary>
        public void Charge()
        {
            _usage = _usage.Plus(Waiting.Batch);
            KeepClient();
        }

        /// <summary>Lets the current client compete again with its next batch.</summary>
        public void KeepClient() => Enqueue(SkipTaken(_current));

        /// <summary>Moves to the client that has been served least; false if no client is left.</summary>
        public bool MoveToNextClient()
        {
            while (_unvisited is { } client)
            {
                _unvisited = client.Next;
                var cursor = SkipTaken(new Cursor(client.Value.Batches.First, default));
                if (cursor.Before == default)
                    return MoveTo(cursor);
                Enqueue(cursor);
            }

            return _served.TryDequeue(out var min, out _) && MoveTo(min);
        }

        private bool MoveTo(Cursor cursor)
        {
            _current = cursor;
            Share = selection.ShareOf(_usage.Plus(Waiting.Batch));
            return true;
        }

        private void Enqueue(Cursor cursor)
        {
            if (cursor.Next is not null)
                _served.Enqueue(cursor, (selection.ShareOf(cursor.Before), _order++));
        }

        private Cursor SkipTaken(Cursor cursor)
        {
            while (cursor.Next is { } next && selection.IsTaken(next.Value))
                cursor = new Cursor(next.Next, cursor.Before.Plus(next.Value.Batch));
            return cursor;
        }
    }
}
