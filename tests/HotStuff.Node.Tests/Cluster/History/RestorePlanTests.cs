using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Crypto.Tests;
using HotStuff.Offline;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

/// <summary>Combines copies of constructed histories. An archive here has no commit proof, so its last block is not certified.</summary>
[Trait("Run", "long")]
public sealed class RestorePlanTests : IDisposable
{
    private static readonly ForkedChain Chain = new();

    private readonly TemporaryDirectory _files = new();
    private readonly List<ChainCopy> _copies = [];

    private static List<Block> Blocks => Chain.Lost;

    [Fact]
    public void An_archive_continues_an_older_backup_and_the_report_names_the_newest_copy()
    {
        var plan = Plan(Archive("archive", Blocks[3..]), BackupOf("backup", Blocks[..5]));

        AssertHas(Blocks[2..11], plan);
        AssertReports("archive: epoch 0, view 11, height 11 (1970-01-12 00:00:00 UTC): the newest", plan);
        AssertReports("backup: epoch 0, view 5, height 5 (1970-01-06 00:00:00 UTC): older by 6 blocks", plan);
        AssertReports($"from block {Blocks[10].Id.Hash} of view 11", plan);
    }

    [Fact]
    public void An_archive_from_block_1_is_enough_however_many_runs_it_has()
    {
        using var client = ClientSigner.Create(Chain.Genesis.ChainId, Height.Genesis);
        var batch = CommandBatch.Create(Chain.Genesis.ChainId, client, 1, new Height(1000), [new byte[60_000]]);
        List<Block> blocks = [Blocks[0]];
        while (blocks.Count < 150)
            blocks.Add(Chain.Child(blocks[^1], batch));

        var plan = Plan(Archive("archive", blocks));

        AssertHas(blocks[..^1], plan);
        Assert.Equal(3, plan.History.Runs.Count());
    }

    [Fact]
    public void A_forged_block_is_replaced_from_another_copy_and_a_forged_end_is_ignored()
    {
        List<Block> forged = [.. Blocks[..6], Forge(Blocks[5]), .. Blocks[7..], Forge(Blocks[^1])];

        var plan = Plan(Archive("forged", [.. forged, Forge(forged[^1])]), Archive("honest", Blocks[..8]));

        AssertHas(Blocks[..11], plan);
        AssertReports("warning: forged: ", plan);
    }

    [Fact]
    public void A_record_that_is_no_block_between_two_blocks_does_not_block_the_restore()
    {
        var records = Blocks.ConvertAll(block => new FileRecord(RecordKind.Block, block.Encoded, 0, 0));
        records.Insert(4, new FileRecord(RecordKind.Block, new byte[1], 0, 0));
        var directory = Directory.CreateDirectory(Path.Combine(_files.Path, "hostile")).FullName;
        using (var file = File.Create(ArchiveFile.New(directory, Blocks[0].Height).Path))
            Forgery.Write(file, ArchiveFile.FileType, Chain.Genesis.ChainId, records);

        var plan = Plan(Open("hostile"), BackupOf("backup", Blocks[..5]));

        AssertHas(Blocks[2..11], plan);
        AssertReports("a record is invalid", plan);
    }

    [Fact]
    public void An_inflated_count_of_lost_revocations_is_named_and_does_not_get_into_the_id_of_a_restore()
    {
        var honest = BackupOf("honest", Blocks[..5]);
        using (var file = File.Create(Path.Combine(_files.Path, "hostile")))
            Backup.Write(Plan(honest).History, file, WorkProgress.None, lostRevocations: 999);

        var plan = Plan(honest, Open("hostile"));

        Assert.Equal(0, plan.LostRevocations);
        AssertReports("warning: hostile claims 999 lost revocations", plan);
    }

    [Theory]
    [InlineData(1, 0, false, true)]
    [InlineData(2, 0, false, true)]
    [InlineData(2, 1, false, false)]
    [InlineData(1, 1, true, true)]
    public void A_checksum_needs_a_committed_block_and_all_copies_or_the_trusted_one(int claiming, int silent, bool trusts, bool isTaken)
    {
        var copies = Enumerable.Range(0, claiming + silent).Select(i => BackupOf($"{i}", Blocks[..9])).ToArray();
        using var claims = new ChecksumFolder(_files.Path);
        claims.Read(0).Update(height => Blocks.Find(block => block.Height == height) is { } block ? new(StoredChecksum.KeyOf(block), 1) : null, claims, flushes: false);
        foreach (var copy in copies[..claiming])
            copy.Checksums = claims;

        var history = Plan(new RestoreOptions { Trusted = trusts ? copies[0] : null }, Chain.First, copies).History;

        var page = history.ReadChecksums().SingleOrDefault();
        Assert.Equal(isTaken, page?.Find(history.Committed.Height) is not null);
        Assert.True(history.Last.Height > history.Committed.Height);
        Assert.Null(page?.Find(history.Last.Height));
    }

