using HotStuff.Consensus;
using static HotStuff.Consensus.ReplicaEvent;

namespace HotStuff.Crypto;

/// <content>The only conversion of peer messages into events, shared by nodes and the simulator.</content>
internal sealed partial class MessageVerifier
{
    /// <summary>Verifies a peer message and returns its event; null if the message is rejected.</summary>
    internal ReplicaEvent? Open(ConsensusMessage message, out Refusal refusal)
    {
#pragma warning disable CS8524 // A default case would hide a missing message type.
        (var happened, refusal) = message.Type switch
#pragma warning restore CS8524
        {
            MessageType.Proposal => Opened(Begin((Proposal)message)),
            MessageType.Vote => Opened(Verify(As<Vote>(message)), verified => new VoteReceived(verified)),
            MessageType.Complaint => Opened(Verify(As<Complaint>(message)), verified => new ComplaintReceived(verified)),
            MessageType.NextView => Opened(Verify(As<NextView>(message)), verified => new NextViewReceived(verified)),
            MessageType.ViewStatus => Opened(Verify(As<ViewStatus>(message)), verified => new StatusReceived(verified)),
            MessageType.ForwardedProposal => Opened(Begin((ForwardedProposal)message)),
            MessageType.Inquiry => Opened(Verify(As<Inquiry>(message)), verified => new InquiryReceived(verified)),
            MessageType.Recollection => Opened(Verify(As<Recollection>(message)), verified => new RecollectionReceived(verified)),
            MessageType.EndShare => Opened(Verify(As<EndShare>(message)), verified => new EndShareReceived(verified)),
            MessageType.EpochEnd => Opened(Verify(As<EpochEnd>(message)), verified => new EpochEndReceived(verified)),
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
