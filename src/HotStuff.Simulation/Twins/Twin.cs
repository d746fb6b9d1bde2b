using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Simulation;

/// <summary>
/// A twin that proposes and votes for a child of genesis in stale views opened by a TC. This exercises the locks, since honest leaders
/// never propose below one.
/// </summary>
internal sealed class Twin(Func<View, bool> stale) : IBehaviour
{
    public long Acts { get; private set; }

    public IEnumerable<Effect> Instead(ByzantineContext self, ReplicaEvent happened, ImmutableArray<Effect> effects)
    {
        foreach (var effect in effects)
        {
            if (effect is not Effect.Broadcast { Message: Proposal proposal } || !stale(proposal.Block.View)
                || self.Replica.Record.HighTc is not { } entry || entry.View.Next != proposal.Block.View)
            {
                yield return effect;
                continue;
            }

            Acts++;
            var chain = self.Committee.Chain;
            var genesis = Block.GenesisCertificate(chain);
            var justify = proposal.Block.Justify;
            var block = Block.Create(
                chain,
                proposal.Block.Epoch,
                proposal.Block.View,
                Height.Genesis.Next,
                proposal.Block.Time,
                self.Id(),
                // The one-round protocol keeps the statuses, although they select another block.
                justify.Statement.Phase == Phase.Status
                    ? justify with { Statement = genesis.Statement with { Phase = Phase.Status } }
                    : genesis,
                proposal.Block.Segments,
                []);
            yield return new Effect.Broadcast(self.Propose(block, entry));
            foreach (var vote in self.Votes(block).SelectMany(vote => Sent(self, block, vote)))
                yield return vote;
        }
    }

    private static IEnumerable<Effect> Sent(ByzantineContext self, Block block, Vote vote) =>
        self.Rules.CommitsInOneRound
            ? self.ToOthers(vote)
            : [new Effect.Send(vote.Statement.Phase == self.Rules.Phases[^1] ? self.Leaders.LeaderAfter(block) : self.Id(), vote)];
}
