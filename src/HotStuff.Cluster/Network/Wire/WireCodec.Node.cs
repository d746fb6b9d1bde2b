using System.Collections.Immutable;
using Google.Protobuf;
using HotStuff.Consensus;

namespace HotStuff.Network;

/// <content>Messages that the node's actors handle: handshake, forwarded commands and catch-up.</content>
internal partial struct WireCodec
{
    // Limits the ratio of a retained buffer to its batch, because lanes, mempool and stores count only the batch's own bytes.
    private const double MaxBufferPerBatch = 1.125;

    public PeerMessage? ReadNodeMessage(string manifest, ReadOnlyMemory<byte> frame) => manifest switch
    {
        Manifests.Hello => Read(Parse(Wire.Hello.Parser, frame.Span)),
        Manifests.LinkProof => Read(Parse(Wire.LinkProof.Parser, frame.Span)),
        Manifests.Forward => Read(Parse(Wire.Forward.Parser, frame.Span)),
        Manifests.BlockRequest => Read(Parse(Wire.BlockRequest.Parser, frame.Span)),
        Manifests.BlockResponse => Read(Parse(Wire.BlockResponse.Parser, frame.Span)),
        Manifests.RangeRequest => Read(Parse(Wire.RangeRequest.Parser, frame.Span)),
        Manifests.RangeResponse => Read(Parse(Wire.RangeResponse.Parser, frame.Span)),
        Manifests.CheckpointShare => Read(Parse(Wire.CheckpointShare.Parser, frame.Span)),
        Manifests.CheckpointNotice => Read(Parse(Wire.CheckpointNotice.Parser, frame.Span)),
        Manifests.SnapshotRequest => Read(Parse(Wire.SnapshotRequest.Parser, frame.Span)),
        Manifests.SnapshotResponse => Read(Parse(Wire.SnapshotResponse.Parser, frame.Span)),
        Manifests.Spread => ReadSpread(frame),
        Manifests.Checksums => Read(Parse(Wire.Checksums.Parser, frame.Span)),
        _ => null,
    };

    public static Wire.Hello Write(Hello hello) => new()
    {
        From = Write(hello.From),
        To = Write(hello.To),
        Instance = Write(hello.Instance),
        Nonce = Write(hello.Nonce),
        Version = (uint)hello.Version,
        Signature = Write(hello.Signature),
        AsksHistory = true,
    };

    private Hello Read(Wire.Hello wire) => new(
        Replica(wire.From), Replica(wire.To), Token(wire.Instance), Token(wire.Nonce), Positive(wire.Version), Signature(wire.Signature));

    public static Wire.LinkProof Write(LinkProof proof) => new()
    {
        From = Write(proof.From),
        To = Write(proof.To),
        Nonce = Write(proof.Nonce),
        Token = Write(proof.Token),
        Instance = Write(proof.Instance),
        Signature = Write(proof.Signature),
        Features = (uint)proof.Features,
        History = Write(proof.History),
    };

    private LinkProof Read(Wire.LinkProof wire) => new(
        Replica(wire.From), Replica(wire.To), Token(wire.Nonce), Token(wire.Token), Token(wire.Instance), Signature(wire.Signature))
    {
        Features = (LinkFeatures)wire.Features,
        History = Digest(wire.History),
    };

    /// <summary>Encodes all fields but the token. The batches are copied once, straight into the result.</summary>
    public static byte[] Write(ReplicaId from, DisseminationMessage message)
    {
        var others = new Wire.Spread
        {
            From = Write(from),
            EntryCertificate = Write((message as CompactProposal)?.EntryCertificate),
            Signature = message is CompactProposal proposal ? Write(proposal.Signature) : ByteString.Empty,
        };
        var (size, othersSize) = (message.Size, others.CalculateSize());
        var bytes = GC.AllocateUninitializedArray<byte>(1 + Varint.SizeOf(size) + size + othersSize);
        bytes[0] = FirstTag;
        message.WriteTo(bytes.AsSpan(1 + Varint.Write(bytes.AsSpan(1), size), size));
        others.WriteTo(bytes.AsSpan(^othersSize));
        return bytes;
    }

    public static Wire.Spread SpreadTo(UInt128 token) => new() { Token = Write(token) };

    private DisseminationFrame? ReadSpread(ReadOnlyMemory<byte> frame)
    {
        if (!TrySliceFirst(frame, MaxBufferPerBatch, out var bytes, out var rest))
            return null;
        var wire = Parse(Wire.Spread.Parser, rest);
        var (token, from) = (Token(wire.Token), Replica(wire.From));
        var message = Failure is null && wire.Message.IsEmpty ? DisseminationMessage.TryDecode(bytes, largest) : null;
        if (message is CompactProposal proposal)
            message = proposal with { EntryCertificate = Read(wire.EntryCertificate), Signature = Signature(wire.Signature) };
        return message is null ? null : new DisseminationFrame(token, from, message);
    }

