using HotStuff.StateMachine;

namespace HotStuff.StateStore.Tests;

[Trait("Run", "long")]
public sealed class CheckpointAfterRestartTests : IDisposable
{
    private const int Keys = 2_000;

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_first_checkpoint_after_a_crash_reads_only_the_changed_pages(bool isOnDisk) =>
        Assert.InRange(ReadsOfCheckpoint(isOnDisk, () => { }), 1, Keys / 5);

    [Theory]
    [InlineData(16)]
    [InlineData(19)]
    public void After_a_write_batch_without_a_note_as_in_a_rollback_it_reads_all_entries(int height) =>
        Assert.InRange(ReadsOfCheckpoint(isOnDisk: true, () => File.Delete(NoteAfter(height))), Keys, 2 * Keys);

    [Fact]
    public void A_truncated_note_is_not_used() => Assert.InRange(
        ReadsOfCheckpoint(isOnDisk: true, () => File.WriteAllBytes(NoteAfter(16), File.ReadAllBytes(NoteAfter(16))[..^6])), Keys, 2 * Keys);

    [Fact]
    public void The_note_of_another_write_batch_is_not_used() =>
        Assert.InRange(ReadsOfCheckpoint(isOnDisk: true, () => File.Copy(NoteAfter(19), NoteAfter(16), overwrite: true)), Keys, 2 * Keys);

    private static byte[] Put(int key, int bytes) => KeyValueCommand.Put(BitConverter.GetBytes(key), new byte[bytes]);

    private string NoteAfter(int height) => _directory.File($"live/note-{height}");

    /// <summary>
    /// Crashes after a checkpoint at height 16 and write batches at 19 and 23. The next checkpoint must equal that of a replica that never stops.
    /// </summary>
    private int ReadsOfCheckpoint(bool isOnDisk, Action whileStopped)
    {
        using var steady = new StateReplica(new MemoryDisk(), StateReplica.Paged);
        using var replica = new StateReplica(new RocksDisk(_directory.Path, cacheBytes: 8 << 20), StateReplica.Paged) { BatchCommands = 80 };
        foreach (var one in (StateReplica[])[steady, replica])
        {
            one.Start(isOnDisk);
            one.Commit(Enumerable.Range(0, Keys).Select(key => Put(key, 100)));
            one.Checkpoint();
            for (var block = 0; block < 9; block++)
                one.Commit(Put(20 * block, 1));
        }

        replica.Dispose();
        whileStopped();
        replica.Start(isOnDisk);
        var reads = 0;
        replica.Disk.Reads = _ => reads++;

        Assert.Equal(steady.Checkpoint().Digest, replica.Checkpoint().Digest);
        Assert.False(File.Exists(NoteAfter(0)));
        return reads;
    }
}
