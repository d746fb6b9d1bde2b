using System.Buffers.Binary;
using CsCheck;
using HotStuff.Consensus;
using static HotStuff.Storage.Tests.Chains;

namespace HotStuff.Storage.Tests;

/// <summary>
/// Synced writes survive, whatever a power failure does to the rest. A copy of the files stands for the disk, and damage in RocksDB's log
/// stands for writes that never reached it.
/// </summary>
[Trait("Run", "long")]
public sealed class RocksDbStoreWithFsyncTests() : RocksDbStoreTests(withFsync: true)
{
    private const string Batches = "batches.flushed";

    // More than the file of the latest write batches holds, so that the file wraps around.
    private const int Many = 1_300;

    private static readonly Formats WithoutBlockFiles = new(Formats.Default.Limits with { BatchDigests = false });

    private string Log => Path.GetFileName(LogFile());

    [Fact]
    public void Everything_that_was_synced_is_there_though_the_end_of_the_log_is_missing_or_damaged() => DamageEndsOfLog(times: TestDepth.Of(4));

    [Fact]
    [Trait("Run", "long")]
    public void Everything_that_was_synced_is_there_wherever_the_log_is_damaged() => DamageEndsOfLog(times: 30);

    private void DamageEndsOfLog(int times)
    {
        // A new store's first write is only in RocksDB's log.
        var beginning = LengthWhenOpened();
        var blocks = After(GenesisBlock, 60);
        for (var i = 0; i < blocks.Length; i++)
        {
            Store.Persist(RecordOf(blocks[i]), blocks[i]);
            if (i >= 2)
                Store.Commit(blocks[(i - 2)..(i - 1)]);
        }

        var copies = 0;
        Gen.Select(Gen.Double.Unit, Gen.Bool).Sample(
            (part, isCut) =>
            {
                var copy = CopyData($"copy{copies++}");
                var share = (double)beginning / new FileInfo(Path.Combine(copy, Log)).Length;
                Damage(Path.Combine(copy, Log), share + ((1 - share) * part), isCut);

                for (var start = 0; start < 2; start++)
                {
                    using var store = ReplicaStores.Open(copy, Durability.Fsync, Chain, Limits);
                    Assert.Equal(RecordOf(blocks[^1]), store.LoadRecord());
                    // Committed before the last fsync.
                    Assert.InRange(store.CommittedHeight.Number, 57, 58);
                    Assert.Equal(Ids(blocks), Ids(blocks.Select(block => store.Find(block.Id)!)));
                }
            },
            iter: times,
            threads: 1);
    }

    [Fact]
    public void Votes_and_commits_of_empty_blocks_write_only_the_vote_log_and_survive_a_crash()
    {
        var beginning = LengthWhenOpened();
        var blocks = After(GenesisBlock, 10, size: 0);
        foreach (var block in blocks)
        {
            Store.Persist(RecordOf(block), block);
            Store.Commit([block]);
        }

        Assert.Equal(beginning, new FileInfo(LogFile()).Length);
        using var crashed = ReplicaStores.Open(CopyData("copy"), Durability.Fsync, Chain, Limits);
        Assert.Equal(RecordOf(blocks[^1]), crashed.LoadRecord());
        Assert.Equal(blocks[^2].Height, crashed.CommittedHeight);
        Assert.Equal(blocks[^1].Id, Assert.Single(crashed.Uncommitted()).Id);
    }

    [Fact]
    public void The_loss_of_the_last_vote_is_noticed_although_only_the_vote_log_had_it()
    {
        Store.Persist(RecordOf(Child(GenesisBlock, 1)));
        Store.Persist(RecordOf(Child(GenesisBlock, 2)));
        var copy = CopyData("damaged");

        FlipByte(Path.Combine(copy, Batches), at: (2 * 4096) + 100);

        AssertRefused("was flushed to its log", copy);
    }

