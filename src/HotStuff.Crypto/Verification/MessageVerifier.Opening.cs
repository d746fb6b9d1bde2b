using HotStuff.Consensus;
using static HotStuff.Consensus.ReplicaEvent;

namespace HotStuff.Crypto;

/// <content>The only conversion of peer messages into events, shared by nodes and the simulator.</content>
internal sealed partial class MessageVerifier
{
    /// <summary>Verifies a peer message and returns its event; null if the message is rejected.</summary>
    internal ReplicaEvent? Open(ConsensusMessage message, out Refusal refusal)
    {
        (var happened, refusal) = message switch
        {
            Proposal one => Opened(Begin(one)),
            Vote => Opened(Verify(As<Vote>(message)), verified => new VoteReceived(verified)),
            Complaint => Opened(Verify(As<Complaint>(message)), verified => new ComplaintReceived(verified)),
            NextView => Opened(Verify(As<NextView>(message)), verified => new NextViewReceived(verified)),
            ViewStatus => Opened(Verify(As<ViewStatus>(message)), verified => new StatusReceived(verified)),
            ForwardedProposal one => Opened(Begin(one)),
            Inquiry => Opened(Verify(As<Inquiry>(message)), verified => new InquiryReceived(verified)),
            Recollection => Opened(Verify(As<Recollection>(message)), verified => new RecollectionReceived(verified)),
            EndShare => Opened(Verify(As<EndShare>(message)), verified => new EndShareReceived(verified)),
            EpochEnd => Opened(Verify(As<EpochEnd>(message)), verified => new EpochEndReceived(verified)),
        };
        return happened;
    }

    /// <summary>Finishes a proposal's verification and returns its event, or else the reason for its rejection.</summary>
    internal static (ReplicaEvent? Happened, Refusal Refusal) Opened(ProposalVerification proposal) =>
        Opened(proposal.Finish(), verified => new ProposalReceived(verified) { ForwardedBy = proposal.ForwardedBy });

    private static Unverified<T> As<T>(ConsensusMessage message)
        where T : ConsensusMessage => new((T)message);

    private static (ReplicaEvent? Happened, Refusal Refusal) Opened<T>(
        Verification<T> verification, Func<Verified<T>, ReplicaEvent> toEvent)
        where T : class =>
        verification.Value is { } verified ? (toEvent(verified), default) : (null, verification.Reason ?? Refusal.Malformed);
}
