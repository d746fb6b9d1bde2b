namespace HotStuff.Sync.Tests;

[Trait("Run", "long")]
public sealed class CatchUpRepeatTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>On a quarter of 5 Mbit/s, a full block takes about 3 s, and one of a wide chain 110 s.</summary>
    [Theory]
    [InlineData(3, false)]
    [InlineData(110, false)]
    [InlineData(3, true)]
    public void No_peer_is_asked_again_for_what_it_is_still_sending(int secondsPerResponse, bool hasPruned)
    {
        var run = new CatchUpRun();
        foreach (var peer in run.Peers)
        {
            peer.Snapshots = hasPruned ? [CatchUpRun.SnapshotAt(3, chunks: 20)] : [];
            var freeAt = TimeSpan.Zero;
            peer.Delay = () =>
            {
                freeAt = (freeAt > run.Now ? freeAt : run.Now) + (Second * (IsLarge(run.Requests[^1].Request) ? secondsPerResponse : 0));
                return freeAt - run.Now + CatchUpRun.RoundTrip;
            };
        }

        run.Fetch(head: 5);

        Assert.Distinct(run.Requests.Where(one => IsLarge(one.Request)).Select(one => (one.Peer, one.Request with { Id = 0 })));

        bool IsLarge(SyncRequest request) => hasPruned ? request is SyncRequest.Chunk : request is SyncRequest.Blocks;
    }

    [Fact]
    public void A_peer_that_is_known_to_be_silent_does_not_delay_the_choice_of_a_snapshot()
    {
        var run = new CatchUpRun();
        foreach (var peer in run.Peers)
        {
            peer.Snapshots = [CatchUpRun.SnapshotAt(3, chunks: 1)];
            peer.Delay = () => run.Requests[^1].Peer == run.Requests[0].Peer ? TimeSpan.FromDays(1) : CatchUpRun.RoundTrip;
        }

        Assert.InRange(run.Fetch(head: 5), CatchUpRun.Timeout, 1.9 * CatchUpRun.Timeout);
    }

    [Fact]
    public void After_all_messages_were_lost_for_a_minute_a_fetch_resumes_within_a_timeout()
    {
        var run = new CatchUpRun();
        Array.ForEach(run.Peers, peer => peer.Delay = () => run.Now < 60 * Second ? TimeSpan.FromDays(1) : CatchUpRun.RoundTrip);

        Assert.InRange(run.Fetch(head: 5), 60 * Second, (60.1 * Second) + CatchUpRun.Timeout);
    }
}
