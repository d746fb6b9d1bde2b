namespace HotStuff.Simulation;

/// <summary>Forwards a block's worth of junk to all peers whenever real commands arrive. An idle cluster stays idle.</summary>
internal sealed class Flooder(Notebook notes, Random random) : Misbehaviour(notes, random)
{
    private const int BatchesPerBlock = 2;

    private static readonly byte[] Junk = "flood"u8.ToArray();

    // Above all real client numbers.
    private const long FirstClient = 0xF100_0000_0000;

    private ByzantineClient? _client;
    private long _clients;

    /// <summary>Recognizes junk, so that two flooders do not trigger each other forever.</summary>
    public static bool IsMadeUp(CommandBatch batch)
    {
        foreach (var command in batch)
            return command.Span.StartsWith(Junk);
        return false;
    }

    /// <summary>A junk command with padding.</summary>
    internal static ReadOnlyMemory<byte> MadeUp(int padding) => (byte[])[.. Junk, .. new byte[padding]];

    protected override IEnumerable<Effect> Besides(ByzantineContext self, ReplicaEvent happened)
    {
        var heard = happened switch
        {
            ReplicaEvent.ProposalReceived received => received.Proposal.Value.Block.Batches,
            ReplicaEvent.CommandsArrived arrived => arrived.Batches,
            _ => (IReadOnlyList<CommandBatch>)[],
        };
        if (heard.All(IsMadeUp))
            return [];
        Act();
        return Flood(self);
    }

    private List<Effect> Flood(ByzantineContext self)
    {
        var count = Math.Max(1, self.Options.Limits.MaxBlockCommands / BatchesPerBlock);
        var effects = new List<Effect>();
        for (var i = 0; i < BatchesPerBlock; i++)
        {
            var batch = MakeUp(self, count);
            effects.AddRange(self.Others().Select(other => new Effect.Forward(other, [batch])));
        }

        return effects;
    }

    /// <summary>
    /// Signs a batch of junk commands. A session is replaced before it exceeds the client window, so that its commands execute even if
    /// earlier ones are lost.
    /// </summary>
    private CommandBatch MakeUp(ByzantineContext self, int count)
    {
        if (_client is null || _client.Given + count > self.Options.Limits.ClientWindow)
            _client = new ByzantineClient(FirstClient + ((long)self.Id().Index << 32) + ++_clients);
        return _client.Next(self, [.. Enumerable.Repeat((ReadOnlyMemory<byte>)Junk, count)]);
    }
}
