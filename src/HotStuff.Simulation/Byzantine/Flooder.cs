namespace HotStuff.Simulation;

/// <summary>Forwards a block's worth of junk to all peers whenever real commands arrive. An idle cluster stays idle.</summary>
internal sealed class Flooder(Notebook notes, Random random) : Misbehaviour(notes, random)
{
    private const int SegmentsPerBlock = 2;

    private static readonly byte[] Junk = "flood"u8.ToArray();

    // Above all real client numbers.
    private const long FirstClient = 0xF100_0000_0000;

    private ByzantineClient? _client;
    private long _clients;

    /// <summary>Recognizes junk, so that two flooders do not trigger each other forever.</summary>
    public static bool IsMadeUp(CommandSegment segment)
    {
        foreach (var command in segment)
            return command.Span.StartsWith(Junk);
        return false;
    }

    /// <summary>A junk command with padding.</summary>
    internal static ReadOnlyMemory<byte> MadeUp(int padding) => (byte[])[.. Junk, .. new byte[padding]];

    protected override IEnumerable<Effect> Besides(ByzantineContext self, ReplicaEvent happened)
    {
        var heard = happened switch
        {
            ReplicaEvent.ProposalReceived received => received.Proposal.Value.Block.Segments,
            ReplicaEvent.CommandsArrived arrived => arrived.Segments,
            _ => (IReadOnlyList<CommandSegment>)[],
        };
        if (heard.All(IsMadeUp))
            return [];
        Act();
        return Flood(self);
    }

    private List<Effect> Flood(ByzantineContext self)
    {
        var count = Math.Max(1, self.Options.Limits.MaxBlockCommands / SegmentsPerBlock);
        var effects = new List<Effect>();
        for (var i = 0; i < SegmentsPerBlock; i++)
        {
            var segment = MakeUp(self, count);
            effects.AddRange(self.Others().Select(other => new Effect.PassOn(other, [segment])));
        }

        return effects;
    }

    /// <summary>
    /// Signs a batch of junk commands. A session is replaced before it exceeds the client window, so that its commands execute even if
    /// earlier ones are lost.
    /// </summary>
    private CommandSegment MakeUp(ByzantineContext self, int count)
    {
        if (_client is null || _client.Given + count > self.Options.Limits.ClientWindow)
            _client = new ByzantineClient(FirstClient + ((long)self.Id().Index << 32) + ++_clients);
        return _client.Next(self, [.. Enumerable.Repeat((ReadOnlyMemory<byte>)Junk, count)]);
    }
}
