using System.Runtime.InteropServices;
using CsCheck;
using Google.Protobuf;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Consensus.Tests;

namespace HotStuff.Network.Tests;

public sealed class WireTests
{
    private static readonly Gen<Signature> Signatures = Gen.Byte.Array[0, 200].Select(bytes => new Signature(bytes));
    private static readonly Gen<ReplicaId> Replicas = Gen.Int[0, 3].Select(index => new ReplicaId(index));
    private static readonly Gen<View> Views = Gen.Long[0, long.MaxValue].Select(number => new View(number));
    private static readonly Gen<BlockId> BlockIds = Gen.Byte.Array[32].Select(bytes => new BlockId(new Digest(bytes)));
    private static readonly Gen<SignatureShare> Shares = Gen.Select(Replicas, Signatures, (signer, signature) => new SignatureShare(signer, signature));

    private static readonly Gen<VoteStatement> VoteStatements = Gen.Select(
        Views, BlockIds, Gen.Int[0, 3], (view, block, phase) => new VoteStatement(Epoch.Genesis, view, block, (Phase)phase));

    private static readonly Gen<QuorumCertificate> Qcs = Gen.Select(VoteStatements, Signatures, (said, signature) => new QuorumCertificate(said, signature));

    private static readonly Gen<TimeoutCertificate?> Tcs = Gen.Select(
        Gen.Bool, Views, Signatures, (some, view, signature) => some ? new TimeoutCertificate(new(Epoch.Genesis, view), signature) : null);

    private static readonly Gen<Vote> Votes = Gen.Select(VoteStatements, Shares, (said, share) => new Vote(said, share));

    private static readonly Gen<CommandBatch> Batches = Gen.Select(
        Gen.ULong,
        Gen.Long[1, 1_000_000],
        Gen.Byte.Array[0, 20].Array[1, 5],
        (client, first, commands) => Formats.Default.CreateBatch(new ClientId(client), first, [.. commands.Select(c => new ReadOnlyMemory<byte>(c))]));

    private static readonly Gen<Block> Blocks = Gen.Select(
        Views, Replicas, Qcs, Batches.Array[0, 4],
        (view, proposer, justify, batches) => Formats.Default.CreateBlock(Samples.Chain, Epoch.Genesis, view, new Height(3), proposer, justify, batches));

    private static readonly Gen<ConsensusMessage> Messages = Gen.OneOf(
        Gen.Select(Blocks, Tcs, Signatures, (block, tc, signature) => (ConsensusMessage)new Proposal(block, tc, signature)),
        Votes.Select(vote => (ConsensusMessage)vote),
        Gen.Select(Views, Shares, Qcs, Tcs, Votes.Null(), (view, share, qc, tc, vote) =>
            (ConsensusMessage)new Complaint(new ComplaintStatement(Epoch.Genesis, view), share, qc, tc, vote)),
        Gen.Select(Replicas, Qcs, Tcs, (sender, qc, tc) => (ConsensusMessage)new NextView(sender, qc, tc)));

    [Fact]
    public void Messages_round_trip() => Messages.Sample(message =>
    {
        var decoded = Decoded(WireEncoder.Encode(message, 0x77));
        if (message is not Proposal expected)
            return message.Equals(decoded);
        return decoded is Proposal actual && expected.Block.Id == actual.Block.Id && expected.Block.Encoded.Span.SequenceEqual(actual.Block.Encoded.Span)
            && Equals(expected.EntryCertificate, actual.EntryCertificate) && expected.Signature == actual.Signature;
    });

    [Fact]
    public void Every_kind_of_frame_is_the_same_when_encoded_again() => Assert.All(Samples.Frames, frame =>
    {
        var message = Samples.Decode(frame);
        Assert.NotNull(message);
        Assert.Equal(frame.Bytes, Samples.Encode(message).Bytes);
    });