    public Proposal? Read(AssembledProposal assembled) =>
        Block(assembled) is { } block ? new Proposal(block, assembled.Compact.EntryCertificate, assembled.Compact.Signature) : null;

    public static Wire.Forward Write(Forward forward, ReadOnlyMemory<byte> batches) =>
        new() { Token = Write(forward.Token), From = Write(forward.From), Batches = Wrap(batches) };

    private Forward? Read(Wire.Forward wire)
    {
        var (token, from, bytes) = (Token(wire.Token), Replica(wire.From), wire.Batches.Memory);
        // Copy each batch: a block may retain one for a long time, which would keep the whole message in memory.
        return Failure is null && !bytes.IsEmpty && bytes.Length <= largest.MaxBlockBytes
            && CommandBatch.TryReadAll(bytes, largest) is { } batches
            ? new Forward(token, from, [.. batches.Select(batch => batches.Count == 1 ? batch : batch.Copy())])
            : Fail<Forward>(Refusal.BadPayload);
    }

    public static Wire.BlockRequest Write(BlockRequest request) => new()
    {
        Token = Write(request.Token),
        From = Write(request.From),
        Request = (ulong)request.Request,
        Head = Write(request.Head.Hash),
        Above = (ulong)request.Above.Number,
        MaxBytes = (uint)request.MaxBytes,
    };

    private BlockRequest Read(Wire.BlockRequest wire) =>
        new(Token(wire.Token), Replica(wire.From), Number(wire.Request), BlockId(wire.Head), Height(wire.Above), Positive(wire.MaxBytes));

    public static Wire.BlockResponse Write(BlockResponse response) => new()
    {
        Token = Write(response.Token),
        From = Write(response.From),
        Request = (ulong)response.Request,
        Blocks = { response.Blocks.Select(block => Wrap(block.Value.Encoded)) },
        More = response.More,
        Checkpoint = response.Checkpoint is { } checkpoint ? Write(checkpoint.Value) : null,
    };

    private BlockResponse? Read(Wire.BlockResponse wire)
    {
        var (token, from, request) = (Token(wire.Token), Replica(wire.From), Number(wire.Request));
        Unverified<CheckpointCertificate>? checkpoint = wire.Checkpoint is null ? null : Read(wire.Checkpoint);
        return wire is { More: true, Blocks.Count: 0 } ? null : new(token, from, request, Blocks(wire.Blocks), wire.More, checkpoint);
    }

    public static Wire.RangeRequest Write(RangeRequest request) => new()
    {
        Token = Write(request.Token),
        From = Write(request.From),
        Request = (ulong)request.Request,
        First = (ulong)request.First.Number,
        Count = (uint)request.Count,
        MaxBytes = (uint)request.MaxBytes,
    };

    private RangeRequest Read(Wire.RangeRequest wire) =>
        new(Token(wire.Token), Replica(wire.From), Number(wire.Request), Height(wire.First), Positive(wire.Count), Positive(wire.MaxBytes));

    public static Wire.RangeResponse Write(RangeResponse response) => new()
    {
        Token = Write(response.Token),
        From = Write(response.From),
        Request = (ulong)response.Request,
        Blocks = { response.Blocks.Select(block => Wrap(block.Value.Encoded)) },
        Certificate = response.Certificate is { } certificate ? Write(certificate.Value) : null,
    };

    private RangeResponse? Read(Wire.RangeResponse wire)
    {
        var (token, from, request) = (Token(wire.Token), Replica(wire.From), Number(wire.Request));
        Unverified<QuorumCertificate>? certificate = wire.Certificate is null ? null : new(Read(wire.Certificate));
        return certificate is null != (wire.Blocks.Count == 0) ? null : new(token, from, request, Blocks(wire.Blocks), certificate);
    }

    public static Wire.CheckpointShare Write(CheckpointShare share, UInt128 token) => new()
    {
        Token = Write(token),
        From = Write(share.Share.Signer),
        Statement = Write(share.Statement),
        Share = Write(share.Share.Signature),
    };

    private InboundCheckpointShare Read(Wire.CheckpointShare wire) =>
        new(Token(wire.Token), new(new CheckpointShare(Read(wire.Statement), Share(wire.From, wire.Share))));

