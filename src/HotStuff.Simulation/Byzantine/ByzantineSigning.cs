namespace HotStuff.Simulation;

/// <summary>Signs with a Byzantine replica's keys, bypassing its safety record.</summary>
internal static class ByzantineSigning
{
    public static ReplicaId Id(this ByzantineContext self) => self.Signer.Replica;

    public static IEnumerable<ReplicaId> Others(this ByzantineContext self) => self.Committee.Validators.Where(id => id != self.Id());

    /// <summary>Sends to each peer separately, because honest replicas unicast votes and complaints too.</summary>
    public static IEnumerable<Effect> ToOthers(this ByzantineContext self, ConsensusMessage message) =>
        self.Others().Select(other => new Effect.Send(other, message));

    public static Vote Vote(this ByzantineContext self, VoteStatement statement) =>
        new(statement, new SignatureShare(self.Id(), self.Signer.SignShare(self.Committee.Scope.Vote(statement))));

    public static IEnumerable<Vote> Votes(this ByzantineContext self, Block block) =>
        self.Rules.Phases.Select(phase => self.Vote(new VoteStatement(block.Epoch, block.View, block.Id, phase)));

    public static Proposal Propose(this ByzantineContext self, Block block, TimeoutCertificate? entry) =>
        new(block, entry, self.Signer.Sign(self.Committee.Scope.Proposal(block.Epoch, block.View, block.Id)));

    public static ViewStatus With(this ByzantineContext self, ViewStatus status, VotedBlock? last) => status with
    {
        Signed = new SignedStatus(
            self.Id(), last, self.Signer.Sign(self.Committee.Scope.Status(status.Epoch, status.View, last))),
    };

    public static Complaint Complain(this ByzantineContext self, View view, Vote? lastVote)
    {
        var statement = new ComplaintStatement(self.Committee.Epoch, view);
        var share = new SignatureShare(self.Id(), self.Signer.SignShare(self.Committee.Scope.Complaint(statement)));
        var record = self.Replica.Record;
        return new Complaint(statement, share, record.HighQc, record.HighTc?.View.Next == view ? record.HighTc : null, lastVote);
    }
}