    [Fact]
    public void Links_and_requests_are_decoded_with_all_their_fields()
    {
        Assert.Equal(Samples.Hello, Samples.Decode(WireEncoder.Encode(Samples.Hello)));
        Assert.Equal(Samples.LinkProof, Samples.Decode(WireEncoder.Encode(Samples.LinkProof)));
        Assert.Equal(Samples.RangeRequest, Samples.Decode(WireEncoder.Encode(Samples.RangeRequest)));
        Assert.Equal(Samples.CheckpointShare, Assert.IsType<InboundCheckpointShare>(Samples.Decode(WireEncoder.Encode(Samples.CheckpointShare, 0xcc))).Message.Value);
        Assert.Equal(Samples.CheckpointNotice, Samples.Decode(WireEncoder.Encode(Samples.CheckpointNotice)));
        Assert.Equal(Samples.SnapshotRequest, Samples.Decode(WireEncoder.Encode(Samples.SnapshotRequest)));
        Assert.Equal(Samples.SnapshotResponse, Samples.Decode(WireEncoder.Encode(Samples.SnapshotResponse)));
        var range = Assert.IsType<RangeResponse>(Samples.Decode(WireEncoder.Encode(Samples.RangeResponse)));
        Assert.Equal((Samples.Block.Id, Samples.Qc), (Assert.Single(range.Blocks).Value.Id, range.Certificate!.Value.Value));
        Assert.Equal(Samples.Inquiry, Decoded(WireEncoder.Encode(Samples.Inquiry, 0xaa)));
        Assert.Equal(Samples.Recollection, Decoded(WireEncoder.Encode(Samples.Recollection, 0xbb)));
        Assert.Equal(Samples.BlockRequest, Samples.Decode(WireEncoder.Encode(Samples.BlockRequest)));
        var response = Assert.IsType<BlockResponse>(Samples.Decode(WireEncoder.Encode(Samples.BlockResponse)));
        Assert.Equal((Samples.BlockResponse.Token, 77L, true), (response.Token, response.Request, response.More));
        Assert.Equal(Samples.Block.Id, Assert.Single(response.Blocks).Value.Id);
        var forward = Assert.IsType<Forward>(Samples.Decode(WireEncoder.Encode(Samples.Forward, Samples.Limits).Single()));
        Assert.Equal([Samples.Batch.Key, Samples.Batch.Key], forward.Batches.Select(batch => batch.Key));
    }

    [Fact]
    public void Random_bytes_are_refused_or_read_and_never_throw() =>
        Gen.Select(Gen.OneOf([.. Manifests.All.Append("X9").Select(Gen.Const)]), Gen.Byte.Array[0, 300])
            .Sample(
                (manifest, bytes) => Record.Exception(() => Samples.RefusalOf(manifest, bytes)) is null,
                iter: TestDepth.Of(20_000));

    [Fact]
    public void Mutated_frames_are_refused_or_read_and_never_throw() =>
        Gen.Select(Gen.OneOf([.. Samples.Frames.Select(Gen.Const)]), Gen.Int[0, 10_000].Array[1, 4], Gen.Byte.Array[4]).Sample(
            (frame, positions, values) =>
            {
                var bytes = frame.Bytes.ToArray();
                for (var i = 0; i < positions.Length; i++)
                    bytes[positions[i] % bytes.Length] = values[i];
                return Record.Exception(() => Samples.RefusalOf(frame.Manifest, bytes)) is null;
            },
            iter: TestDepth.Of(20_000));

    [Fact]
    public void Truncated_frames_never_throw_and_never_pass_for_the_whole() => Assert.All(Samples.Frames, frame =>
    {
        // A challenge ends with a flag of two bytes, which only 0.7.0 reads.
        for (var length = 0; length < frame.Bytes.Length - (frame.Manifest == Manifests.Hello ? 2 : 0); length++)
        {
            if (Samples.Decoder.Decode(new InboundFrame(frame.Manifest, frame.Bytes.AsMemory(0, length)), out _) is { } message)
                Assert.NotEqual(frame.Bytes, Samples.Encode(message).Bytes);
        }
    });

