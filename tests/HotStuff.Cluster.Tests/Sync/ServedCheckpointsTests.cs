using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

public sealed class ServedCheckpointsTests
{
    private static readonly ProtocolLimits Limits = new() { SnapshotBytes = 1024 * 1024 };

    private static readonly Height Checkpoint = new(100);

    private readonly ManualTime _time = new(DateTimeOffset.UnixEpoch);

    [Fact]
    public void A_checkpoint_stays_while_a_peer_asks_for_it_or_its_blocks_and_goes_after_a_silence()
    {
        var served = new ServedCheckpoints(_time);
        served.Note(Checkpoint, Limits, () => 10 * 1024 * 1024);
        _time.Advance(TimeSpan.FromSeconds(20));
        served.NoteBlocks(Checkpoint);
        _time.Advance(TimeSpan.FromSeconds(20));
        served.NoteBlocks(new Height(99));
        Assert.Equal([Checkpoint], served.Keep());

        _time.Advance(TimeSpan.FromSeconds(11));

        Assert.Empty(served.Keep());
    }

    [Fact]
    public void One_whole_snapshot_stays_for_four_checkpoints_however_many_a_peer_asks_for()
    {
        var served = new ServedCheckpoints(_time);
        for (var later = 1; later <= 4; later++)
        {
            served.NoteWhole(Checkpoint, Limits);
            served.NoteWhole(new Height(Checkpoint.Number + later), Limits);
            Assert.Equal([Checkpoint], served.Keep());
        }

        Assert.Empty(served.Keep());
    }

    [Fact]
    public void A_peer_that_asks_for_ever_keeps_about_as_many_bytes_of_blocks_as_the_state_has()
    {
        var served = new ServedCheckpoints(_time);

        var kept = Enumerable.Range(0, 100).TakeWhile(_ =>
        {
            served.Note(Checkpoint, Limits, () => 10 * 1024 * 1024);
            return served.Keep().Count > 0;
        });

        Assert.Equal(4 + 10, kept.Count());
    }
}
