namespace HotStuff.Consensus.Tests.OneRound;

/// <summary>Statuses as the justify of a block.</summary>
public sealed class StatusCertificateTests
{
    private static readonly RoundRobin Leaders = new(Committee.Of("fast", 4));
    private static readonly Block Voted = Formats.Default.CreateBlock(
        default, Epoch.Genesis, new View(5), new Height(1), Leaders.LeaderOf(new View(5)), Block.GenesisCertificate(default), []);

    [Fact]
    public void Statuses_are_read_as_they_were_written_also_when_one_names_the_block_in_another_view()
    {
        var written = new StatusCertificate(new View(6), [Status(0, 4), Status(1, 5), Status(2, null), Status(3, 5)]);

        var read = StatusCertificate.TryRead(written.Justify(Voted));

        Assert.Equal(written.View, read?.View);
        Assert.Equal(written.Statuses.AsEnumerable(), read!.Statuses.AsEnumerable());
    }

    [Fact]
    public void A_truncated_or_extended_certificate_or_one_with_a_duplicate_signer_is_rejected()
    {
        var encoded = new StatusCertificate(new View(6), [Status(0, 5), Status(1, 5), Status(2, null)]).Justify(Voted).Signature.Bytes;
        for (var length = 0; length < encoded.Length; length++)
            Assert.Null(Read(encoded[..length]));
        Assert.Null(Read((byte[])[.. encoded.Span, 0]));
        Assert.Null(Read(new StatusCertificate(new View(6), [Status(0, 5), Status(0, 5), Status(2, null)]).Justify(Voted).Signature.Bytes));
        Assert.NotNull(Read(encoded));
    }

    private static StatusCertificate? Read(ReadOnlyMemory<byte> encoded) =>
        StatusCertificate.TryRead(new QuorumCertificate(
            new VoteStatement(Epoch.Genesis, Voted.View, Voted.Id, Phase.Status),
            new Signature(encoded)));

    private static SignedStatus Status(int signer, long? view) => new(
        new ReplicaId(signer),
        view is { } number
            ? new VotedBlock(new View(number), Voted.Id, Leaders.LeaderOf(new View(number)), new Signature(new byte[] { 1, 2 }))
            : null,
        new Signature(new byte[] { (byte)signer }));
}
