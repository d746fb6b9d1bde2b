using System.Buffers;
using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

public sealed class ServedCheckpointsTests
{
    private static readonly ProtocolLimits Limits = new() { SnapshotBytes = 1024 * 1024 };

    // The index of a state of about 10 MB.
    private static readonly SnapshotManifest Manifest =
        SnapshotManifest.Of(Samples.Block, new ReadOnlySequence<byte>(new byte[110_000]), Limits.SnapshotChunkBytes);

    private readonly ManualTime _time = new(DateTimeOffset.UnixEpoch);

    [Fact]
    public void A_checkpoint_stays_while_a_peer_asks_for_it_and_goes_after_a_silence()
    {
        var served = new ServedCheckpoints(_time);
        served.Note(Manifest, Limits);
        Assert.Equal([Manifest.Height], served.Keep());

        _time.Advance(TimeSpan.FromSeconds(31));

        Assert.Empty(served.Keep());
    }

    [Fact]
    public void A_peer_that_asks_for_ever_keeps_about_as_many_bytes_of_blocks_as_the_state_has()
    {
        var served = new ServedCheckpoints(_time);

        var kept = Enumerable.Range(0, 100).TakeWhile(_ =>
        {
            served.Note(Manifest, Limits);
            return served.Keep().Count > 0;
        });

        Assert.Equal(4 + 10, kept.Count());
    }
}
