using System.Buffers;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.StateStore.Tests;

[Trait("Run", "long")]
public sealed class StoredStateTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_replica_that_dies_at_any_write_loses_power_or_changes_its_store_keeps_results_and_checkpoints(bool isPaged)
    {
        for (var seed = 0; seed < TestDepth.Of(4); seed++)
            Simulate(seed, new MemoryDisk(), isPaged, blocks: 150);
    }

    [Theory]
    [Trait("Run", "long")]
    [InlineData(true)]
    [InlineData(false)]
    public void A_failing_replica_keeps_results_and_checkpoints_with_more_seeds(bool isPaged)
    {
        for (var seed = 4; seed < 25; seed++)
            Simulate(seed, new MemoryDisk(), isPaged, blocks: 150);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_failing_replica_on_RocksDB_keeps_results_and_checkpoints(bool isPaged) => Simulate(1, Rocks(), isPaged, blocks: 100);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_start_executes_only_the_blocks_after_the_last_write_batch(bool isOnDisk)
    {
        using var replica = new StateReplica(new MemoryDisk(), StateReplica.Paged with { SnapshotBlocks = 1_000 });
        replica.Start(isOnDisk);
        for (var block = 0; block < 100; block++)
            replica.Commit(KeyValueCommand.Increment("n"u8, 1));

        replica.Start(isOnDisk);

        Assert.InRange(replica.Replayed, 0, 10);
        Assert.Equal("100"u8.ToArray(), Get(replica, "n"u8));
    }

    [Fact]
    public void A_state_in_memory_with_full_snapshots_writes_no_database()
    {
        using var replica = new StateReplica(Rocks(), StateReplica.Paged with { PagedCheckpoints = false });
        replica.Start(isOnDisk: false);
        replica.Commit(KeyValueCommand.Increment("n"u8, 1));
        replica.Checkpoint();

        Assert.False(Directory.Exists(_directory.File("state")));
    }

    [Fact]
    public void Entries_that_the_state_machine_has_before_the_first_block_move_to_the_disk()
    {
        using var replica = new StateReplica(new MemoryDisk(), StateReplica.Paged);
        var seeded = new KeyValueStore();
        seeded.Apply(KeyValueCommand.Put("first"u8, "1"u8), new ArrayBufferWriter<byte>());

        replica.Start(isOnDisk: true, seeded);

        Assert.Equal("1"u8.ToArray(), Get(replica, "first"u8));
    }

    [Fact]
    public void Only_the_entries_of_remaining_checkpoints_stay()
    {
        using var replica = new StateReplica(new MemoryDisk(), StateReplica.Paged);
        replica.Start(isOnDisk: true);
        for (var i = 0; i < 6; i++)
            replica.Checkpoint();

        string[] kept = [.. replica.Store.Snapshots.All.Select(snapshot => Checkpoints.NameOf(snapshot.Height, snapshot.Manifest.Block))];
        Assert.Equal([.. kept, "live"], replica.Disk.Names);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_entries_of_a_snapshot_that_ends_before_it_is_stored_stay_only_if_it_was_written_completely(bool isComplete)
    {
        using var replica = new StateReplica(new MemoryDisk(), StateReplica.Paged);
        replica.Start(isOnDisk: true);
        replica.Checkpoint();
        var block = replica.Commit();

        using (var snapshot = replica.Stored.BeginSnapshot(CancellationToken.None).Snapshot)
        {
            while (snapshot.WriteNext(new ArrayBufferWriter<byte>(), 1_000) && isComplete)
            {
            }
        }

        Assert.Equal(isComplete, replica.Disk.Has(Checkpoints.NameOf(block.Height, block.Id)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_failed_read_stops_the_replica_although_the_state_machine_catches_it(bool scans)
    {
        using var replica = new StateReplica(new MemoryDisk(), StateReplica.Paged);
        replica.Start(isOnDisk: true, new Careless(scans));
        replica.Disk.Reads = _ => throw StateErrors.Damaged("The state", "a bad block");

        Assert.Throws<StoreException>(() => replica.State.Query([], new ArrayBufferWriter<byte>()));
        Assert.Throws<StoreException>(() => replica.State.Execute(StateReplica.Child(Chains.GenesisBlock, [[1]])));
        Assert.True(replica.Disk.IsSuspect);
    }

    [Fact]
    public void A_state_that_differs_from_the_others_is_executed_again_from_the_last_checkpoint()
    {
        using var replica = new StateReplica(new MemoryDisk(), StateReplica.Paged);
        replica.Start(isOnDisk: true);
        replica.Checkpoint();
        // Simulates a bug in the application, whose effect write batches have made durable.
        replica.State.Stored!.Store.Put("wrong"u8, []);
        replica.Store.Snapshots.Remove(replica.Checkpoint().Digest);
        replica.Stored.Distrust();

        replica.Start(isOnDisk: true);

        Assert.Equal(16, replica.Replayed);
        Assert.Null(Get(replica, "wrong"u8));
        Assert.False(replica.Disk.IsSuspect);
    }

    [Fact]
    public void A_damaged_table_stops_the_replica_and_the_next_start_does_not_trust_checkpoints_that_share_it()
    {
        using var replica = new StateReplica(Rocks(), StateReplica.Paged);
        replica.Start(isOnDisk: true);
        replica.Commit(Enumerable.Range(0, 2_000).Select(key => KeyValueCommand.Put(BitConverter.GetBytes(key), new byte[100])));
        replica.Checkpoint();
        var digest = replica.State.Digest();
        replica.Dispose();
        var table = new DirectoryInfo(_directory.File("state/live")).GetFiles("*.sst").MaxBy(file => file.Length)!;
        using (var file = table.OpenWrite())
        {
            file.Position = table.Length / 2;
            file.Write("damaged"u8);
        }

        using var restarted = new StateReplica(Rocks(), StateReplica.Paged) { Store = replica.Store };
        restarted.Start(isOnDisk: true);
        Assert.Contains("is damaged", Assert.Throws<StoreException>(() => restarted.State.Digest()).Message, StringComparison.Ordinal);
        restarted.Start(isOnDisk: true);

        Assert.Equal(16, restarted.Replayed);
        Assert.Equal(digest, restarted.State.Digest());
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 2)]
    public void A_checkpoint_whose_manifest_is_cut_short_is_not_taken_for_its_older_state(bool hasPeers, int snapshotsLeft)
    {
        using var replica = new StateReplica(Rocks(), StateReplica.Paged) { HasPeers = hasPeers };
        replica.Start(isOnDisk: true);
        CutNewestCheckpoint(replica);
        replica.Dispose();
        Directory.Move(_directory.File("state/live"), _directory.File("state/live.bak"));

        replica.Start(isOnDisk: true);

        Assert.Equal("green"u8.ToArray(), Get(replica, "colour"u8));
        Assert.Equal(snapshotsLeft, replica.Store.Snapshots.All.Count);
        Assert.Contains("MANIFEST is truncated", replica.Stored.Checkpoints.Damage, StringComparison.Ordinal);
        Assert.True(Directory.Exists(_directory.File("state/live.bak")));
    }

    [Fact]
    public void A_damaged_checkpoint_gives_no_value_to_sign_and_stops_the_replica()
    {
        using var replica = new StateReplica(Rocks(), StateReplica.Paged);
        replica.Start(isOnDisk: true);
        CutNewestCheckpoint(replica);

        Assert.Null(replica.Stored.Checkpoints.Read<long?>(replica.Newest, entries => entries.Count));

        Assert.True(Assert.Throws<StoreException>(replica.Stored.ThrowIfFailed).IsDamagedState);
        Assert.True(replica.Disk.IsSuspect);
    }

    [Fact]
    public void After_damage_outside_of_all_pages_the_state_shares_no_file_with_its_checkpoint()
    {
        using var replica = new StateReplica(Rocks(), StateReplica.Paged);
        replica.Start(isOnDisk: true);
        // The results make the progress entry so long that it fills the first data block of each RocksDB table.
        replica.Commit(Enumerable.Repeat(KeyValueCommand.Increment("n"u8, 1), 3_000));
        replica.Checkpoint();
        replica.Dispose();
        foreach (var table in Directory.GetFiles(_directory.File("state/live"), "*.sst"))
        {
            using var file = File.OpenWrite(table);
            file.Write("damaged"u8);
        }

        using var restarted = new StateReplica(Rocks(), StateReplica.Paged) { Store = replica.Store };
        restarted.Start(isOnDisk: true);

        Assert.Equal(0, restarted.Replayed);
        Assert.Equal("3000"u8.ToArray(), Get(restarted, "n"u8));
        Assert.DoesNotContain(
            Directory.GetFiles(_directory.File("state/live"), "*.sst"), table => File.ReadAllBytes(table).AsSpan().StartsWith("damaged"u8));
    }

    [Fact]
    public void The_keys_of_a_block_are_read_before_it_is_executed()
    {
        var (disk, reads) = (new WatchedDisk(new MemoryDisk()), 0);
        disk.Reads = _ => Interlocked.Increment(ref reads);
        using var store = new MemoryStore(Chains.Chain);
        using var stored = new StoredState(
            new(new ReplicatedState(new KeyValueStore(), Formats.Default.Limits), Chains.Chain, store, disk, IsOnDisk: true));
        stored.Start(Height.Genesis);
        byte[][] commands =
        [
            KeyValueCommand.Get("a"u8), KeyValueCommand.Delete("b"u8), KeyValueCommand.Increment("c"u8, 1),
            KeyValueCommand.CompareAndSwap("d"u8, [], []), KeyValueCommand.Put("blind"u8, []), [(byte)KeyValueOperation.Increment], [],
        ];

        stored.ReadAhead(StateReplica.Child(Chains.GenesisBlock, Enumerable.Repeat(commands, 20).SelectMany(all => all)));

        Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref reads) == 80, Eventually.Deadline), $"{reads} reads");
    }

    [Fact]
    public void A_lagging_executor_finds_the_keys_of_later_blocks_prefetched()
    {
        var (disk, reads) = (new WatchedDisk(new MemoryDisk()), 0);
        disk.Reads = _ => Interlocked.Increment(ref reads);
        using var store = new MemoryStore(Chains.Chain);
        using var stored = new StoredState(
            new(new ReplicatedState(new KeyValueStore(), Formats.Default.Limits), Chains.Chain, store, disk, IsOnDisk: true));
        stored.Start(Height.Genesis);
        List<Block> blocks = [Chains.GenesisBlock];
        for (var i = 0; i < 10; i++)
            blocks.Add(StateReplica.Child(blocks[^1], KeyValueCommand.Get("a"u8)));
        store.Commit([.. blocks.Skip(1)]);

        stored.AfterBlock(blocks[1]);

        Assert.True(SpinWait.SpinUntil(() => Volatile.Read(ref reads) == 8, Eventually.Deadline), $"{reads} reads");
    }

    private static byte[]? Get(StateReplica replica, ReadOnlySpan<byte> key) =>
        replica.State.Stored!.Store.Entries.TryGet(key, out var value) ? value.ToArray() : null;

    /// <summary>Compares a replica that keeps failing with one in memory that never stops. Everything follows from the seed.</summary>
    private static void Simulate(int seed, IStateDisk disk, bool isPaged, int blocks)
    {
        var (random, limits) = (new Random(seed), StateReplica.Paged with { PagedCheckpoints = isPaged });
        using var steady = new StateReplica(new MemoryDisk(), limits);
        using var replica = new StateReplica(disk, limits) { TakesSnapshot = () => random.Next(4) > 0 };
        steady.Start(isOnDisk: false);
        var (chain, checkpoints) = (new List<(Block Block, string Results)>(), new Dictionary<Height, Digest>());
        while (chain.Count < blocks)
        {
            var commands = Enumerable.Range(0, random.Next(12)).Select(_ => Command(random));
            var block = StateReplica.Child(steady.State.Last ?? Chains.GenesisBlock, commands);
            chain.Add((block, Text(steady.Commit(block))));
            if (steady.Store.Snapshots.All is [.., var newest])
                checkpoints[newest.Height] = newest.Manifest.Digest;
        }

        for (var life = 0; replica.State?.Height.Number != blocks; life++)
        {
            var changesLeft = life < 12 ? random.Next(1, 30) : int.MaxValue;
            replica.Disk.Changes = () => _ = --changesLeft >= 0 ? 0 : throw new StoreException("the process has died");
            try
            {
                replica.Start(isOnDisk: random.Next(4) > 0);
                for (var left = life < 12 ? random.Next(60) : blocks; left > 0 && replica.State!.Height.Number < blocks; left--)
                {
                    var (block, results) = chain[(int)replica.State.Height.Number];
                    Assert.True(results == Text(replica.Commit(block)), $"seed {seed}: other results at {block.Height}");
                }
            }
            catch (StoreException exception) when (exception.Message == "the process has died")
            {
                replica.Dispose();
                replica.LoseCommits(random.Next(3) == 0 ? random.Next(6) : 0);
                replica.State = null!;
            }

            Assert.All(replica.Store.Snapshots.All, snapshot => Assert.Equal(checkpoints[snapshot.Height], snapshot.Manifest.Digest));
        }

        Assert.Equal(steady.State.Digest(), replica.State.Digest());
    }

    private static byte[] Command(Random random)
    {
        byte[] key = [.. random.GetItems<byte>([0, 1, 128, 255], random.Next(1, 5))];
        return random.Next(8) switch
        {
            0 => KeyValueCommand.Delete(key),
            1 => KeyValueCommand.Get(key),
            2 => KeyValueCommand.Scan(key, [], 3),
            3 => KeyValueCommand.Increment([.. "n"u8, key[0]], 1),
            _ => KeyValueCommand.Put(key, random.GetItems<byte>([1, 2], random.Next(400))),
        };
    }

    private static string Text(IReadOnlyList<BatchResults> results) =>
        string.Concat(results.Select(batch => Convert.ToHexString(batch.Encoded.Span)));

    private RocksDisk Rocks() => new(_directory.File("state"), cacheBytes: 8 * 1024 * 1024);

    private sealed class Careless(bool scans) : StoredStateMachine
    {
        protected override void OnCommand(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result) =>
            OnQuery(command, result);

        protected override void OnQuery(ReadOnlySpan<byte> query, IBufferWriter<byte> result)
        {
            try
            {
                result.Write(scans ? State.ScanPrefix([]).FirstOrDefault().Value : State.Find("key"u8));
            }
            catch (StoreException)
            {
                result.Write("failed"u8);
            }
        }
    }

    private void CutNewestCheckpoint(StateReplica replica)
    {
        replica.Commit(KeyValueCommand.Put("colour"u8, "red"u8));
        replica.Checkpoint();
        replica.Commit(KeyValueCommand.Put("colour"u8, "green"u8));
        var newest = replica.Checkpoint();
        var folder = _directory.File($"state/{Checkpoints.NameOf(newest.Height, newest.Block)}");
        using var manifest = File.OpenWrite(Assert.Single(Directory.GetFiles(folder, "MANIFEST-*")));
        manifest.SetLength(manifest.Length - 20);
    }
}
