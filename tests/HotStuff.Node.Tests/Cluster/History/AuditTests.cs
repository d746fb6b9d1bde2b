using System.Buffers;
using System.Text.Json;
using HotStuff.Consensus;
using HotStuff.Offline;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

[Collection(nameof(RecordedChain))]
[Trait("Run", "long")]
public sealed class AuditTests(RecordedChain chain) : IDisposable
{
    private readonly TemporaryDirectory _files = new();
    private readonly List<FileRecord> _records = Forgery.RecordsOf(ArchiveFile.In(chain.Archive).Single().Path, ArchiveFile.FileType);

    public void Dispose() => _files.Dispose();

    [Fact]
    public void An_audit_executes_all_epochs_compares_both_kinds_of_checkpoints_and_exports_each_command()
    {
        var export = PathOf("commands.jsonl");

        var report = (Plan(chain.Archive) with { ExportFile = export }).Run(new KeyValueStore());

        var checkpoints = _records.Count(record => record.Kind == RecordKind.Checkpoint);
        Assert.Contains("epochs: 0 to 1", report, StringComparison.Ordinal);
        Assert.Contains($"the state equals all {checkpoints} certified checkpoints", report, StringComparison.Ordinal);
        Assert.True(checkpoints >= 3);
        var lines = File.ReadAllLines(export);
        Assert.Equal(chain.Commands + 12, lines.Length);
        using var last = JsonDocument.Parse(lines[^1]);
        var result = KeyValueResult.TryRead(last.RootElement.GetProperty("resultBytes").GetBytesFromBase64())!;
        Assert.Equal($"{chain.Commands}", System.Text.Encoding.UTF8.GetString(result.Value.Span));
        Assert.InRange(last.RootElement.GetProperty("time").GetDateTimeOffset(), DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow);
    }

