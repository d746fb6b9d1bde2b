using System.Collections.Immutable;
using HotStuff.Consensus;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>
/// One Byzantine replica with a single attack, in a network that favours it: its messages in both directions arrive immediately, while the
/// others' are delayed.
/// </summary>
internal sealed class Attacker : IBehaviour
{
    private readonly Func<Attacker, ByzantineContext, Effect, IEnumerable<Effect>> _instead;
    private readonly Dictionary<BlockId, Block> _blocks = [];

    private Attacker(Func<Attacker, ByzantineContext, Effect, IEnumerable<Effect>> instead) => _instead = instead;

    public long Acts => 0;

    /// <summary>
    /// The traitor proposes in views that it does not lead, before their leaders' proposals arrive, and votes for its own blocks.
    /// </summary>
    public static void Usurp()
    {
        Block? usurped = null;
        With("chained", 3, (traitor, self, effect) =>
        {
            switch (effect)
            {
                case Effect.EnteredView { Reason: EntryReason.QuorumCertificate } entered when entered.Leader != self.Signer.Replica:
                    usurped = traitor.Child(self, entered.View);
                    return [effect, new Effect.Broadcast(Propose(self, usurped))];
                case Effect.Send { Message: Vote { Statement: var statement } } send when statement.View == usurped?.View:
                    return [new Effect.Send(send.To, Vote(self, statement with { Block = usurped.Id }))];
                default:
                    return [effect];
            }
        });
    }

    /// <summary>The traitor proposes to two of the three others, for a view far ahead that it will lead.</summary>
    public static void ProposeFarAhead() => With("chained", 3, (traitor, self, effect) =>
    {
        if (effect is not Effect.Broadcast { Message: Proposal { Block.View: var view } })
            return [effect];
        var proposal = Propose(self, traitor.Child(self, view.Plus(4_000)));
        return [new Effect.Send(new ReplicaId(0), proposal), new Effect.Send(new ReplicaId(1), proposal)];
    });

    /// <summary>The traitor's blocks claim too great a height.</summary>
    public static void ClaimHeight() => With("chained", 3, (_, self, effect) =>
    {
        if (effect is not Effect.Broadcast { Message: Proposal { EntryCertificate: null, Block: var block } })
            return [effect];
        var higher = DefaultBlock(
            self.Committee.Chain, block.Epoch, block.View, block.Height.Next, block.Proposer, block.Justify, block.Batches, block.Exclusions,
            block.Time);
        return [new Effect.Broadcast(Propose(self, higher))];
    });

    /// <summary>
    /// As leader of the first view, the traitor proposes a second block after the others have voted for the first, crashed and restarted.
    /// </summary>
    public static void AskForSecondVotes(string protocol)
    {
        Proposal? second = null;
        var arena = Start(protocol, 1, (_, self, effect) =>
        {
            if (effect is Effect.Broadcast { Message: Proposal { Block: { View.Number: 1 } block } })
                second = Propose(self, DefaultBlock(self.Committee.Chain, block.Epoch, block.View, block.Height, block.Proposer, block.Justify, []));
            return [effect];
        });
        arena.Submit();
        arena.Cluster.RunUntil(() => arena.Honest.All(replica => replica.Replica.Record.LastVote is not null), Arena.Second);
        foreach (var replica in arena.Honest.ToList())
        {
            replica.Crash();
            replica.Start();
            arena.Cluster.Send(new ReplicaId(1), replica.Id, second!);
        }

        arena.Run(Arena.Second);
        arena.SubmitAgain();
        arena.RequireCommit(20 * Arena.Second);
    }

    public IEnumerable<Effect> Instead(ByzantineContext self, ReplicaEvent happened, ImmutableArray<Effect> effects)
    {
        if (happened is ReplicaEvent.ProposalReceived { Proposal.Value.Block: var block })
            _blocks[block.Id] = block;
        return effects.SelectMany(effect => _instead(this, self, effect));
    }

    private static void With(string protocol, int index, Func<Attacker, ByzantineContext, Effect, IEnumerable<Effect>> instead)
    {
        var arena = Start(protocol, index, instead);
        for (var i = 0; i < 20; i++)
        {
            arena.Submit();
            arena.Run(Arena.Ms(20));
        }

        arena.RequireCommit(20 * Arena.Second);
    }

    private static Arena Start(string protocol, int index, Func<Attacker, ByzantineContext, Effect, IEnumerable<Effect>> instead)
    {
        var arena = new Arena(protocol);
        arena.Cluster.Replicas[index].Behaviour = new Attacker(instead);
        arena.Cluster.Latency = envelope => Arena.Ms(envelope.FromNode == index || envelope.ToNode == index ? 0.1 : 3);
        arena.Cluster.Start();
        return arena;
    }

    /// <summary>An empty block on the highest certified one.</summary>
    private Block Child(ByzantineContext self, View view)
    {
        var justify = self.Replica.Record.HighQc;
        var parent = _blocks.GetValueOrDefault(justify.Block) ?? Block.Genesis(self.Committee.Chain);
        return DefaultBlock(
            self.Committee.Chain, self.Committee.Epoch, view, parent.Height.Next, self.Signer.Replica, justify, [], time: parent.Time);
    }

    private static Vote Vote(ByzantineContext self, VoteStatement statement) =>
        new(statement, new SignatureShare(self.Signer.Replica, self.Signer.SignShare(self.Committee.Scope.Vote(statement))));

    private static Proposal Propose(ByzantineContext self, Block block) =>
        new(block, null, self.Signer.Sign(self.Committee.Scope.Proposal(block.Epoch, block.View, block.Id)));
}