    [Fact]
    public void One_of_three_validators_cannot_claim_that_the_chain_is_not_lost()
    {
        var (genesis, _) = KeyGenerator.Create("three", 3);
        var epochs = EpochChain.Of(genesis);
        var history = new RestorableChain(epochs, null, Block.GenesisCertificate(genesis.ChainId), []);
        var running = new Client.NodeStatus { Replica = default, View = default, Leader = default, Committed = default, Executed = default };

        Assert.Null(RestoreChecks.WhyNotLost(history, new(epochs.Latest, [running, null, null])));
        Assert.NotNull(RestoreChecks.WhyNotLost(history, new(epochs.Latest, [running, running, null])));
    }

    [Fact]
    public void A_copy_that_withholds_earlier_blocks_is_named_and_does_not_block_the_others()
    {
        var plan = Plan(Archive("late", Blocks[8..]), BackupOf("backup", Blocks[..5]));

        AssertHas(Blocks[2..5], plan);
        AssertReports("warning: late reaches height 11, but block 8 is missing", plan);
    }

    [Fact]
    public void A_longer_fork_that_was_only_certified_loses_against_a_commit()
    {
        List<Block> fork = [.. Blocks[..3]];
        foreach (var view in new[] { 5, 7, 9, 11 })
            fork.Add(InView(view, fork[^1], Chain.Certify(fork[^1])));
        var committed = InView(20, Blocks[2], Chain.Certify(Blocks[2]));
        List<Block> blocks = [.. Blocks[..3], committed, Chain.Child(committed)];

        var plan = Plan(BackupOf("fork", fork), BackupOf("commit", blocks));

        AssertHas(blocks[2..], plan);
        AssertReports("ends in a fork that was not committed", plan);
    }

    [Fact]
    public void A_copy_that_went_on_without_an_unknown_salvage_stops_the_restore() => AssertFails(
        "rehearsed and real contradict each other, because the first has a salvage of epoch 0, and the second continued without it",
        () => Plan(BackupOf("real", Blocks), Archive("rehearsed", Chain.Kept, Chain.Restored)));

    [Fact]
    public void A_longer_history_that_a_remembered_restore_abandoned_loses()
    {
        var remembered = new RestoreOptions { Own = new() { Reached = Chain.Restored } };

        var plan = Plan(remembered, Chain.First, BackupOf("lost", Blocks), Archive("kept", Chain.Kept, Chain.Restored));

        AssertHas(Chain.Kept[2..], plan);
        AssertReports("not used, because height 12 of epoch 0 is not in this chain's history", plan);
        AssertFails("lost is not known to be", () => Plan(new(), Chain.Restored, _copies[0]));
        AssertFails("add a newer backup", () => Plan(new(), Chain.Restored, _copies[0]));
    }

    [Fact]
    public void Only_the_genesis_file_decides_between_two_ends_of_an_epoch()
    {
        var (blocks, epochs) = Chain.End(Blocks, Chain.First.Renewing(4));
        ChainCopy[] copies = [Archive("false", blocks, epochs), Archive("true", Chain.Kept, Chain.Restored)];

        AssertFails("false and true contradict each other", () => Plan(copies));
        var plan = Plan(new(), Chain.Restored, copies);
        AssertHas(Chain.Kept, plan);
        AssertReports("warning: false: it contradicts the genesis file", plan);
    }

    [Fact]
    public void A_state_that_only_retired_keys_certify_is_the_last_resort_and_needs_trust()
    {
        var (blocks, epochs) = Chain.End(Blocks, Chain.First.Renewing(4));
        var (backup, late) = (BackupOf("old", Blocks[..5]), Archive("late", blocks[4..], epochs));
        var trusting = new RestoreOptions { Trusted = backup };

        AssertHas(blocks, Plan(trusting, Chain.First, backup, Archive("whole", blocks, epochs)));
        AssertFails("only retired keys certify the state in old", () => Plan(backup, late));
        AssertFails("only retired keys certify the state in alone", () => Plan(BackupOf("alone", blocks, epochs: epochs)));
        var plan = Plan(trusting, Chain.First, backup, late);
        AssertHas(blocks[2..], plan);
        AssertReports("warning: only retired keys", plan);
    }

