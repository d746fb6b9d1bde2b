using HotStuff.StateMachine;

namespace HotStuff.Simulation;

/// <summary>Alters the commands that it proposes or forwards. They carry the original signature, its own, or none.</summary>
internal sealed class CommandRewriter(Notebook notes, Random random) : Misbehaviour(notes, random)
{
    private static readonly byte[] Written = KeyValueCommand.Put("count"u8, "0"u8);

    private readonly ByzantineClient _client = new(0xE1);

    protected override IEnumerable<Effect> InsteadOf(ByzantineContext self, Effect effect)
    {
        switch (effect)
        {
            case Effect.Broadcast { Message: Proposal { Block: { IsEmpty: false } block } proposal }:
                Act();
                var rewritten = Block.Create(
                    self.Committee.Chain, block.Epoch, block.View, block.Height, block.Time, block.Proposer, block.Justify,
                    [.. block.Segments.Select(segment => Rewrite(self, segment))], block.Suspensions);
                return
                [
                    new Effect.Broadcast(self.Propose(rewritten, proposal.EntryCertificate)),
                    .. self.Votes(rewritten).SelectMany(self.ToOthers)
                ];
            case Effect.PassOn passOn:
                Act();
                return [passOn with { Segments = [.. passOn.Segments.Select(segment => Rewrite(self, segment))] }];
            default:
                return [effect];
        }
    }

    private CommandSegment Rewrite(ByzantineContext self, CommandSegment segment) => Random.Next(2) == 0
        ? _client.InNameOf(self, segment, Written)
        : Damage(segment) ?? _client.InNameOf(self, segment, Written);

    private static CommandSegment? Damage(CommandSegment segment)
    {
        var encoded = segment.Encoded.ToArray();
        encoded[^1] ^= 1;
        ReadOnlyMemory<byte> bytes = encoded;
        return CommandSegment.TryRead(ref bytes, int.MaxValue);
    }
}
