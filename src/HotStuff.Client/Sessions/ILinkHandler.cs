using HotStuff.Client.Wire;
using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>
/// Callbacks of a <see cref="ReplicaLink"/>, serial per link and concurrent across links. Messages are well-formed protobuf, but untrusted.
/// </summary>
internal interface ILinkHandler
{
    /// <summary>A valid Welcome arrived.</summary>
    void LinkUp(ReplicaLink link);

    /// <summary>The connection failed or ended; see <see cref="ReplicaLink.Problem"/>.</summary>
    void LinkDown(ReplicaLink link);

    void Replied(ReplicaLink link, Replies replies);

    void Rejected(ReplicaLink link, Rejected rejected);

    void QueryAnswered(ReplicaLink link, QueryReply reply);

    void StatusAnswered(ReplicaLink link, StatusReply reply);

    void ProposalAnswered(ReplicaLink link, EpochProposed answer);

    /// <summary>Unverified address notices arrived.</summary>
    void AddressesCame(ReplicaLink link, AddressNotices notices);

    /// <summary><see cref="ReplicaLink.Stated"/> increased. The replica may be unauthenticated.</summary>
    void EpochStated(ReplicaLink link);

    /// <summary>Returns false if the handovers prove nothing, which closes the connection.</summary>
    bool HandoversCame(ReplicaLink link, Epoch since, Handovers handovers);
}