    [Fact]
    public void A_damaged_backup_is_named_and_never_restores_an_empty_chain()
    {
        var bytes = Chain.BackupOf(Blocks, Chain.First).ToArray();
        bytes[^20] ^= 1;
        var damaged = ChainCopy.Read("bad", copy => copy.AddBackup(new MemoryStream(bytes), Chain.Genesis, WorkProgress.None));

        AssertFails("bad is damaged or altered", () => Plan(damaged));
        AssertReports("warning: bad is damaged or altered", Plan(damaged, BackupOf("good", Blocks[..5])));
    }

    [Theory]
    [InlineData("r0/000000000001.open", "r0")]
    [InlineData("r0/daily-1.backup", "r0/daily-1.backup")]
    [InlineData("daily-1.backup", "daily-1.backup")]
    [InlineData("node/data/CURRENT", "node/data")]
    public void A_folder_above_a_copy_fails_the_restore_and_the_error_names_the_copy(string file, string meant)
    {
        CreateInVolume(file);

        var problem = Assert.Throws<StoreException>(() => Open("volume"));

        Assert.Contains($"such as {Path.GetFullPath(Path.Combine(_files.Path, "volume", meant))},", problem.Message, StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Unix)]
    public void The_search_for_a_copy_inside_a_folder_follows_no_link()
    {
        CreateInVolume("private.backup");
        var hostile = Directory.CreateDirectory(Path.Combine(_files.Path, "hostile")).FullName;
        Directory.CreateSymbolicLink(Path.Combine(hostile, "link"), "../volume");

        Assert.EndsWith("is neither an archive nor a data directory", Open("hostile").Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void The_remains_of_a_data_directory_do_not_fail_the_restore()
    {
        CreateInVolume("state/live/CURRENT");

        Assert.EndsWith("is neither an archive nor a data directory", Open("volume").Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void A_failure_of_this_machine_is_not_taken_for_damage_in_a_copy()
    {
        Exception[] failures =
        [
            new IOException("No space left on device"),
            new UnauthorizedAccessException(),
            new InsufficientMemoryException(),
            new StoreException("cannot open the store", new IOException("IO error: 000004.sst: Too many open files")),
        ];

        Assert.All(failures, failure => Assert.Matches(
            "^newest may be intact, but cannot be read here: (?!newest).*TMPDIR",
            Assert.Throws<StoreException>(() => ChainCopy.Read("newest", copy => copy.Try(() => throw failure))).Message));
    }

    [Fact]
    public void A_snapshot_file_that_cannot_be_opened_is_not_taken_for_damage_in_a_copy()
    {
        using var files = new SnapshotFiles(_files.Path, Chain.Genesis.ChainId, flushes: false);
        var contents = new System.Buffers.ReadOnlySequence<byte>(new byte[100]);
        var manifest = files.Write(SnapshotManifest.Of(Blocks[0], contents, Chain.Genesis.Limits.SnapshotChunkBytes), contents).Manifest;
        var snapshot = new StoreSnapshot(files, disk: null!, checkpoint: null!, manifest, new KnownEpochs(Chain.Genesis, []));
        // Even root is denied access to a directory as a file.
        var data = Assert.Single(Directory.GetFiles(_files.Path, "*.data"));
        File.Delete(data);
        Directory.CreateDirectory(data);

        Assert.Null(files.ReadChunk(manifest.Digest, 0));
        Assert.True(Assert.Throws<StoreException>(() => ChainCopy.Read("newest", copy => copy.Add(snapshot))).IsLocal);
    }

    [Theory]
    [InlineData(-5)] // The record's kind.
    [InlineData(-3)] // Its length, which then reaches beyond the end of the file.
    [InlineData(20)]
    public void Two_archives_that_are_damaged_in_different_blocks_complete_each_other(int flippedByte)
    {
        var plan = Plan(Damaged("first", Blocks[2]), Damaged("second", Blocks[6]));

        AssertHas(Blocks[..11], plan);
        AssertReports($"{Blocks[2].Encoded.Length + RecordFile.FramingBytes} bytes are unreadable", plan);

        ChainCopy Damaged(string name, Block block)
        {
            Archive(name, Blocks);
            var path = Directory.GetFiles(_files.File(name)).Single();
            var bytes = File.ReadAllBytes(path);
            bytes[bytes.AsSpan().IndexOf(block.Encoded.Span) + flippedByte] ^= 1;
            File.WriteAllBytes(path, bytes);
            return Open(name);
        }
    }

    [PlatformFact(Needs.Unix)]
    public void A_data_directory_whose_state_could_block_the_reader_is_named_and_still_supplies_its_blocks()
    {
        new Restoration(Plan(Archive("archive", Blocks)).History).Into(_files.File("data"), Chain.Genesis);
        File.CreateSymbolicLink(Path.Combine(Directory.CreateDirectory(_files.File("data/state/checkpoint")).FullName, "CURRENT"), "/dev/zero");

        var plan = Plan(Open("data"));

        AssertReports("CURRENT is a link, a pipe or a device", plan);
        AssertHas(Blocks[..10], plan);
    }

    [Fact]
    public void The_owners_can_choose_an_earlier_height_or_time()
    {
        using var client = ClientSigner.Create(Chain.Genesis.ChainId, Height.Genesis);
        var accident = CommandBatch.Create(Chain.Genesis.ChainId, client, 1, new Height(1000), [KeyValueCommand.Increment("n"u8, 1)]);
        ChainCopy[] copies = [BackupOf("backup", [.. Blocks, Chain.Child(Blocks[^1], accident)]), Archive("archive", Blocks)];

        var plan = Plan(new() { ToTime = Blocks[6].Time!.Value.AddHours(1) }, Chain.First, copies);

        AssertHas(Blocks[2..7], plan);
        AssertReports("gives up 1 commands that the copies have, up to height 13", plan);
        AssertHas([], Plan(new() { ToHeight = new(2) }, Chain.First, copies));
        AssertHas(Blocks[..1], Plan(new() { ToHeight = new(1) }, Chain.First, copies));
        AssertFails("block 1 is missing", () => Plan(new() { ToHeight = new(1) }, Chain.First, copies[0]));
        AssertFails("prove only height 13", () => Plan(new() { ToHeight = new(14) }, Chain.First, copies));
    }

    [Fact]
    public void A_restore_to_before_an_epoch_says_what_it_gives_up_and_needs_a_genesis_file_without_that_epoch()
    {
        var plan = Plan(new() { ToHeight = new(3) }, Chain.First, Archive("archive", Chain.Kept, Chain.Restored));

        AssertReports("gives up all epochs after epoch 0", plan);
        Assert.Null(RestoreChecks.WhyNotWith(Chain.Genesis, plan.History));
        Assert.Contains("original genesis file", RestoreChecks.WhyNotWith(Chain.Trusting(Chain.Restored), plan.History), StringComparison.Ordinal);
    }

    [Fact]
    public void A_drill_fails_for_copies_whose_keys_the_chain_has_replaced_or_whose_history_it_has_left()
    {
        var (old, (blocks, other)) = (Plan(BackupOf("old", Blocks)), Chain.End(Blocks, Chain.First.Renewing(1)));

        Assert.Null(WhyNot(old, other));
        Assert.Contains("only 2 are still in use", WhyNot(old, Chain.End(Blocks, Chain.First.Renewing(2)).Epochs), StringComparison.Ordinal);
        Assert.Contains("another history", WhyNot(old, Chain.Restored), StringComparison.Ordinal);
        Assert.Contains("another history", WhyNot(Plan(Archive("lost", blocks, other)), Chain.Restored), StringComparison.Ordinal);

        static string? WhyNot(RestorePlan plan, EpochChain running) =>
            DrillPlan.WhyNoSalvage(plan, Chain.Genesis, new(running.Latest, []) { Epochs = running });
    }

    [Theory]
    [InlineData("ed25519")]
    [InlineData("bls")]
    public void A_drill_rejects_a_key_file_with_the_right_identity_and_another_share(string suite)
    {
        var (genesis, keys) = KeyGenerator.Create("drill", 4, ChainOptions.Default with { Signatures = suite });
        var epoch = EpochConfiguration.Of(genesis);

        Assert.Null(DrillPlan.WhyNoApproval(epoch, keys[0].CreateSigner()));
        Assert.NotNull(DrillPlan.WhyNoApproval(epoch, keys[0].WithShare(keys[1].ShareSecret).CreateSigner()));
    }

    [Fact]
    public void Copies_that_end_with_a_closing_block_need_the_next_epoch_or_an_explicit_height()
    {
        var (blocks, epochs) = Chain.End(Blocks, NextEpoch.Draft(Chain.First.Latest));
        var archive = Archive("archive", [.. blocks[..^1], Chain.Child(blocks[^2])]);

        AssertFails("block 13 in archive ends epoch 0", () => Plan(archive));
        AssertHas(blocks, Plan(new(), epochs, archive));
        AssertReports("warning: block 13 was to end the epoch", Plan(new() { ToHeight = new(12) }, Chain.First, archive));
    }

    [Fact]
    public void The_restored_store_keeps_the_blocks_that_the_archive_lacks()
    {
        var newer = BackupOf("newer", Blocks, checkpoint: 9);
        var (older, archive) = (BackupOf("older", Blocks[..9]), Archive("archive", Blocks[..4]));

        AssertHas(Blocks[9..], Plan(newer, older));
        AssertHas(Blocks[2..], Plan(newer, older, archive));
        AssertReports("lack the blocks 5 to 8, which an audit needs", Plan(newer, archive));
    }

    public void Dispose()
    {
        _copies.ForEach(copy => copy.Dispose());
        _files.Dispose();
    }

    private static RestorePlan Plan(params ChainCopy[] copies) => Plan(new(), Chain.First, copies);

    private static RestorePlan Plan(RestoreOptions options, EpochChain trusted, params ChainCopy[] copies) =>
        new(Chain.Trusting(trusted), copies, options, WorkProgress.None);

    /// <summary>Checks the blocks after the checkpoint, in the plan and in a backup of it.</summary>
    private static void AssertHas(List<Block> expected, RestorePlan plan)
    {
        using var file = new MemoryStream();
        Backup.Write(plan.History, file, WorkProgress.None);
        var saved = new Backup(file, "saved", Chain.Genesis);
        Assert.Equal(plan.History.ReadState().Count(), saved.ReadState().Count());
        foreach (var history in new[] { plan.History, saved })
            Assert.Equal(expected.Select(block => block.Id), history.ReadBlocks().Select(block => block.Id));
    }

    private static void AssertReports(string text, RestorePlan plan)
    {
        var report = new RestoreReport(plan);
        Assert.Contains(text, string.Join('\n', report.Findings().Concat(report.Consequences())), StringComparison.Ordinal);
    }

    private static void AssertFails(string text, Func<RestorePlan> plan) =>
        Assert.Contains(text, Assert.Throws<StoreException>(plan).Message, StringComparison.Ordinal);

    private static Block Forge(Block parent) =>
        InView(parent.View.Next.Number, parent, new QuorumCertificate(Chain.Certify(parent).Statement, parent.Justify.Signature));

    private static Block InView(long view, Block parent, QuorumCertificate justify) =>
        Block.Create(Chain.Genesis.ChainId, parent.Epoch, new View(view), parent.Height.Next, parent.Time, default, justify, [], [], true);

    private ChainCopy BackupOf(string name, List<Block> blocks, int checkpoint = 2, EpochChain? epochs = null)
    {
        File.WriteAllBytes(Path.Combine(_files.Path, name), Chain.BackupOf(blocks, epochs ?? Chain.First, checkpoint).ToArray());
        return Open(name);
    }

    private ChainCopy Archive(string name, List<Block> blocks, EpochChain? epochs = null)
    {
        var directory = Directory.CreateDirectory(Path.Combine(_files.Path, name)).FullName;
        var records = (epochs ?? Chain.First).Since(Epoch.Genesis).Select(end => new FileRecord(RecordKind.Handover, HandoverCodec.Encode(end), 0, 0))
            .Concat(blocks.Select(block => new FileRecord(RecordKind.Block, block.Encoded, 0, 0)));
        using (var file = File.Create(ArchiveFile.New(directory, blocks[0].Height).Path))
            Forgery.Write(file, ArchiveFile.FileType, Chain.Genesis.ChainId, records);
        return Open(name);
    }

    private void CreateInVolume(string name)
    {
        var file = new FileInfo(Path.Combine(_files.Path, "volume", name));
        file.Directory!.Create();
        File.WriteAllBytes(file.FullName, []);
    }

    private ChainCopy Open(string name)
    {
        _copies.Add(ChainCopy.Open(Path.Combine(_files.Path, name), Chain.Genesis, WorkProgress.None, name));
        return _copies[^1];
    }
}
