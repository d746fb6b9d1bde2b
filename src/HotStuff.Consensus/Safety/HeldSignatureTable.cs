namespace HotStuff.Consensus;

/// <summary>
/// Each peer's latest signature of each kind, for its recovery. Memory suffices: this covers one lost record, not all at once.
/// </summary>
internal sealed class HeldSignatureTable
{
    private readonly Dictionary<ReplicaId, HeldSignatures> _held = [];

    public HeldSignatures Of(ReplicaId signer) => _held.GetValueOrDefault(signer) ?? new HeldSignatures(signer, null, null, null);

    public void Note(Vote vote)
    {
        var held = Of(vote.From);
        if (held.Vote is null || vote.Statement.Step > held.Vote.Statement.Step)
            _held[vote.From] = held with { Vote = vote };
    }

    public void Note(Complaint complaint) => Note(new SignedComplaint(complaint.Statement, complaint.Share));

    public void Note(SignedComplaint complaint)
    {
        var held = Of(complaint.Share.Signer);
        if (held.Complaint is null || complaint.Statement.View > held.Complaint.Statement.View)
            _held[complaint.Share.Signer] = held with { Complaint = complaint };
    }

    public void Note(Proposal proposal)
    {
        var held = Of(proposal.From);
        if (held.Proposal is null || proposal.Block.View > held.Proposal.Statement.View)
            _held[proposal.From] = held with { Proposal = proposal.Signed };
    }
}