    [Theory]
    [InlineData(1, true)]
    [InlineData(10, false)]
    public void A_block_retains_its_receive_buffer_only_if_little_is_wasted(int times, bool keeps)
    {
        var frame = Samples.Frames[0];
        var buffer = new byte[frame.Bytes.Length * times];
        frame.Bytes.CopyTo(buffer, 0);

        var message = Samples.Decoder.Decode(new InboundFrame(frame.Manifest, buffer.AsMemory(0, frame.Bytes.Length)), out _);

        var block = Assert.IsType<Proposal>(Assert.IsType<ProtocolMessage>(message).Message).Block;
        Assert.Equal(Samples.Block.Id, block.Id);
        Assert.True(MemoryMarshal.TryGetArray(block.Batches[0].Encoded, out var kept));
        Assert.Equal(keeps, kept.Array == buffer);
    }

    [Fact]
    public void A_block_that_is_not_where_it_belongs_in_a_proposal_is_refused()
    {
        var frame = Samples.Frames[0];
        // The block appears twice, and the parser sees only the last occurrence.
        byte[] twice = [.. frame.Bytes, .. frame.Bytes];

        Assert.Equal(Refusal.Malformed, Samples.RefusalOf(frame.Manifest, twice));
    }

    [Fact]
    public void A_frame_of_an_unknown_kind_is_refused() => Assert.Equal(Refusal.Malformed, Samples.RefusalOf("P2", Samples.Frames[0].Bytes));

    [Theory]
    [InlineData(4)]
    [InlineData(256)]
    [InlineData(-1)]
    public void A_replica_that_is_no_member_of_the_committee_is_refused(int index)
    {
        var stranger = new ReplicaId(index);
        Assert.Equal(Refusal.UnknownReplica, RefusalOf(WireEncoder.Encode(Samples.Vote with { Share = new(stranger, Samples.Bytes(1)) }, 0x77)));
        Assert.Equal(Refusal.UnknownReplica, RefusalOf(WireEncoder.Encode(new Hello(stranger, new ReplicaId(0), 0x11, 0x22, Hello.CurrentVersion, Signature.None))));
        Assert.Equal(Refusal.UnknownReplica, RefusalOf(WireEncoder.Encode(Samples.LinkProof with { To = stranger })));
        Assert.Equal(Refusal.UnknownReplica, RefusalOf(WireEncoder.Encode(new BlockRequest(0x44, stranger, 77, Samples.Block.Id, new Height(2), 1000))));
        var block = Formats.Default.CreateBlock(Samples.Chain, Epoch.Genesis, new View(8), new Height(5), stranger, Samples.Qc, []);
        Assert.Equal(Refusal.UnknownReplica, RefusalOf(WireEncoder.Encode(new Proposal(block, null, Samples.Bytes(1)))));
    }

    [Fact]
    public void A_signature_longer_than_any_scheme_makes_is_refused()
    {
        var longest = new Signature(new byte[Signature.MaxSize]);
        var longer = new Signature(new byte[Signature.MaxSize + 1]);
        Assert.NotNull(Samples.Decode(WireEncoder.Encode(Samples.Vote with { Share = new(new ReplicaId(0), longest) }, 0x77)));
        Assert.Equal(Refusal.Malformed, RefusalOf(WireEncoder.Encode(Samples.Vote with { Share = new(new ReplicaId(0), longer) }, 0x77)));
    }

    [Fact]
    public void Numbers_out_of_range_are_refused()
    {
        var statement = new Wire.VoteStatement { View = ulong.MaxValue, Block = ByteString.CopyFrom(new byte[32]) };
        Assert.Equal(Refusal.Malformed, RefusalOf(Manifests.Vote, new Wire.Vote { Statement = statement }));
        statement = new Wire.VoteStatement { View = 1, Block = ByteString.CopyFrom(new byte[31]) };
        Assert.Equal(Refusal.Malformed, RefusalOf(Manifests.Vote, new Wire.Vote { Statement = statement }));
        statement = new Wire.VoteStatement { View = 1, Phase = 4, Block = ByteString.CopyFrom(new byte[32]) };
        Assert.Equal(Refusal.Malformed, RefusalOf(Manifests.Vote, new Wire.Vote { Statement = statement }));
        Assert.Equal(Refusal.Malformed, RefusalOf(Manifests.Vote, new Wire.Vote()));
        Assert.Equal(Refusal.Malformed, RefusalOf(Manifests.NextView, new Wire.NextView()));
        Assert.Equal(Refusal.Malformed, RefusalOf(WireEncoder.Encode(Samples.BlockRequest with { MaxBytes = 0 })));
        Assert.Equal(Refusal.Malformed, RefusalOf(WireEncoder.Encode(Samples.BlockResponse with { Blocks = [], More = true })));
    }

