namespace HotStuff.Simulation;

/// <summary>
/// Announces and extends an outdated QC after a timeout. In the one-round protocol it reports an older vote, no vote, or a block signed for
/// the wrong view.
/// </summary>
internal sealed class StaleProposer(Notebook notes, Random random) : Misbehaviour(notes, random)
{
    private readonly Dictionary<ReplicaId, View> _lastLie = [];

    protected override IEnumerable<Effect> InsteadOf(ByzantineContext self, Effect effect)
    {
        switch (MessageOf(effect))
        {
            case NextView { TimeoutCertificate: not null } next when MayLie(self, effect) && Older(self, next.HighQc) is { } older:
                Act();
                return [With(effect, next with { HighQc = older })];
            case Proposal proposal when OnOlder(self, proposal.Block) is { } stale:
                Act();
                return [With(effect, stale), .. self.Votes(stale.Block).SelectMany(self.ToOthers)];
            case ViewStatus status:
                Act();
                return [With(effect, self.With(status, AnyVote(self, status.View)))];
            default:
                return [effect];
        }
    }

    private VotedBlock? AnyVote(ByzantineContext self, View view)
    {
        if (Notes.Proposals.Count == 0 || Random.Next(4) == 0)
            return null;
        var proposal = Notes.Proposals[Random.Next(Notes.Proposals.Count)];
        if (Random.Next(2) == 0 && proposal.Block.View < view)
            return new VotedBlock(proposal.Block.View, proposal.Block.Id, proposal.From, proposal.Signature);
        var own = new View(Random.NextInt64(1, view.Number));
        while (own > View.Genesis && self.Leaders.LeaderAfterTimeout(own) != self.Id())
            own = own.Previous;
        return own == View.Genesis
            ? null
            : new VotedBlock(
                own,
                proposal.Block.Id,
                self.Id(),
                self.Signer.Sign(self.Committee.Scope.Proposal(self.Committee.Epoch, own, proposal.Block.Id)));
    }

    /// <summary>
    /// Whether this message may be replaced by a stale one, which is allowed once per peer and view. Stale messages get replies, so two
    /// stale proposers would otherwise answer each other forever.
    /// </summary>
    private bool MayLie(ByzantineContext self, Effect effect)
    {
        var (to, view) = (effect is Effect.Send send ? send.To : self.Id(), self.Replica.Status.View);
        if (_lastLie.GetValueOrDefault(to) == view)
            return false;
        _lastLie[to] = view;
        return true;
    }

    private Proposal? OnOlder(ByzantineContext self, Block block)
    {
        if (self.Replica.Record.HighTc is not { } entry || entry.View.Next != block.View || Older(self, block.Justify) is not { } justify)
            return null;
        var parent = BlockOf(self, justify)!;
        // In the one-round protocol, keep the statuses in the justify, although they select another parent.
        if (block.Justify.Statement.Phase == Phase.Status)
            justify = block.Justify with { Statement = new VoteStatement(parent.Epoch, parent.View, parent.Id, Phase.Status) };
        var stale = Block.Create(
            self.Committee.Chain,
            block.Epoch,
            block.View,
            parent.Height.Next,
            block.Time,
            self.Id(),
            justify,
            block.Batches,
            self.Leaders.ExclusionsAfter(parent, block.View, self.Id(), self.Rules.EndsView(justify)));
        return self.Propose(stale, entry);
    }

    private QuorumCertificate? Older(ByzantineContext self, QuorumCertificate newest)
    {
        var older = Notes.Certificates.Where(qc => qc.View < newest.View && BlockOf(self, qc) is not null)
            .OrderByDescending(qc => qc.View).ToList();
        // Prefers recent QCs, which are rejected less often.
        return older.Count == 0 ? null : older[Math.Min(Random.Next(4), Random.Next(older.Count))];
    }

    private Block? BlockOf(ByzantineContext self, QuorumCertificate certificate) =>
        certificate.View == View.Genesis ? Block.Genesis(self.Committee.Chain) : Notes.Blocks.GetValueOrDefault(certificate.Block);
}
