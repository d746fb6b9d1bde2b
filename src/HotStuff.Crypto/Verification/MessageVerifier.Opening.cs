using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <content>The only conversion of peer messages into events, shared by nodes and the simulator.</content>
public sealed partial class MessageVerifier
{
    /// <summary>Verifies a peer message and returns its event; null if refused.</summary>
    internal ReplicaEvent? Open(ConsensusMessage message, out Refusal refusal)
    {
        (var happened, refusal) = message switch
        {
            Proposal proposal => Opened(
                Verify(new Unverified<Proposal>(proposal)), verified => new ReplicaEvent.ProposalReceived(verified)),
            Vote vote => Opened(Verify(new Unverified<Vote>(vote)), verified => new ReplicaEvent.VoteReceived(verified)),
            Complaint complaint => Opened(
                Verify(new Unverified<Complaint>(complaint)), verified => new ReplicaEvent.ComplaintReceived(verified)),
            ForwardedProposal forwarded => Opened(
                Verify(new Unverified<ForwardedProposal>(forwarded)),
                verified => new ReplicaEvent.ProposalReceived(verified) { ForwardedBy = forwarded.Sender }),
            ViewStatus status => Opened(Verify(new Unverified<ViewStatus>(status)), verified => new ReplicaEvent.StatusReceived(verified)),
            NextView next => Opened(Verify(new Unverified<NextView>(next)), verified => new ReplicaEvent.NextViewReceived(verified)),
            Inquiry inquiry => Opened(Verify(new Unverified<Inquiry>(inquiry)), verified => new ReplicaEvent.InquiryReceived(verified)),
            Recollection answer => Opened(
                Verify(new Unverified<Recollection>(answer)), verified => new ReplicaEvent.RecollectionReceived(verified)),
            EndShare share => Opened(Verify(new Unverified<EndShare>(share)), verified => new ReplicaEvent.EndShareReceived(verified)),
            EpochEnd end => Opened(Verify(new Unverified<EpochEnd>(end)), verified => new ReplicaEvent.EpochEndReceived(verified)),
            _ => throw new ArgumentException($"not a message of the protocol: {message}", nameof(message)),
        };
        return happened;
    }

    private static (ReplicaEvent? Happened, Refusal Refusal) Opened<T>(
        Verification<T> verification, Func<Verified<T>, ReplicaEvent> toEvent)
        where T : class =>
        verification.Value is { } verified ? (toEvent(verified), default) : (null, verification.Reason ?? Refusal.Malformed);
}
