using Google.Protobuf;
using HotStuff.Consensus;

namespace HotStuff.Network;

/// <summary>An unverified message of the protocol. The token is zero if its type has none.</summary>
internal sealed record ProtocolMessage(UInt128 Token, ConsensusMessage Message) : PeerMessage
{
    public override ReplicaId From => Message.From;

    internal override UInt128? LinkToken => WireCodec.HasToken(Message) ? Token : null;
}

/// <content>The messages of the protocol.</content>
internal partial struct WireCodec
{
    // FrameReader's buffer can be twice as long as its frame.
    private const int MaxBufferPerBlock = 3;

    public static string ManifestOf(ConsensusMessage message) => message switch
    {
        Consensus.Proposal => Manifests.Proposal,
        Consensus.Vote => Manifests.Vote,
        Complaint => Manifests.Complaint,
        NextView => Manifests.NextView,
        ViewStatus => Manifests.Status,
        ForwardedProposal => Manifests.ForwardedProposal,
        Inquiry => Manifests.Inquiry,
        Recollection => Manifests.Recollection,
        EndShare => Manifests.EndShare,
        EpochEnd => Manifests.EpochEnd,
    };

    /// <summary>
    /// Whether a message carries its link's token. The other messages are self-authenticating, and are encoded once for all peers.
    /// </summary>
    public static bool HasToken(ConsensusMessage message) => message is not (Consensus.Proposal or NextView or EpochEnd);

    public static IMessage WriteMessage(ConsensusMessage message, UInt128 token) => message switch
    {
        Proposal one => Write(one),
        Vote one => Write(one, Write(token)),
        Complaint one => Write(one, token),
        NextView one => Write(one),
        ViewStatus one => Write(one, token),
        ForwardedProposal one => Write(one, token),
        Inquiry one => Write(one, token),
        Recollection one => Write(one, token),
        EndShare one => Write(one, token),
        EpochEnd one => Write(one),
    };

    public PeerMessage? ReadMessage(string manifest, ReadOnlyMemory<byte> frame) => manifest switch
    {
        Manifests.Proposal => ReadProposal(frame),
        Manifests.Vote => Read(Parse(Wire.Vote.Parser, frame.Span)),
        Manifests.Complaint => Read(Parse(Wire.Complaint.Parser, frame.Span)),
        Manifests.NextView => Read(Parse(Wire.NextView.Parser, frame.Span)),
        Manifests.Status => Read(Parse(Wire.Status.Parser, frame.Span)),
        Manifests.ForwardedProposal => Read(Parse(Wire.ForwardedProposal.Parser, frame.Span)),
        Manifests.Inquiry => Read(Parse(Wire.Inquiry.Parser, frame.Span)),
        Manifests.Recollection => Read(Parse(Wire.Recollection.Parser, frame.Span)),
        Manifests.EndShare => Read(Parse(Wire.EndShare.Parser, frame.Span)),
        Manifests.EpochEnd => Read(Parse(Wire.EpochEnd.Parser, frame.Span)),
        _ => ReadNodeMessage(manifest, frame),
    };

    private static Wire.Proposal Write(Proposal proposal) => new()
    {
        Block = Wrap(proposal.Block.Encoded),
        EntryCertificate = Write(proposal.EntryCertificate),
        Signature = Write(proposal.Signature),
    };

    private ProtocolMessage? ReadProposal(ReadOnlyMemory<byte> frame)
    {
        if (!TrySliceFirst(frame, MaxBufferPerBlock, out var block, out var rest))
            return null;
        var others = Parse(Wire.Proposal.Parser, rest);
        return others.Block.IsEmpty && Proposal(block, others) is { } proposal ? new(default, proposal) : null;
    }

    /// <summary>The proposal retains <paramref name="block"/>.</summary>
    private Proposal? Proposal(ReadOnlyMemory<byte> block, Wire.Proposal wire)
    {
        var (entry, signature) = (Read(wire.EntryCertificate), Signature(wire.Signature));
        return Failure is null && Block(block) is { } proposed ? new Proposal(proposed, entry, signature) : null;
    }

    /// <summary>A vote inside another message has an empty token.</summary>
    private static Wire.Vote Write(Vote vote, ByteString token) =>
        new() { Token = token, Statement = Write(vote.Statement), Signer = Write(vote.From), Share = Write(vote.Share.Signature) };

    private ProtocolMessage Read(Wire.Vote wire) => new(Token(wire.Token), Vote(wire));

    private Vote Vote(Wire.Vote wire) => new(Read(wire.Statement), Share(wire.Signer, wire.Share));

    private static Wire.Complaint Write(Complaint complaint, UInt128 token) => new()
    {
        Token = Write(token),
        Statement = Write(complaint.Statement),
        Signer = Write(complaint.From),
        Share = Write(complaint.Share.Signature),
        HighQc = Write(complaint.HighQc),
        EntryCertificate = Write(complaint.EntryCertificate),
        LastVote = complaint.LastVote is { } vote ? Write(vote, ByteString.Empty) : null,
    };

    private ProtocolMessage Read(Wire.Complaint wire) => new(Token(wire.Token), new Complaint(
        Read(wire.Statement),
        Share(wire.Signer, wire.Share),
        Read(wire.HighQc),
        Read(wire.EntryCertificate),
        wire.LastVote is { } vote ? Vote(vote) : null));

    private static Wire.NextView Write(NextView next) =>
        new() { Sender = Write(next.Sender), HighQc = Write(next.HighQc), TimeoutCertificate = Write(next.TimeoutCertificate) };