    [Fact]
    public void A_store_of_format_1_is_opened_and_stays_in_format_1()
    {
        Formats = Formats.Unsigned;
        CreateOfFormat1();
        Store.Persist(RecordOf(GenesisBlock));
        Close();
        Assert.Equal(RecordOf(GenesisBlock), Store.LoadRecord());
        Store.Persist(RecordOf(GenesisBlock));
        Assert.False(File.Exists(Path.Combine(Data, Batches)));
    }

    [Fact]
    public void Pairs_of_processes_of_an_earlier_epoch_do_not_hide_a_new_pair()
    {
        var change = EpochChange.Create(Epoch.Genesis.Next, new byte[] { 1 });
        var end = new EndCertificate(EndStatement.Of(Chain, Child(GenesisBlock, 1), change), new Signature(new byte[] { 2 }));
        for (var instance = 1; instance <= IEvidenceStore.MaxPerReplica; instance++)
            Store.Keep(Pair(instance));
        Assert.False(Store.Keep(Pair(1000)));

        Store.Keep(new Handover(end, change));

        Assert.True(Store.Keep(Pair(1000)));
        Close();
        Assert.Equal(IEvidenceStore.MaxPerReplica + 1, Store.Evidence.Count);
        Assert.False(Store.Keep(Pair(1000)));
        Assert.True(Store.Keep(Pair(1001)));

        static DoubleProcess Pair(int instance) => new(new ReplicaId(1), 0, (UInt128)instance);
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_store_of_format_1_is_upgraded_to_format_2_when_an_epoch_has_ended()
    {
        Formats = Formats.Unsigned;
        CreateOfFormat1();
        var change = EpochChange.Create(Epoch.Genesis.Next, new byte[] { 1 });
        var end = new EndCertificate(EndStatement.Of(Chain, Child(GenesisBlock, 1), change), new Signature(new byte[] { 2 }));
        Store.Keep(new Handover(end, change));
        Close();

        ChangeRaw(raw => Assert.Equal([0, 0, 0, 2], raw.Get("format"u8.ToArray(), raw.GetColumnFamily("meta"))));
        Assert.Equal(change.BodyDigest, Assert.Single(Store.Handovers).Change.BodyDigest);
        Assert.True(File.Exists(Path.Combine(Data, Batches)));
    }

    [Fact]
    [Trait("Run", "long")]
    public void After_the_vote_log_wraps_around_synced_writes_survive_or_their_damage_is_noticed()
    {
        for (var view = 1; view <= Many; view++)
            Store.Persist(RecordOf(Child(GenesisBlock, view)));
        var copy = CopyData("copy");
        Damage(Path.Combine(copy, Log), part: 0.97, isCut: true);

        using var store = ReplicaStores.Open(copy, Durability.Fsync, Chain, Limits);
        Assert.Equal(RecordOf(Child(GenesisBlock, Many)), store.LoadRecord());

        // Damage before the latest write batches could hide a vote.
        var damaged = CopyData("damaged");
        File.Delete(Path.Combine(damaged, "log.flushed"));
        Damage(Path.Combine(damaged, Log), part: 0.01, isCut: false);
        AssertRefused("was flushed to its log", damaged);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Without_block_files_large_blocks_are_synced_with_the_log_whose_damage_is_refused(bool isCut)
    {
        Formats = WithoutBlockFiles;
        foreach (var block in After(GenesisBlock, 20, size: 100_000))
            Store.Persist(RecordOf(block), block);
        var copy = CopyData("damaged");
        Damage(Path.Combine(copy, Log), part: 0.5, isCut);

        AssertRefused(isCut ? "was flushed to its log" : "is damaged", copy);
    }

    [Theory]
    [InlineData(0.01, false)]
    [InlineData(0.3, false)]
    [InlineData(0.3, true)]
    [InlineData(0.99, false)]
    [Trait("Run", "long")]
    public void Without_block_files_a_torn_write_of_a_large_block_keeps_the_previous_record(double written, bool nextStartWasInterrupted)
    {
        Formats = WithoutBlockFiles;
        var blocks = After(GenesisBlock, 6, size: 300_000);
        foreach (var block in blocks[..^1])
            Store.Persist(RecordOf(block), block);
        var copy = CopyData("copy");
        var flushed = (int)new FileInfo(LogFile()).Length;
        Store.Persist(RecordOf(blocks[^1]), blocks[^1]);

        // The file has its new length, and zeros where its new content has not reached the disk.
        var log = OpenFile.ReadBytes(LogFile());
        log.AsSpan(flushed + (int)((log.Length - flushed) * written)).Clear();
        File.WriteAllBytes(Path.Combine(copy, Log), log);
        if (nextStartWasInterrupted)
            File.Create(Path.Combine(copy, "000999.log")).Dispose();

        for (var start = 0; start < 2; start++)
        {
            using var store = ReplicaStores.Open(copy, Durability.Fsync, Chain, Limits);
            Assert.Equal(RecordOf(blocks[^2]), store.LoadRecord());
        }
    }

    [Fact]
    public void Synced_writes_survive_after_an_interrupted_first_start()
    {
        Directory.CreateDirectory(Data);
        VoteLog.Create(Data);
        var beginning = LengthWhenOpened();
        for (var view = 1; view <= 5; view++)
            Store.Persist(RecordOf(Child(GenesisBlock, view)));
        var copy = CopyData("copy");
        File.Delete(Path.Combine(copy, "log.flushed"));
        Cut(Path.Combine(copy, Log), beginning);

        using var store = ReplicaStores.Open(copy, Durability.Fsync, Chain, Limits);
        Assert.Equal(RecordOf(Child(GenesisBlock, 5)), store.LoadRecord());
    }

    [Fact]
    [Trait("Run", "long")]
    public void Without_block_files_alternating_small_and_large_blocks_are_all_there_after_a_power_loss()
    {
        Formats = WithoutBlockFiles;
        var parent = GenesisBlock;
        var blocks = new List<Block>();
        var flushed = LengthWhenOpened();
        var whoFlushed = new HashSet<bool>();
        for (var i = 0; i < 60; i++)
        {
            // Two large blocks, and then more than enough small ones for RocksDB to stop syncing its log.
            blocks.Add(parent = Child(parent, i + 1, size: i % 15 < 2 ? 100_000 : 10));
            Store.Persist(RecordOf(parent), parent);
            var copy = CopyData($"copy{i}");
            var isHere = VoteLog.Read(copy)!.HaveTheEnd;
            whoFlushed.Add(isHere);
            if (isHere)
                Cut(Path.Combine(copy, Log), flushed);
            else
                flushed = new FileInfo(LogFile()).Length;

            using (var reopened = ReplicaStores.Open(copy, Durability.Fsync, Chain, Limits))
            {
                Assert.Equal(RecordOf(parent), reopened.LoadRecord());
                Assert.Equal(Ids(blocks), Ids(blocks.Select(block => reopened.Find(block.Id)!)));
            }

            Directory.Delete(copy, recursive: true);
        }

        Assert.Equal(2, whoFlushed.Count);
    }

    [Fact]
    public void A_torn_vote_log_entry_keeps_the_previous_record()
    {
        var beginning = LengthWhenOpened();
        Store.Persist(RecordOf(Child(GenesisBlock, 1)));
        Store.Persist(RecordOf(Child(GenesisBlock, 2)));
        var copy = CopyData("copy");
        File.Delete(Path.Combine(copy, "log.flushed"));
        Cut(Path.Combine(copy, Log), beginning);
        FlipByte(Path.Combine(copy, Batches), at: (2 * 4096) + 100);

        using var store = ReplicaStores.Open(copy, Durability.Fsync, Chain, Limits);
        Assert.Equal(RecordOf(Child(GenesisBlock, 1)), store.LoadRecord());
    }

    [Fact]
    public void A_synced_entry_that_is_damaged_is_noticed_when_the_log_has_lost_it_too()
    {
        var beginning = LengthWhenOpened();
        for (var view = 1; view <= 5; view++)
            Store.Persist(RecordOf(Child(GenesisBlock, view)));
        Store.Flush();
        var copy = CopyData("damaged");
        File.Delete(Path.Combine(copy, "log.flushed"));
        FlipByte(Path.Combine(copy, Batches), at: (2 * 4096) + 100);
        using (ReplicaStores.Open(copy, Durability.Fsync, Chain, Limits))
        {
            // RocksDB's log still has the entry.
        }

        var second = CopyData("worse");
        File.Delete(Path.Combine(second, "log.flushed"));
        FlipByte(Path.Combine(second, Batches), at: (2 * 4096) + 100);
        Cut(Path.Combine(second, Log), beginning);
        AssertRefused("was flushed to its log", second);
    }

    [Fact]
    public void Vote_log_entries_of_another_store_are_ignored()
    {
        Store.Persist(RecordOf(Child(GenesisBlock, 1)));
        var entry = OpenFile.ReadBytes(Path.Combine(Data, Batches))[4096..8192];
        Close();
        Directory.Delete(Data, recursive: true);
        Store.Persist(RecordOf(Child(GenesisBlock, 2)));

        // As if a client had sent a command with such a disk page in it.
        var copy = CopyData("copy");
        var pages = File.ReadAllBytes(Path.Combine(copy, Batches));
        BinaryPrimitives.WriteInt64BigEndian(entry, 1_000);
        BinaryPrimitives.WriteInt64BigEndian(entry.AsSpan(8), 2_000);
        entry.CopyTo(pages, 5 * 4096);
        File.WriteAllBytes(Path.Combine(copy, Batches), pages);

        using var store = ReplicaStores.Open(copy, Durability.Fsync, Chain, Limits);
        Assert.Equal(RecordOf(Child(GenesisBlock, 2)), store.LoadRecord());
    }

    [Fact]
    public void After_damaged_files_are_removed_the_store_continues_without_their_data()
    {
        var beginning = LengthWhenOpened();
        for (var view = 1; view <= 5; view++)
            Store.Persist(RecordOf(Child(GenesisBlock, view)));
        var copy = CopyData("damaged");
        Cut(Path.Combine(copy, Log), beginning);
        FlipByte(Path.Combine(copy, Batches), at: 4096);
        AssertRefused("was flushed to its log", copy);

        File.Delete(Path.Combine(copy, "log.flushed"));
        File.Delete(Path.Combine(copy, Batches));
        using (var store = ReplicaStores.Open(copy, Durability.Fsync, Chain, Limits))
        {
            Assert.Null(store.LoadRecord());
            store.Persist(RecordOf(Child(GenesisBlock, 9)));
        }

        Cut(Path.Combine(copy, Path.GetFileName(Directory.EnumerateFiles(copy, "*.log").Max(StringComparer.Ordinal)!)), beginning);
        using var again = ReplicaStores.Open(copy, Durability.Fsync, Chain, Limits);
        Assert.Equal(RecordOf(Child(GenesisBlock, 9)), again.LoadRecord());
    }

    private static void Cut(string log, long length)
    {
        using var file = File.OpenWrite(log);
        file.SetLength(length);
    }

    private static void Damage(string log, double part, bool isCut)
    {
        var bytes = File.ReadAllBytes(log);
        var at = (int)(bytes.Length * part);
        if (!isCut)
            bytes.AsSpan(at, Math.Min(700, bytes.Length - at)).Fill(0x5a);
        File.WriteAllBytes(log, isCut ? bytes[..at] : bytes);
    }

    private static void FlipByte(string file, int at)
    {
        var bytes = File.ReadAllBytes(file);
        bytes[at] ^= 1;
        File.WriteAllBytes(file, bytes);
    }
}
