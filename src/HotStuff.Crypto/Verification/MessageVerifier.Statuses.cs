using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <content>Statuses (last votes) of the one-round protocol.</content>
internal sealed partial class MessageVerifier
{
    internal ProposalVerification Begin(ForwardedProposal forwarded)
    {
        var refusal = _committee.Contains(forwarded.Sender) ? Check(forwarded.Proposal) : Refusal.UnknownReplica;
        return new ProposalVerification(this, forwarded.Proposal, refusal) { ForwardedBy = forwarded.Sender };
    }

    private Refusal? CheckJustify(Block block) =>
        block.Justify.Statement.Phase == Phase.Status ? CheckStatuses(block) : Check(block.Justify);

    private Refusal? Check(ViewStatus status)
    {
        if (status.Epoch != _committee.Epoch)
            return Refusal.WrongEpoch;
        if (!_committee.Contains(status.From))
            return Refusal.UnknownReplica;
        var (complaint, entry) = (status.Complaint, status.EntryCertificate);
        if (_committee.Resilience != Resilience.OneFifth || !IsNumber(status.View.Number)
            || entry.View.Next != status.View || complaint.Statement != entry.Statement || complaint.Share.Signer != status.From)
        {
            return Refusal.Malformed;
        }

        if (status.Signed.Last is { } last && Check(last, status.View) is { } refusal)
            return refusal;
        return Signed(complaint) && IsSigned(status.Signed, status.View) ? Check(entry) : Refusal.BadSignature;
    }

    /// <summary>
    /// Verifies that each status in a block's justify is signed, and that any block that a status names was really proposed. The protocol
    /// checks the number of statuses and the block that they select.
    /// </summary>
    private Refusal? CheckStatuses(Block block)
    {
        var statement = block.Justify.Statement;
        if (_committee.Resilience != Resilience.OneFifth || statement.Epoch != _committee.Epoch || statement.View.Number < 0
            || StatusCertificate.TryRead(block.Justify) is not { } certificate
            || certificate.View != block.View)
        {
            return Refusal.BadCertificate;
        }

        var key = DigestCache.KeyOf(-1, _committee.Scope.Vote(statement), block.Justify.Signature.Bytes.Span);
        if (_certificates.Contains(key))
            return null;
        // Check each named block only once, since nearly all statuses name the same one.
        var blocks = certificate.Statuses.Select(status => status.Last).OfType<VotedBlock>().Distinct();
        if (blocks.Any(voted => Check(voted, certificate.View) is not null)
            || !certificate.Statuses.All(status => _committee.Contains(status.Signer) && IsSigned(status, certificate.View)))
        {
            return Refusal.BadCertificate;
        }

        _certificates.Add(key);
        return null;
    }

    private Refusal? Check(VotedBlock voted, View view)
    {
        if (!_committee.Contains(voted.Proposer) || !IsNumber(voted.View.Number) || voted.View >= view)
            return Refusal.Malformed;
        var proposed = _committee.Scope.Proposal(_committee.Epoch, voted.View, voted.Block);
        return _identities.Verify(voted.Proposer, proposed, voted.Signature) ? null : Refusal.BadSignature;
    }

    private bool IsSigned(SignedStatus status, View view) => _identities.Verify(
        status.Signer, _committee.Scope.Status(_committee.Epoch, view, status.Last), status.Signature);
}
