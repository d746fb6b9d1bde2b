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
                    [.. block.Batches.Select(batch => Rewrite(self, batch))], block.Exclusions);
                return
                [
                    new Effect.Broadcast(self.Propose(rewritten, proposal.EntryCertificate)),
                    .. self.Votes(rewritten).SelectMany(self.ToOthers)
                ];
            case Effect.Forward forward:
                Act();
                return [forward with { Batches = [.. forward.Batches.Select(batch => Rewrite(self, batch))] }];
            default:
                return [effect];
        }
    }

    private CommandBatch Rewrite(ByzantineContext self, CommandBatch batch) => Random.Next(2) == 0
        ? _client.InNameOf(self, batch, Written)
        : Damage(batch) ?? _client.InNameOf(self, batch, Written);

    private static CommandBatch? Damage(CommandBatch batch)
    {
        var encoded = batch.Encoded.ToArray();
        encoded[^1] ^= 1;
        ReadOnlyMemory<byte> bytes = encoded;
        return CommandBatch.TryRead(ref bytes, int.MaxValue);
    }
}
