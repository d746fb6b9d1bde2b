namespace HotStuff.Simulation;

/// <summary>Which batch an adversary puts into a message.</summary>
internal enum BatchChoice
{
    /// <summary>A new batch from the adversary's own client.</summary>
    Fresh,

    /// <summary>The same batch from the adversary's own client, until it is committed.</summary>
    Repeated,
    SignedAgain,

    /// <summary>Different commands, with a different expiry, under the sequence number of the repeated batch.</summary>
    Conflicting,
    Expiring,

    /// <summary>The oldest uncommitted batch of a client.</summary>
    OldestPending,
    NewestPending,
    AnySeen,
}

/// <summary>The batches that a Byzantine replica has seen, and those that it signs as a client.</summary>
internal sealed class BatchStock(Random random)
{
    private const int Kept = 64;
    private const long FirstClient = 0xF200_0000_0000;
    private const long FarAhead = 1_000_000;

    private readonly List<CommandBatch> _pending = [];
    private readonly List<CommandBatch> _committed = [];
    private ByzantineClient? _client;
    private CommandBatch? _repeated;
    private long _sessions;
    private long _signatures;

    /// <summary>Records batches, and returns whether any is from a real client.</summary>
    public bool Note(IEnumerable<CommandBatch> batches)
    {
        var hasReal = false;
        foreach (var batch in batches.Where(batch => !Flooder.IsMadeUp(batch) && !EpochChange.IsChange(batch)))
        {
            if (_committed.Exists(known => known.Key == batch.Key))
                continue;
            hasReal = true;
            if (!_pending.Exists(known => known.Key == batch.Key))
                Keep(_pending, batch);
        }

        return hasReal;
    }

    public void Forget(IEnumerable<Block> committed)
    {
        foreach (var batch in committed.SelectMany(block => block.Batches))
        {
            if (batch.Key == _repeated?.Key)
                _repeated = null;
            if (_pending.RemoveAll(known => known.Key == batch.Key) > 0)
                Keep(_committed, batch);
        }
    }

    /// <summary>Null if the replica has seen no such batch.</summary>
    public CommandBatch? Choose(ByzantineContext self, BatchChoice choice)
    {
        var height = self.Replica.Status.Committed.Number;
        return choice switch
        {
            BatchChoice.Fresh => Next(self, height + FarAhead),
            BatchChoice.Expiring => Next(self, height + random.Next(6)),
            BatchChoice.Repeated => Repeated(),
            BatchChoice.SignedAgain => Sign(self, Repeated().FirstSequence, height + FarAhead + ++_signatures, padding: 0),
            BatchChoice.Conflicting =>
                Sign(self, Repeated().FirstSequence, height + (random.Next(2) == 0 ? FarAhead : random.Next(4)), random.Next(4)),
            BatchChoice.OldestPending => _pending.FirstOrDefault(),
            BatchChoice.NewestPending => _pending.LastOrDefault(),
            _ => _committed.Count > 0 ? random.Pick(_committed) : null,
        };

        CommandBatch Repeated() => _repeated ??= Next(self, height + FarAhead);
    }

    private static void Keep(List<CommandBatch> list, CommandBatch batch)
    {
        if (list.Count == Kept)
            list.RemoveAt(0);
        list.Add(batch);
    }

    /// <summary>
    /// Signs the next batch of the adversary's client. A session is replaced when it has used up the client window, so that its commands
    /// execute even if earlier ones are lost.
    /// </summary>
    private CommandBatch Next(ByzantineContext self, long validUntil)
    {
        if (_client is null || _client.Given >= self.Options.Limits.ClientWindow)
            _client = new ByzantineClient(FirstClient + ((long)self.Id().Index << 32) + ++_sessions);
        return Sign(self, _client.NextSequence(), validUntil, padding: 0);
    }

    private CommandBatch Sign(ByzantineContext self, long sequence, long validUntil, int padding) =>
        _client!.Sign(self, sequence, new Height(validUntil), [Flooder.MadeUp(padding)]);
}
