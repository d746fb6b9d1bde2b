using HotStuff.StateMachine;

namespace HotStuff.StateStore.Tests;

[Trait("Run", "long")]
public sealed class CleanStopTests : IDisposable
{
    private const int Blocks = 4;

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [Trait("Run", "long")]
    public void A_clean_stop_leaves_nothing_to_replay_and_changes_no_checkpoint(bool isOnDisk, bool isPaged)
    {
        using var steady = Loaded(new MemoryDisk(), isOnDisk, isPaged);
        using var replica = Loaded(Rocks(), isOnDisk, isPaged);

        // The second stop follows no new block.
        Assert.Equal(0, Restart(replica, isOnDisk));
        Assert.Equal(0, Restart(replica, isOnDisk));

        Assert.Equal(isOnDisk || isPaged, replica.Disk.Has("live"));
        Assert.Equal(steady.Checkpoint().Digest, replica.Checkpoint().Digest);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public void A_short_replay_is_not_worth_a_database_unless_the_last_snapshot_is_missing(bool hasSnapshot, int replayed)
    {
        using var replica = Loaded(new MemoryDisk());
        replica.TakesSnapshot = () => hasSnapshot;
        while (replica.State.Height.Number <= StateReplica.Paged.SnapshotBlocks)
            replica.Commit();

        Assert.Equal(replayed, Restart(replica));
    }

    [Fact]
    public void The_change_feed_survives_a_clean_stop_but_is_not_loaded_into_a_later_state()
    {
        using var replica = Loaded(Rocks(), isPaged: true);
        var before = Changes();
        Assert.NotEmpty(KeyValueChanges.TryReadPage(before)!.Changes);

        Assert.Equal(0, Restart(replica));
        Assert.Equal(before, Changes());

        replica.Commit([KeyValueCommand.Increment("n"u8, 1)]);
        replica.Checkpoint();
        replica.Start(isOnDisk: false);
        Assert.Equal([KeyValueChanges.Gone], Changes());

        byte[] Changes()
        {
            var page = new System.Buffers.ArrayBufferWriter<byte>();
            replica.State.Query(new ChangesQuery([], new ChangePlace(1, 80), Blocks).Write(), page);
            return page.WrittenSpan.ToArray();
        }
    }

    [Fact]
    public void A_state_that_has_diverged_is_not_saved()
    {
        using var replica = Loaded(Rocks());

        replica.Stored.Distrust();

        Assert.Equal(Blocks, Restart(replica));
    }

    [Fact]
    public void A_state_whose_last_block_did_not_complete_is_not_saved()
    {
        using var replica = Loaded(new MemoryDisk());
        var block = StateReplica.Child(replica.State.Last!);
        replica.Store.Commit([block]);

        replica.State.Execute(block);

        Assert.Equal(Blocks + 1, Restart(replica));
    }

    [Fact]
    public void A_crash_at_any_write_of_the_stop_loses_nothing()
    {
        var (isSaved, writes) = (false, 0);
        for (; !isSaved && writes < 100; writes++)
        {
            using var replica = Loaded(new MemoryDisk());
            var (digest, left) = (replica.State.Digest(), writes);
            replica.Disk.Changes = () => _ = --left >= 0 ? 0 : throw new StoreException("the process has died");
            isSaved = Record.Exception(replica.Stored.SaveForRestart) is null;
            left = int.MaxValue;

            replica.Start(isOnDisk: false);

            Assert.Equal(digest, replica.State.Digest());
        }

        Assert.InRange(writes, 3, 99);
    }

    private static long Restart(StateReplica replica, bool isOnDisk = false)
    {
        replica.Stored.SaveForRestart();
        replica.Start(isOnDisk);
        return replica.Replayed;
    }

    private static StateReplica Loaded(IStateDisk disk, bool isOnDisk = false, bool isPaged = false)
    {
        var replica = new StateReplica(disk, StateReplica.Paged with { PagedCheckpoints = isPaged }) { BatchCommands = long.MaxValue };
        replica.Start(isOnDisk);
        for (var block = 0; block < Blocks; block++)
            replica.Commit([KeyValueCommand.Increment("n"u8, 1), .. Enumerable.Repeat(KeyValueCommand.Put("k"u8, new byte[4_000]), 100)]);
        return replica;
    }

    private RocksDisk Rocks() => new(_directory.File("state"), cacheBytes: 8 * 1024 * 1024);
}
