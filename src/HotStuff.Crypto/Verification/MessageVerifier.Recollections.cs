using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <content>Recovery requests and responses.</content>
internal sealed partial class MessageVerifier
{
    /// <summary>
    /// Verifies a recovery request. Any connected peer may send one, including followers: an impostor only learns another replica's
    /// signatures, which are useless to it.
    /// </summary>
    public Verification<Inquiry> Verify(Unverified<Inquiry> inquiry) =>
        new(inquiry.Value, inquiry.Value.InEpoch == _committee.Epoch ? null : Refusal.WrongEpoch);

    /// <summary>
    /// Verifies every signature and certificate of a recovery response, so that a forgery cannot stop a replica from voting.
    /// </summary>
    public Verification<Recollection> Verify(Unverified<Recollection> recollection) => new(recollection.Value, Check(recollection.Value));

    private Refusal? Check(Recollection recollection) =>
        !_committee.Contains(recollection.Sender) ? Refusal.UnknownReplica
        : Check(recollection.Held) ?? Check(recollection.HighQc) ?? CheckOptional(recollection.HighTc);

    private Refusal? Check(HeldSignatures held)
    {
        if (!_committee.Contains(held.Signer))
            return Refusal.UnknownReplica;
        return (held.Vote is { } vote
                ? Check(
                    vote.Statement.Epoch,
                    vote.Statement.View,
                    vote.From == held.Signer && vote.Statement.Phase <= Phase.Commit && Signed(vote))
                : null)
            ?? (held.Complaint is { } complaint
                ? Check(complaint.Statement.Epoch, complaint.Statement.View, complaint.Share.Signer == held.Signer && Signed(complaint))
                : null)
            ?? (held.Proposal is { } proposal
                ? Check(proposal.Statement.Epoch, proposal.Statement.View, Signed(held.Signer, proposal.Statement, proposal.Signature))
                : null);
    }

    private Refusal? Check(Epoch epoch, View view, bool signed) =>
        epoch != _committee.Epoch ? Refusal.WrongEpoch
        : !IsNumber(view.Number) ? Refusal.Malformed
        : signed ? null
        : Refusal.BadSignature;

    private bool Signed(Vote vote) => _scheme.ProvesShare(_committee.Scope.Vote(vote.Statement), vote.Share);

    private bool Signed(SignedComplaint complaint) =>
        _scheme.ProvesShare(_committee.Scope.Complaint(complaint.Statement), complaint.Share);

    private bool Signed(ReplicaId proposer, VoteStatement proposed, Signature signature) => _identities.Verify(
        proposer, _committee.Scope.Proposal(proposed.Epoch, proposed.View, proposed.Block), signature);
}