    [Fact]
    public void A_block_of_negative_height_is_refused()
    {
        var block = Formats.Default.CreateBlock(Samples.Chain, Epoch.Genesis, new View(8), new Height(-1), new ReplicaId(0), Samples.Qc, []);
        Assert.Equal(Refusal.Malformed, RefusalOf(WireEncoder.Encode(new Proposal(block, null, Samples.Bytes(1)))));
    }

    [Fact]
    public void Commands_to_pass_on_are_cut_into_frames_that_a_peer_accepts()
    {
        var commands = Enumerable.Repeat(new ReadOnlyMemory<byte>(new byte[50]), 10).ToList();
        var batches = Enumerable.Range(0, 30).Select(i => Formats.Default.CreateBatch(new ClientId(1), 1 + (10 * i), commands));
        var forward = Samples.Forward with { Batches = [.. batches] };
        var decoded = WireEncoder.Encode(forward, Samples.Limits).Select(frame => Assert.IsType<Forward>(Samples.Decode(frame))).ToList();
        Assert.True(decoded.Count > 1);
        Assert.Equal(forward.Batches.Select(batch => batch.Key), decoded.SelectMany(part => part.Batches).Select(batch => batch.Key));
    }

    [Fact]
    public void More_commands_than_a_block_holds_are_refused()
    {
        var batches = Formats.Default.CreateBatch(new ClientId(1), 1, [.. Enumerable.Repeat(ReadOnlyMemory<byte>.Empty, Samples.Limits.MaxBlockCommands + 1)]);
        Assert.Equal(Refusal.BadPayload, RefusalOf(WireEncoder.Encode(Samples.Forward with { Batches = [batches] }, Samples.Limits).Single()));
    }

    [Fact]
    public void A_block_is_within_the_limits_of_its_own_epoch_and_commands_may_come_from_another_one()
    {
        var large = Samples.Limits with { MaxCommandBytes = 600 };
        var decoder = new WireDecoder(
            Samples.Chain, Samples.Committee.Contains, epoch => epoch == Epoch.Genesis ? Samples.Limits : large, large);
        var batch = Formats.Default.CreateBatch(new ClientId(1), 1, [new byte[600]]);
        var blocks = new[] { 0, 1 }.Select(epoch =>
            Formats.Default.CreateBlock(Samples.Chain, new Epoch(epoch), new View(8), new Height(3), new ReplicaId(0), Samples.Qc, [batch]));

        var proposals = blocks.Select(block => WireEncoder.Encode(new Proposal(block, null, Samples.Bytes(1))));
        Assert.Equal([false, true], proposals.Select(frame => IsRead(decoder, frame)));
        Assert.True(IsRead(decoder, WireEncoder.Encode(Samples.Forward with { Batches = [batch] }, Samples.Limits).Single()));
    }

    private static bool IsRead(WireDecoder decoder, OutboundFrame frame) =>
        decoder.Decode(new InboundFrame(frame.Manifest, frame.Bytes), out _) is not null;

    private static ConsensusMessage Decoded(OutboundFrame frame) => Assert.IsType<ProtocolMessage>(Samples.Decode(frame)).Message;

    private static Refusal? RefusalOf(OutboundFrame frame) => Samples.RefusalOf(frame.Manifest, frame.Bytes);

    private static Refusal? RefusalOf(string manifest, IMessage message) => Samples.RefusalOf(manifest, message.ToByteArray());
}
