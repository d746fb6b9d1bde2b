using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

[Trait("Run", "long")]
public sealed class StoredChecksumsTests : IDisposable
{
    private static readonly ChainId Chain = new(Digest.Of("checksums"u8));

    private readonly TemporaryDirectory _files = new();
    private readonly MemoryStore _store = new(Chain);
    private readonly List<IDisposable> _opened = [];

    public void Dispose()
    {
        _opened.ForEach(opened => opened.Dispose());
        _files.Dispose();
    }

    [Fact]
    public void A_checksum_is_in_its_file_as_soon_as_its_block_is_executed()
    {
        var block = CommitAt(5);
        Open().Check(block, 107);

        Open().Check(block, 107);
        var problem = Assert.Throws<StoreException>(() => Open().Check(block, 119));

        Assert.StartsWith("block 5 has other results", problem.Message, StringComparison.Ordinal);
        Assert.Contains($"delete {Path.Combine(_files.File("data"), "checksums")}, ", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Another_block_at_the_same_height_replaces_the_checksum_of_an_abandoned_one()
    {
        var restored = BlockAt(5, view: 9);
        Open().Check(CommitAt(5), 107);

        Open().Check(restored, 119);

        Assert.Throws<StoreException>(() => Open().Check(restored, 107));
    }

    [Fact]
    public void A_damaged_checksum_leaves_its_block_unchecked()
    {
        var block = CommitAt(5);
        using (var first = Open())
            first.Check(block, 107);
        var file = Directory.GetFiles(Path.Combine(_files.File("data"), "checksums")).Single();
        var bytes = File.ReadAllBytes(file);
        bytes[^5] ^= 1;
        File.WriteAllBytes(file, bytes);

        Open().Check(block, 107);

        Assert.Equal(107u, OutcomeIn("data", block));
    }

    [Fact]
    public void A_divergence_withdraws_the_checksums_since_its_block_also_from_the_archive()
    {
        var (right, wrong, later, repaired) = (CommitAt(4095), CommitAt(4096), CommitAt(4097), CommitAt(4098));
        var checksums = new BlockChecksums(Open());
        using var archive = new ChecksumFolder(_files.File("archive"));
        checksums.Stored!.Check(right, 1);
        checksums.Stored.Check(wrong, 2);
        checksums.Stored.CopyTo(archive);
        Assert.Equal(2u, OutcomeIn("archive", wrong));

        checksums.MarkDiverged(wrong.Height);
        checksums.Stored.Check(later, 3);
        checksums.Reset();
        checksums.Stored.Check(repaired, 4);
        checksums.Stored.CopyTo(archive);

        foreach (var place in (string[])["data", "archive"])
            Assert.Equal([1, null, null, 4], new[] { right, wrong, later, repaired }.Select(block => OutcomeIn(place, block)));
    }

    [Fact]
    public void The_files_of_pruned_blocks_are_deleted()
    {
        var checksums = Open();
        checksums.Check(CommitAt(5), 1);
        var last = BlockAt(300_000, view: 1);
        _store.Restart(last);

        checksums.Check(last, 2);

        Assert.Equal("000000262144", Path.GetFileName(Directory.GetFiles(Path.Combine(_files.File("data"), "checksums")).Single()));
    }

    private static Block BlockAt(long height, long view) => Block.Create(
        Chain, Epoch.Genesis, new View(view), new Height(height), time: null, new ReplicaId(0), Block.GenesisCertificate(Chain),
        [Counting.Batch(7, 1, 1)], []);

    private Block CommitAt(long height)
    {
        while (_store.CommittedHeight.Number < height)
        {
            var last = _store.FindCommitted(_store.CommittedHeight)!;
            var justify = new QuorumCertificate(new VoteStatement(last.Epoch, last.View, last.Id, Phase.Generic), Signature.None);
            _store.Commit([Block.Create(
                Chain, last.Epoch, last.View.Next, last.Height.Next, time: null, new ReplicaId(0), justify, [Counting.Batch(7, 1, 1)], [])]);
        }

        return _store.FindCommitted(new Height(height))!;
    }

    private uint? OutcomeIn(string place, Block block)
    {
        using var folder = new ChecksumFolder(_files.File(place));
        return folder.Read(ChecksumPage.NumberOf(block.Height)).OutcomeOf(block);
    }

    // Earlier ones stay open, like the files of a killed process.
    private StoredChecksums Open()
    {
        var checksums = new StoredChecksums(new ChecksumFolder(_files.File("data")), _store);
        _opened.Add(checksums);
        return checksums;
    }
}