    [Theory]
    [InlineData("young")]
    [InlineData("full")]
    [InlineData("paged")]
    public void An_audit_can_begin_at_a_backup(string backup)
    {
        var plan = Plan(chain.Archive) with { BackupFile = chain.PathOf(backup), ExportFile = PathOf("commands.jsonl") };

        plan.Run(new KeyValueStore());

        Assert.Equal(chain.Commands - chain.CountIn(backup) + (backup == "young" ? 12 : 0), File.ReadAllLines(plan.ExportFile).Length);
        Assert.Contains("are committed", plan.Verify(), StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Run", "long")]
    [InlineData(null, 10_000)]
    [InlineData("paged", 0)]
    public void An_audit_moves_a_large_state_to_disk_and_reaches_the_same_result(string? backup, int maxMemoryBytes)
    {
        var plan = Plan(chain.Archive) with { BackupFile = backup is null ? null : chain.PathOf(backup) };
        var machine = new KeyValueStore();

        Assert.Equal(plan.Run(new KeyValueStore()), (plan with { MaxMemoryBytes = maxMemoryBytes }).Run(machine));

        Assert.IsType<StateStore.OverlayEntries>(((IStoredMachine)machine).Store.Stored);
    }

    [Fact]
    public void Without_checksums_another_program_fails_at_the_first_checkpoint_and_leaves_no_export()
    {
        var plan = Plan(chain.Archive) with { IgnoresChecksums = true, ExportFile = PathOf("commands.jsonl") };

        var problem = Assert.Throws<StoreException>(() => plan.Run(new Idle()));

        var first = new ArchiveProofs(chain.Genesis, Epochs()).VerifyCheckpoint(_records.First(record => record.Kind == RecordKind.Checkpoint).Content)!;
        Assert.StartsWith($"the state at height {first.Statement.Height.Number} differs from the certified checkpoint", problem.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(_files.Path));
    }

    [Fact]
    [Trait("Run", "long")]
    public void Any_forged_record_fails_the_audit_and_a_forged_block_is_reported()
    {
        foreach (var (index, record) in _records.Index())
        {
            var archive = Write($"forged-{index}", [.. _records[..index], Forgery.WithFlippedBit(record), .. _records[(index + 1)..]]);

            var problem = Assert.Throws<StoreException>(() => Plan(archive).Verify());

            if (BlockOf(record) is { } block)
                Assert.StartsWith($"block {block.Height.Number} ", problem.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void A_rewritten_history_with_matching_hashes_is_named_at_its_first_block()
    {
        var blocks = Blocks().TakeWhile(block => block.Epoch == Epoch.Genesis).ToList();
        var first = blocks.FindLastIndex(block => !block.IsEmpty && block.Height.Number < 12);
        for (var i = first; i < blocks.Count; i++)
        {
            var (old, parent) = (blocks[i], blocks[i - 1]);
            var justify = old.Justify with { Statement = old.Justify.Statement with { Block = parent.Id } };
            blocks[i] = Block.Create(
                chain.Genesis.ChainId, old.Epoch, old.View, old.Height, old.Time, old.Proposer, justify, [], old.Exclusions);
        }

        var archive = Write("rewritten", blocks.Select(block => new FileRecord(RecordKind.Block, block.Encoded, 0, 0)));

        var problem = Assert.Throws<StoreException>(() => Plan(archive).Verify());
        Assert.StartsWith($"block {first + 1} in ", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_commit_that_rests_on_something_other_than_a_certificate_fails_the_audit()
    {
        var blocks = Blocks()[..1];
        while (blocks.Count < 4)
            blocks.Add(ChildOf(blocks[^1], Epoch.Genesis, Phase.Status));

        var archive = Write("forged", blocks.Select(block => new FileRecord(RecordKind.Block, block.Encoded, 0, 0)));

        Assert.StartsWith("block 3 ", Assert.Throws<StoreException>(() => Plan(archive).Verify()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_commit_proof_whose_blocks_mix_epochs_fails_the_audit()
    {
        var blocks = Blocks();
        var stranger = ChildOf(blocks[0], new Epoch(7));
        FileRecord[] records =
        [
            new(RecordKind.Block, blocks[0].Encoded, 0, 0),
            new(RecordKind.UncommittedBlock, stranger.Encoded, 0, 0),
            new(RecordKind.UncommittedBlock, ChildOf(stranger, Epoch.Genesis).Encoded, 0, 0),
            new(RecordKind.Certificate, CertificateCodec.Encode(blocks[1].Justify), 0, 0),
        ];

        var problem = Assert.Throws<StoreException>(() => Plan(Write("forged", records)).Verify());

        Assert.EndsWith("is altered", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_missing_file_is_named_by_its_first_block_until_another_archive_supplies_it()
    {
        var archive = ArchiveInSmallFiles(Blocks());
        var moved = ArchiveFile.In(archive)[2];
        var cold = Directory.CreateDirectory(PathOf("cold")).FullName;
        var whole = Plan(archive).Verify();
        File.Move(moved.Path, Path.Combine(cold, Path.GetFileName(moved.Path)));

        var problem = Assert.Throws<StoreException>(() => Plan(archive).Verify());

        Assert.StartsWith($"block {moved.First.Number} is missing", problem.Message, StringComparison.Ordinal);
        Assert.Equal(whole, Plan(cold, archive).Verify());
        Assert.Equal(whole, Plan(chain.Archive, archive).Verify());
    }

    [Fact]
    public void A_truncated_file_and_an_archive_that_ends_too_early_fail_the_audit()
    {
        var archive = ArchiveInSmallFiles(Blocks());
        var early = Assert.Throws<StoreException>(() => (Plan(archive) with { MinHeight = 10_000 }).Verify());
        var file = ArchiveFile.In(archive)[1].Path;
        File.WriteAllBytes(file, File.ReadAllBytes(file)[..^9]);

        var truncated = Assert.Throws<StoreException>(() => Plan(archive).Verify());

        Assert.EndsWith("the audit must reach 10000", early.Message, StringComparison.Ordinal);
        Assert.Contains($"{file} is truncated", truncated.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_archive_continues_after_a_crash_has_torn_its_last_record()
    {
        var blocks = Blocks();
        var archive = ArchiveInSmallFiles(blocks[..20]);
        var open = ArchiveFile.In(archive)[^1].Path;
        File.WriteAllBytes(open, [.. File.ReadAllBytes(open)[..^30], .. new byte[100]]);

        ArchiveInSmallFiles(blocks);

        Assert.Equal(blocks.Select(block => block.Id), ReadBlocks(archive));
    }

    [Theory]
    [InlineData(5, "is not a HotStuff archive file")]
    [InlineData(100, "no longer has block 1 ")]
    [InlineData(2000, "is damaged at byte")]
    public void A_damaged_open_file_is_left_as_it_is_if_its_blocks_are_pruned(int offset, string reason)
    {
        var open = ArchiveFile.In(Write("archive", _records)).Single().Path;
        var damaged = File.ReadAllBytes(open);
        damaged[offset] ^= 1;
        File.WriteAllBytes(open, damaged);

        var problem = Assert.Throws<StoreException>(() => ArchiveInSmallFiles(Blocks(), prunedBelow: new Height(32)));

        Assert.Contains(reason, problem.Message, StringComparison.Ordinal);
        Assert.Equal(damaged, File.ReadAllBytes(open));
    }

    [Fact]
    public void Blocks_may_be_pruned_only_once_the_archive_has_them()
    {
        using var archiver = new Archiver(PathOf("archive"), chain.Genesis, StoreOf(Blocks()[..9]), Epochs(), _ => { });
        Assert.Equal(Height.Genesis, archiver.PrunableBelow);

        archiver.Step();

        Assert.Equal(new Height(9), archiver.PrunableBelow);
    }

    [Fact]
    public void An_archive_keeps_abandoned_blocks_and_continues_in_a_branch()
    {
        var blocks = Blocks();

        ArchiveInSmallFiles(LostHistory(blocks.Count + 5));
        var archive = ArchiveInSmallFiles(blocks, prunedBelow: new Height(16));

        Assert.Equal(2, ArchiveFile.BranchesOf(archive).Count);
        Assert.Equal(blocks.Select(block => block.Id), ReadBlocks(archive));
        Assert.Contains("epochs: 0 to 1", Plan(archive).Verify(), StringComparison.Ordinal);
    }

    [Fact]
    public void Another_archive_fills_the_gap_of_a_node_that_skipped_a_restore_with_a_snapshot()
    {
        var blocks = Blocks();
        var opening = blocks.FindIndex(block => block.IsOpening);

        ArchiveInSmallFiles(LostHistory(opening + 2));
        var archive = ArchiveInSmallFiles(blocks, prunedBelow: new Height(opening + 6));

        Assert.Contains("epochs: 0 to 1", Plan(chain.Archive, archive).Verify(), StringComparison.Ordinal);
    }

    [Fact]
    public void No_block_may_be_pruned_while_the_archive_is_ahead_of_the_store()
    {
        using var archiver = new Archiver(ArchiveInSmallFiles(Blocks()), chain.Genesis, StoreOf(Blocks()[..9]), Epochs(), _ => { });

        archiver.Step();

        Assert.Equal(Height.Genesis, archiver.PrunableBelow);
    }

    /// <summary>The history that a restore gave up: it had gone on in epoch 0.</summary>
    private List<Block> LostHistory(int length)
    {
        var lost = Blocks().TakeWhile(block => !block.IsOpening).SkipLast(1).ToList();
        while (lost.Count < length)
            lost.Add(ChildOf(lost[^1], Epoch.Genesis));
        return lost;
    }

    private Block ChildOf(Block parent, Epoch epoch, Phase phase = Phase.Generic)
    {
        var justify = parent.Justify with { Statement = new VoteStatement(parent.Epoch, parent.View, parent.Id, phase) };
        return Block.Create(chain.Genesis.ChainId, epoch, parent.View.Next, parent.Height.Next, parent.Time, default, justify, [], []);
    }

    private string PathOf(string name) => Path.Combine(_files.Path, name);

    private AuditPlan Plan(params string[] archives) => new(chain.SaveGenesis(), archives);

    private Block? BlockOf(FileRecord record) =>
        record.Kind == RecordKind.Block ? new ArchiveProofs(chain.Genesis).DecodeBlock(record.Content) : null;

    private List<Block> Blocks() => [.. _records.Select(BlockOf).OfType<Block>()];

    private KnownEpochs Epochs() => new(
        chain.Genesis,
        _records.Where(record => record.Kind == RecordKind.Handover).Select(record => HandoverCodec.TryDecode(record.Content)!));

    private IEnumerable<BlockId> ReadBlocks(string archive) =>
        new ArchiveReader([archive], chain.Genesis, new Height(1)).ReadAll().Select(record => record.Block?.Id).OfType<BlockId>();

    private MemoryStore StoreOf(List<Block> blocks)
    {
        var store = new MemoryStore(chain.Genesis.ChainId);
        store.Commit(blocks);
        foreach (var handover in Epochs().Chain.Since(Epoch.Genesis))
            store.Keep(handover);
        return store;
    }

    private string ArchiveInSmallFiles(List<Block> blocks, Height prunedBelow = default)
    {
        using var store = StoreOf(blocks);
        store.Prune(prunedBelow);
        using var archiver = new Archiver(PathOf("archive"), chain.Genesis, store, Epochs(), _ => { }) { FileBytes = 4096 };
        Assert.False(archiver.Step());
        return PathOf("archive");
    }

    private string Write(string name, IEnumerable<FileRecord> records)
    {
        var directory = Directory.CreateDirectory(PathOf(name)).FullName;
        using var file = File.Create(ArchiveFile.New(directory, new Height(1)).Path);
        Forgery.Write(file, ArchiveFile.FileType, chain.Genesis.ChainId, records);
        return directory;
    }

    private sealed class Idle : IStateMachine
    {
        public void Apply(ReadOnlySpan<byte> command, IBufferWriter<byte> result)
        {
        }

        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result)
        {
        }

        public void Snapshot(IBufferWriter<byte> destination)
        {
        }

        public void Restore(ReadOnlySpan<byte> snapshot)
        {
        }

        public Digest Digest() => default;
    }
}