    public static Wire.CheckpointNotice Write(CheckpointNotice notice) =>
        new() { Token = Write(notice.Token), From = Write(notice.From), Certificate = Write(notice.Certificate.Value) };

    private CheckpointNotice Read(Wire.CheckpointNotice wire) => new(Token(wire.Token), Replica(wire.From), Read(wire.Certificate));

    public static Wire.SnapshotRequest Write(SnapshotRequest request) => new()
    {
        Token = Write(request.Token),
        From = Write(request.From),
        Request = (ulong)request.Request,
        Snapshot = Write(request.Snapshot),
        Manifest = request.OfManifest,
        Piece = (uint)request.Piece,
        Pages = Wrap(request.Pages),
    };

    // Requests wait in a queue that limits only their number, so their size needs a bound: 64 keys of 1 KiB.
    private SnapshotRequest? Read(Wire.SnapshotRequest wire) => wire.Pages.Length > 72 * 1024
        ? null
        : new(Token(wire.Token), Replica(wire.From), Number(wire.Request), Digest(wire.Snapshot), wire.Manifest, NonNegative(wire.Piece))
        {
            Pages = wire.Pages.IsEmpty ? default : wire.Pages.ToByteArray(),
        };

    public static Wire.SnapshotResponse Write(SnapshotResponse response) => new()
    {
        Token = Write(response.Token),
        From = Write(response.From),
        Request = (ulong)response.Request,
        Piece = Wrap(response.Piece),
        Total = (uint)response.Total,
    };

    private SnapshotResponse? Read(Wire.SnapshotResponse wire) => wire.Piece.Length > largest.SnapshotChunkBytes
        ? null
        : new(Token(wire.Token), Replica(wire.From), Number(wire.Request), wire.Piece.Memory, NonNegative(wire.Total));

    public static Wire.Checksums Write(ChecksumFrame frame)
    {
        var values = new byte[frame.Message.Checksums.Count * sizeof(ulong)];
        var writer = new CanonicalWriter(values);
        foreach (var checksum in frame.Message.Checksums)
        {
            writer.Int32((int)checksum.Block);
            writer.Int32((int)checksum.Outcome);
        }

        return new()
        {
            Token = Write(frame.Token),
            From = Write(frame.From),
            WantedFrom = (ulong)frame.Message.WantedFrom,
            WantedCount = (uint)frame.Message.WantedCount,
            First = (ulong)frame.Message.First,
            Values = Wrap(values),
        };
    }

    private ChecksumFrame? Read(Wire.Checksums wire)
    {
        var (count, rest) = Math.DivRem(wire.Values.Length, sizeof(ulong));
        if (rest != 0 || count > ChecksumExchange.MaxChecksums || wire.WantedCount > ChecksumExchange.MaxChecksums)
            return null;
        var reader = new CanonicalReader(wire.Values.Span);
        var checksums = new BlockChecksum[count];
        for (var i = 0; i < count; i++)
            checksums[i] = new BlockChecksum((uint)reader.Int32(), (uint)reader.Int32());
        var message = new ChecksumExchange(Number(wire.WantedFrom), (int)wire.WantedCount, Number(wire.First), checksums);
        return new(Token(wire.Token), Replica(wire.From), message);
    }

    private static Wire.CheckpointCertificate Write(CheckpointCertificate certificate) =>
        new() { Statement = Write(certificate.Statement), Signature = Write(certificate.Signature) };

    private Unverified<CheckpointCertificate> Read(Wire.CheckpointCertificate? wire) =>
        new(new CheckpointCertificate(Read(wire?.Statement), Signature(wire?.Signature)));

    private static Wire.CheckpointStatement Write(CheckpointStatement statement) => new()
    {
        Epoch = (ulong)statement.Epoch.Number,
        Height = (ulong)statement.Height.Number,
        Block = Write(statement.Block.Hash),
        Snapshot = Write(statement.Snapshot),
    };

    private CheckpointStatement Read(Wire.CheckpointStatement? wire) => wire is null
        ? Fail<CheckpointStatement>()
        : new(Epoch(wire.Epoch), Height(wire.Height), BlockId(wire.Block), Digest(wire.Snapshot));

    /// <summary>Stops at the first failure, because each block costs a hash.</summary>
    private ImmutableArray<Unverified<Block>> Blocks(IReadOnlyList<ByteString> wire)
    {
        var blocks = ImmutableArray.CreateBuilder<Unverified<Block>>();
        foreach (var encoded in wire)
        {
            if (Failure is not null || Block(encoded.Memory) is not { } block)
                break;
            blocks.Add(new Unverified<Block>(block));
        }

        return blocks.ToImmutable();
    }
}