    private ProtocolMessage Read(Wire.NextView wire) =>
        new(default, new NextView(Replica(wire.Sender), Read(wire.HighQc), Read(wire.TimeoutCertificate)));

    private static Wire.Status Write(ViewStatus status, UInt128 token) => new()
    {
        Token = Write(token),
        Signer = Write(status.From),
        View = (ulong)status.View.Number,
        Last = status.Signed.Last is { } last ? Write(last) : null,
        Signature = Write(status.Signed.Signature),
        EntryCertificate = Write(status.EntryCertificate),
        Complaint = Write(status.Complaint.Share.Signature),
    };

    private ProtocolMessage? Read(Wire.Status wire)
    {
        var (token, complaint, view) = (Token(wire.Token), Share(wire.Signer, wire.Complaint), View(wire.View));
        var signed = new SignedStatus(complaint.Signer, wire.Last is { } last ? Read(last) : null, Signature(wire.Signature));
        return Read(wire.EntryCertificate) is { } entry
            ? new(token, new ViewStatus(view, signed, entry, new SignedComplaint(entry.Statement, complaint)))
            : null;
    }

    private static Wire.VotedBlock Write(VotedBlock voted) => new()
    {
        View = (ulong)voted.View.Number,
        Block = Write(voted.Block.Hash),
        Proposer = Write(voted.Proposer),
        Signature = Write(voted.Signature),
    };

    private VotedBlock Read(Wire.VotedBlock wire) =>
        new(View(wire.View), BlockId(wire.Block), Replica(wire.Proposer), Signature(wire.Signature));

    private static Wire.ForwardedProposal Write(ForwardedProposal forwarded, UInt128 token) =>
        new() { Token = Write(token), From = Write(forwarded.Sender), Proposal = Write(forwarded.Proposal) };

    private ProtocolMessage? Read(Wire.ForwardedProposal wire)
    {
        var (token, from) = (Token(wire.Token), Replica(wire.From));
        return wire.Proposal is { } inner && Proposal(inner.Block.Memory, inner) is { } proposal
            ? new(token, new ForwardedProposal(from, proposal))
            : null;
    }

    private static Wire.Inquiry Write(Inquiry inquiry, UInt128 token) => new()
    {
        Token = Write(token),
        From = Write(inquiry.Sender),
        Number = Write(inquiry.Number),
        Floor = (ulong)inquiry.Floor.Number,
        Epoch = (ulong)inquiry.InEpoch.Number,
    };

    private ProtocolMessage Read(Wire.Inquiry wire) => new(
        Token(wire.Token), new Inquiry(Replica(wire.From), Token(wire.Number)) { Floor = View(wire.Floor), InEpoch = Epoch(wire.Epoch) });

    private static Wire.Recollection Write(Recollection recollection, UInt128 token) => new()
    {
        Token = Write(token),
        From = Write(recollection.Sender),
        Number = Write(recollection.Number),
        Signer = Write(recollection.Held.Signer),
        Vote = recollection.Held.Vote is { } vote ? Write(vote, ByteString.Empty) : null,
        Complaint = recollection.Held.Complaint is { } complaint
            ? new() { Statement = Write(complaint.Statement), Share = Write(complaint.Share.Signature) }
            : null,
        Proposal = recollection.Held.Proposal is { } proposal
            ? new() { Statement = Write(proposal.Statement), Signature = Write(proposal.Signature) }
            : null,
        HighQc = Write(recollection.HighQc),
        HighTc = Write(recollection.HighTc),
        KnowsItsVotes = recollection.KnowsItsVotes,
    };

    private ProtocolMessage Read(Wire.Recollection wire)
    {
        var (token, from, number) = (Token(wire.Token), Replica(wire.From), Token(wire.Number));
        var held = new HeldSignatures(
            Replica(wire.Signer),
            wire.Vote is { } vote ? Vote(vote) : null,
            wire.Complaint is { } complaint ? new SignedComplaint(Read(complaint.Statement), Share(wire.Signer, complaint.Share)) : null,
            wire.Proposal is { } proposal ? new SignedProposal(Read(proposal.Statement), Signature(proposal.Signature)) : null);
        var recollection = new Recollection(from, number, held, Read(wire.HighQc), Read(wire.HighTc));
        return new(token, recollection with { KnowsItsVotes = wire.KnowsItsVotes });
    }

    private static Wire.EndShare Write(EndShare share, UInt128 token) => new()
    {
        Token = Write(token),
        Signer = Write(share.From),
        Epoch = (ulong)share.Statement.Epoch.Number,
        Height = (ulong)share.Statement.Height.Number,
        Closing = Write(share.Statement.Closing.Hash),
        Opening = Write(share.Statement.Opening.Hash),
        Change = Write(share.Statement.Change),
        Share = Write(share.Share.Signature),
    };

    private ProtocolMessage Read(Wire.EndShare wire) => new(Token(wire.Token), new EndShare(
        new EndStatement(Epoch(wire.Epoch), Height(wire.Height), BlockId(wire.Closing), BlockId(wire.Opening), Digest(wire.Change)),
        Share(wire.Signer, wire.Share)));

    private static Wire.EpochEnd Write(EpochEnd end) =>
        new() { From = Write(end.Sender), Handover = Wrap(HandoverCodec.Encode(end.Handover)) };

    private ProtocolMessage? Read(Wire.EpochEnd wire)
    {
        var from = Replica(wire.From);
        return HandoverCodec.TryDecode(wire.Handover.Memory) is { } handover ? new(default, new EpochEnd(from, handover)) : null;
    }
}
