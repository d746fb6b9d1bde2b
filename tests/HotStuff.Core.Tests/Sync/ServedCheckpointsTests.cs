using HotStuff.Consensus;

namespace HotStuff.Sync.Tests;

public sealed class ServedCheckpointsTests
{
    private static readonly ProtocolLimits Limits = ChainOptions.Default.Limits with { SnapshotBytes = 1024 * 1024 };

    private static readonly Height Checkpoint = new(100);

    private static readonly ReplicaId Peer = new(1);

    private readonly ManualTime _time = new(DateTimeOffset.UnixEpoch);

    [Fact]
    public void A_checkpoint_stays_while_a_peer_asks_for_it_or_its_blocks_and_goes_after_a_silence()
    {
        var served = new ServedCheckpoints(_time);
        served.Note(Peer, Checkpoint, Limits, () => 10 * 1024 * 1024);
        _time.Advance(TimeSpan.FromSeconds(20));
        served.NoteBlocks(Peer, Checkpoint);
        _time.Advance(TimeSpan.FromSeconds(20));
        served.NoteBlocks(Peer, new Height(99));
        Assert.Equal([Checkpoint], served.Keep());

        _time.Advance(TimeSpan.FromSeconds(11));

        Assert.Empty(served.Keep());
    }

    [Fact]
    public void A_peer_holds_one_checkpoint_and_cannot_displace_that_of_another_peer()
    {
        var served = new ServedCheckpoints(_time);
        served.Note(new ReplicaId(2), new Height(80), Limits, () => 0);
        served.Note(Peer, Checkpoint, Limits, () => 0);
        served.Note(new ReplicaId(2), new Height(90), Limits, () => 0);

        Assert.Equal([new Height(90), Checkpoint], served.Keep().Order());
    }

    [Fact]
    public void All_observers_together_pin_one_checkpoint_and_one_that_keeps_asking_must_give_way()
    {
        var (hostile, honest) = (new ReplicaId(4), new ReplicaId(5));
        var served = new ServedCheckpoints(_time) { Observers = () => new ObserverNodes([hostile, honest], 2) };
        served.Note(Peer, Checkpoint, Limits, () => 0);
        served.Note(hostile, new Height(80), Limits, () => 0);
        served.Note(honest, new Height(90), Limits, () => 0);
        Assert.Equal([new Height(80), Checkpoint], served.Keep().Order());

        served.Note(hostile, new Height(110), Limits, () => 0);
        served.Note(honest, new Height(120), Limits, () => 0);
        Assert.Equal([Checkpoint, new Height(120)], served.Keep().Order());

        served.Note(hostile, new Height(130), Limits, () => 0);
        Assert.Equal([Checkpoint, new Height(120)], served.Keep().Order());
    }

    [Fact]
    public void A_peer_that_keeps_asking_pins_about_as_many_bytes_of_blocks_as_the_state_has()
    {
        var served = new ServedCheckpoints(_time);

        var kept = Enumerable.Range(0, 100).TakeWhile(_ =>
        {
            served.Note(Peer, Checkpoint.Next, Limits, () => 10 * 1024 * 1024);
            served.Note(Peer, Checkpoint, Limits, () => 10 * 1024 * 1024);
            return served.Keep().Count > 0;
        });

        Assert.Equal(4 + 10, kept.Count());
    }
}
