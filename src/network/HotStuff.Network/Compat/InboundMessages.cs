using System.ComponentModel;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// Wraps a message in the public type that <see cref="WireDecoder.TryDecode"/> returns. The types in this file exist only for API
/// compatibility. The node does not use them, so new messages get none.
/// </summary>
internal static class InboundMessages
{
    public static PeerMessage Wrap(ProtocolMessage inbound) => inbound.Message switch
    {
        Proposal proposal => new InboundProposal(new(proposal)),
        Vote vote => new InboundVote(inbound.Token, new(vote)),
        Complaint complaint => new InboundComplaint(inbound.Token, new(complaint)),
        NextView next => new InboundNextView(new(next)),
        ViewStatus status => new InboundStatus(inbound.Token, new(status)),
        ForwardedProposal forwarded => new InboundForwardedProposal(inbound.Token, new(forwarded)),
        Inquiry inquiry => new InboundInquiry(inbound.Token, new(inquiry)),
        Recollection recollection => new InboundRecollection(inbound.Token, new(recollection)),
        EndShare share => new InboundEndShare(inbound.Token, new(share)),
        EpochEnd end => new InboundEpochEnd(new(end)),
        _ => inbound,
    };
}

/// <summary>An unverified proposal.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InboundProposal(Unverified<Proposal> Message) : PeerMessage
{
    /// <inheritdoc/>
    public override ReplicaId From => Message.Value.From;
}

/// <summary>
/// An unverified vote. It needs a token because some schemes verify shares only when combined: a forgery could displace the real share.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InboundVote(UInt128 Token, Unverified<Vote> Message) : TokenMessage(Token, Message.Value.From);

/// <summary>An unverified complaint. It needs a token, like a vote.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InboundComplaint(UInt128 Token, Unverified<Complaint> Message) : TokenMessage(Token, Message.Value.From);

/// <summary>An unverified forwarded proposal.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InboundForwardedProposal(UInt128 Token, Unverified<ForwardedProposal> Message)
    : TokenMessage(Token, Message.Value.From);

/// <summary>An unverified report of a replica's last vote.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InboundStatus(UInt128 Token, Unverified<ViewStatus> Message) : TokenMessage(Token, Message.Value.From);

/// <summary>Unverified certificates.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InboundNextView(Unverified<NextView> Message) : PeerMessage
{
    /// <inheritdoc/>
    public override ReplicaId From => Message.Value.From;
}

/// <summary>A recovery request.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InboundInquiry(UInt128 Token, Unverified<Inquiry> Message) : TokenMessage(Token, Message.Value.From);

/// <summary>An unverified recovery response. The token ensures that each peer counts once.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InboundRecollection(UInt128 Token, Unverified<Recollection> Message) : TokenMessage(Token, Message.Value.From);

/// <summary>An unverified share, sent after executing an epoch's closing block. It needs a token, like a vote.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InboundEndShare(UInt128 Token, Unverified<EndShare> Message) : TokenMessage(Token, Message.Value.From);

/// <summary>An unverified epoch handover.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InboundEpochEnd(Unverified<EpochEnd> Message) : PeerMessage
{
    /// <inheritdoc/>
    public override ReplicaId From => Message.Value.From;
}
