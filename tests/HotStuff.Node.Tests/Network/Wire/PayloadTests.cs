using System.Runtime.InteropServices;
using CsCheck;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Network.Tests;

/// <summary>Assembled blocks, payload digests and disseminated batches.</summary>
public sealed class PayloadTests
{
    private static readonly ProtocolLimits Released = Samples.Limits with { BatchDigests = false };
    private static readonly ProtocolLimits Limits = Samples.Limits;
    private static readonly CommandBatch[] Batches = [Signed(1, 500), Signed(3, 20)];

    [Fact]
    public void The_payload_digest_of_version_3_is_that_of_each_header_and_proof_with_the_digest_of_its_body()
    {
        var head = BlockOf(Batches).Head.ToArray();
        byte[] input = [.. Batches.SelectMany(one => (byte[])[.. one.Encoded.Span[..^one.Body.Length], .. one.BodyDigest.ToArray()])];

        Assert.Equal(3, head[0]);
        Assert.Equal(Digest.Of(input).ToArray(), head[^36..^4]);
    }

    [Fact]
    public void Only_a_chain_with_blocks_of_version_3_takes_them_and_it_takes_version_2_as_well()
    {
        var block = BlockOf(Batches);

        Assert.Equal(block.Id, Block.TryDecode(Samples.Chain, Limits, block.Encoded)!.Id);
        Assert.Null(Block.TryDecode(Samples.Chain, Released, block.Encoded));
        Assert.NotNull(Block.TryDecode(Samples.Chain, Limits, Block.Opening(Samples.Chain, block).Encoded));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void No_byte_of_a_block_can_change_under_its_id(bool batchDigests)
    {
        var block = BlockOf(Batches, batchDigests);
        for (var at = 0; at < block.Size; at++)
        {
            var bytes = block.Encoded.ToArray();
            bytes[at] ^= 1;
            Assert.NotEqual(block.Id, Block.TryDecode(Samples.Chain, Limits, bytes)?.Id);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_assembled_block_has_the_same_encoding_and_copies_no_batch(bool batchDigests)
    {
        var block = BlockOf(Batches, batchDigests);

        var assembled = Block.TryAssemble(Samples.Chain, Limits, block.Head, Batches)!;

        Assert.Equal((block.Id, block.Encoded.Length), (assembled.Id, assembled.Size));
        Assert.Equal(block.Encoded.ToArray(), assembled.Encoded.ToArray());
        Assert.Same(Batches[0], assembled.Batches[0]);
    }

    [Fact]
    public void An_assembled_block_is_refused_for_the_same_reasons_as_a_whole_one()
    {
        var block = BlockOf(Batches);
        var shorter = block.Head.ToArray();
        shorter[^1] ^= 1;

        Assert.Null(Block.TryAssemble(Samples.Chain, Limits, block.Head, [Batches[1], Batches[0]]));
        Assert.Null(Block.TryAssemble(Samples.Chain, Limits, shorter, Batches));
        Assert.Null(Block.TryAssemble(Samples.Chain, Limits, block.Encoded, Batches));
        Assert.Null(Block.TryAssemble(Samples.Chain, Limits with { MaxBlockCommands = 3 }, block.Head, Batches));
        Assert.Null(Block.TryAssemble(Samples.Chain, Limits with { MaxBlockBytes = 1024 }, block.Head, Batches));
        Assert.Null(Block.TryAssemble(Samples.Chain, Limits with { MaxCommandBytes = 499 }, block.Head, Batches));
        var unsigned = Samples.UnsignedBlock.Batches[0];
        Assert.Null(Block.TryAssemble(Samples.Chain, Limits, BlockOf([unsigned]).Head, [unsigned]));
    }

    [Fact]
    public void Batches_from_the_proposer_keep_none_of_its_messages_in_memory()
    {
        var block = BlockOf(Batches);
        var slices = Block.TryDecode(Samples.Chain, Limits, block.Encoded)!.Batches;
        var proposal = new CompactProposal(block.Head, [new LaneUse(0, 1, 0)], [BatchPlace.Whole, new BatchPlace(0, 0)], [slices[0]]);
        var unfinished = UnfinishedProposal.TryCreate(Samples.Committee, Limits, new ReplicaId(0), proposal, TimeSpan.Zero)!;

        unfinished.Take(new Parts(block.Id, [1], [slices[1]]));

        var batches = unfinished.Finish().TryDecode(Samples.Chain, Limits)!.Batches;
        Assert.All(batches, batch => Assert.Equal(batch.Encoded.Length, ArrayOf(batch).Length));
    }

    [Fact]
    public void A_forwarded_batch_keeps_no_other_one_in_memory()
    {
        var frame = Assert.Single(WireEncoder.Encode(new Forward(0x77, new ReplicaId(1), [.. Batches]), Limits));

        var forward = Assert.IsType<Forward>(new WireDecoder(Samples.Committee, Limits).Decode(frame.Received(), out _));

        Assert.Equal(Batches.Select(batch => batch.Encoded.Length), forward.Batches.Select(batch => ArrayOf(batch).Length));
    }

    [Theory]
    [InlineData(50, true)]
    [InlineData(200, false)]
    public void A_disseminated_batch_retains_its_receive_buffer_only_if_little_is_wasted(int padding, bool keeps)
    {
        var bytes = WireEncoder.Encode(new ReplicaId(1), new LaneBatch(7, Batches[0]))(0x77).Bytes;
        byte[] buffer = [.. bytes, .. new byte[padding]];

        var frame = Assert.IsType<DisseminationFrame>(Decode(buffer.AsMemory(0, bytes.Length)));

        var batch = Assert.IsType<LaneBatch>(frame.Message);
        Assert.Equal((new ReplicaId(1), 0x77, 7), (frame.From, (int)frame.LinkToken!, batch.Number));
        Assert.Equal(Batches[0].Encoded.ToArray(), batch.Batch.Encoded.ToArray());
        Assert.Equal(keeps, ArrayOf(batch.Batch) == buffer);
    }

    [Fact]
    public void A_damaged_frame_of_dissemination_is_read_without_an_exception()
    {
        var bytes = WireEncoder.Encode(new ReplicaId(1), new LaneBatch(7, Batches[1]))(0x77).Bytes;
        Assert.Null(Decode((byte[])[.. bytes, .. bytes]));
        Gen.Select(Gen.Int[0, bytes.Length - 1], Gen.Byte, Gen.Int[0, bytes.Length]).Sample((at, value, length) =>
        {
            var damaged = bytes.ToArray();
            damaged[at] = value;
            Decode(damaged);
            Decode(damaged.AsMemory(0, length));
        });
    }

    private static PeerMessage? Decode(ReadOnlyMemory<byte> frame) =>
        new WireDecoder(Samples.Committee, Limits).Decode(new InboundFrame(Manifests.Spread, frame), out _);

    private static byte[] ArrayOf(CommandBatch batch) => MemoryMarshal.TryGetArray(batch.Encoded, out var part) ? part.Array! : [];

    private static Block BlockOf(CommandBatch[] batches, bool batchDigests = true) => Block.Create(
        Samples.Chain, Epoch.Genesis, new View(8), new Height(5), DateTimeOffset.UnixEpoch, default, Samples.Qc, batches, [], batchDigests);

    private static CommandBatch Signed(long firstSequence, int commandBytes)
    {
        using var client = ClientSigner.Create(Samples.Chain, Height.Genesis);
        return CommandBatch.Create(Samples.Chain, client, firstSequence, new Height(9), [new byte[commandBytes], new byte[commandBytes]]);
    }
}
