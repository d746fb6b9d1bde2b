using HotStuff.Consensus;
using static HotStuff.Sync.Tests.CatchUpRun;

namespace HotStuff.Sync.Tests;

/// <summary>Peer 1 is faulty, and is asked first. It must not set the pace of a catch-up, or keep it from ending.</summary>
[Trait("Run", "long")]
public sealed class CatchUpPaceTests
{
    private static readonly TimeSpan Timeout = CatchUpRun.Timeout;
    private static readonly Snapshot Old = SnapshotAt(100, chunks: 1000);
    private static readonly Snapshot Newest = SnapshotAt(350, chunks: 1000);

    [Theory]
    [InlineData("descent")]
    [InlineData("ranges")]
    [InlineData("chunks")]
    [InlineData("pages")]
    public void A_peer_that_responds_just_in_time_slows_no_download_by_more_than_half(string download)
    {
        var honest = Fetch(delay: RoundTrip);

        var disturbed = Fetch(delay: 0.98 * Timeout);

        // It may also hold up each stage of the fetch once.
        Assert.InRange(disturbed, honest, (1.5 * honest) + (3 * Timeout));

        TimeSpan Fetch(TimeSpan delay)
        {
            var run = new CatchUpRun { IsPaged = download == "pages" };
            run.Peers[1].Delay = () => delay;
            foreach (var peer in run.Peers)
            {
                peer.MaxResponseBytes = 1;
                peer.Snapshots = download switch { "chunks" => [Newest], "pages" => [SnapshotAt(350, chunks: 1)], _ => [] };
                if (download == "descent")
                    peer.Change = (request, response) => request is SyncRequest.Range ? new SyncResponse.Range([], null) { Id = request.Id } : response;
            }

            return run.Fetch();
        }
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_peer_that_responds_later_each_time_does_not_stretch_the_wait_for_it()
    {
        var run = AllWith(SnapshotAt(350, chunks: 20_000));
        var delay = Timeout;
        run.Peers[1].Delay = () => delay *= 1.2;

        Assert.InRange(run.Fetch(), TimeSpan.Zero, 1.5 * (20_000 / 4 + 20_000 / 32) * RoundTrip);
    }

    [Fact]
    public void An_obsolete_checkpoint_is_not_downloaded_although_it_is_offered_first()
    {
        var run = AllWith(Newest);
        run.Peers[1].Snapshots = [Old];

        run.Fetch();

        Assert.Equal(350, run.FetchedSnapshot);
        Assert.DoesNotContain(run.Requests, asked => (asked.Request as SyncRequest.OfSnapshot)?.Snapshot == Old.Stored.Manifest.Digest);
    }

    [Fact]
    public void A_peer_whose_checkpoint_was_of_no_use_is_asked_again()
    {
        var run = AllWith(Old);
        run.After(10 * Timeout, () => Array.ForEach(run.Peers, peer => peer.Snapshots = [Newest]));

        run.Fetch(new SyncInput.FetchState(AtLeast: new Height(101)));

        Assert.Equal(350, run.FetchedSnapshot);
    }

    [Theory]
    [InlineData(350L)]
    [InlineData(350L, 300L)]
    public void A_snapshot_that_the_protocol_has_rejected_gives_way_to_the_offers_of_other_peers(params long[] lost)
    {
        var run = AllWith(Old);
        run.Rejected = lost;
        foreach (var (index, height) in lost.Index())
            run.Peers[index + 1].Snapshots = [Old, SnapshotAt((int)height, chunks: 1)];

        run.Fetch();

        Assert.Equal(100, run.FetchedSnapshot);
        Assert.Equal(lost.Select(height => Chain[(int)height - 1].Id), run.Discarded);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_rejected_snapshot_that_is_the_only_offer_is_fetched_ever_more_rarely_and_delays_no_new_offer(bool isForState)
    {
        var run = AllWith(SnapshotAt(350, chunks: 10));
        var restored = TimeSpan.FromSeconds(60);
        run.Rejected = [350];
        run.After(restored, () => Array.ForEach(run.Peers, peer => peer.Snapshots = [SnapshotAt(100, chunks: 10)]));

        var time = isForState ? run.Fetch(new SyncInput.FetchState()) : run.Fetch();

        Assert.Equal(100, run.FetchedSnapshot);
        Assert.InRange(run.Discarded.Count, 2, 8);
        Assert.InRange(time, restored, restored + Timeout);
    }

    [Fact]
    [Trait("Run", "long")]
    public void A_snapshot_that_was_rejected_for_ten_minutes_is_installed_within_half_a_minute_once_the_protocol_admits_it()
    {
        var run = AllWith(SnapshotAt(350, chunks: 10));
        var admitted = TimeSpan.FromMinutes(10);
        run.Rejected = [350];
        run.After(admitted, () => run.Rejected = []);

        Assert.InRange(run.Fetch(), admitted, admitted + TimeSpan.FromSeconds(30));
        Assert.Equal(350, run.FetchedSnapshot);
    }

    [Fact]
    public void The_highest_checkpoint_is_taken_although_the_first_two_peers_offer_a_lower_one()
    {
        var run = AllWith(Old);
        run.Peers[3].Snapshots = [Old, Newest];
        run.Peers[2].Snapshots = [Newest, Old];

        run.Fetch();

        Assert.Equal(350, run.FetchedSnapshot);
    }

    [Fact]
    public void A_higher_checkpoint_of_one_slow_peer_is_abandoned_for_the_common_one()
    {
        var run = AllWith(Old);
        run.Peers[1].Snapshots = [Newest];
        run.Peers[1].Delay = () => 0.9 * Timeout;

        var took = run.Fetch();

        Assert.Equal(100, run.FetchedSnapshot);
        Assert.InRange(took, TimeSpan.Zero, 20 * Timeout);
    }

    [Theory]
    [InlineData(0.02)]
    [InlineData(3)]
    public void One_offer_of_a_checkpoint_starts_no_snapshot_while_other_peers_have_the_blocks(double timeoutsPerResponse)
    {
        var run = new CatchUpRun();
        run.Peers[1].Snapshots = [Newest];
        run.Peers[2].Delay = run.Peers[3].Delay = () => timeoutsPerResponse * Timeout;

        run.Fetch();

        Assert.Null(run.FetchedSnapshot);
    }

    [Fact]
    public void A_peer_that_serves_pruned_blocks_slowly_is_abandoned_for_a_snapshot()
    {
        var run = AllWith(SnapshotAt(350, chunks: 1));
        run.Peers[1].Snapshots = [];
        run.Peers[1].Delay = () => 0.9 * Timeout;

        var took = run.Fetch();

        Assert.Equal(350, run.FetchedSnapshot);
        Assert.InRange(took, TimeSpan.Zero, 6 * Timeout);
    }

    [Theory]
    [InlineData(900_000, 8)]
    [InlineData(10_000_000, 0)]
    public void A_peer_that_hides_its_checkpoint_does_not_make_the_replica_ask_for_every_pruned_range(long height, int maxRanges)
    {
        var head = BlockAt(height);
        var run = AllWith(SnapshotOf(head, chunks: 1));
        Array.ForEach(run.Peers, peer => peer.CommittedHeight = head.Height);
        run.Peers[1].Change = (request, response) => request is SyncRequest.Blocks blocks && blocks.Head == head.Id
            ? new SyncResponse.Blocks([new Unverified<Block>(head)], More: true, Checkpoint: null) { Id = request.Id }
            : response;

        var took = run.Fetch(head);

        Assert.Equal(height, run.FetchedSnapshot);
        Assert.InRange(took, TimeSpan.Zero, Timeout);
        Assert.InRange(run.Requests.Count(asked => asked.Request is SyncRequest.Range), 0, 2 * maxRanges);
    }

    [Fact]
    public void A_liar_and_a_lagging_peer_that_lack_every_snapshot_do_not_restart_the_download_endlessly()
    {
        var run = new CatchUpRun();
        run.Peers[1].CommittedHeight = run.Peers[2].CommittedHeight = Height.Genesis;
        run.Peers[3].Snapshots = [Old];
        // A download takes three seconds, and a newer checkpoint comes every second.
        for (var second = 1; second < 20; second++)
        {
            var height = 100 + second;
            run.After(TimeSpan.FromSeconds(second), () => run.Peers[3].Snapshots.Add(SnapshotAt(height, chunks: 1000)));
        }

        Assert.InRange(run.Fetch(), TimeSpan.Zero, TimeSpan.FromSeconds(10));
    }

    [Fact]
    public void Newer_checkpoints_do_not_interrupt_a_snapshot_that_the_peers_still_have()
    {
        var run = AllWith(Old);
        run.After(2 * Timeout, () => Array.ForEach(run.Peers, peer => peer.Snapshots.Add(Newest)));

        run.Fetch();

        Assert.Equal(100, run.FetchedSnapshot);
        Assert.Equal(1000, run.Requests.Count(asked => asked.Request is SyncRequest.Chunk));
    }

    [Fact]
    public void A_peer_that_sends_an_endless_manifest_holds_the_download_up_for_one_timeout()
    {
        var run = AllWith(SnapshotAt(350, chunks: 1));
        run.Peers[1].Change = (request, response) =>
        {
            if (request is not SyncRequest.Manifest { Piece: < int.MaxValue })
                return response;
            run.Peers[1].Delay = () => 0.9 * Timeout;
            return new SyncResponse.Piece(new byte[1024], Total: 8_000_000) { Id = request.Id };
        };
        run.Peers[1].Delay = () => TimeSpan.Zero;

        Assert.InRange(run.Fetch(), Timeout, 2 * Timeout);
    }

    [Fact]
    public void Peers_that_were_unreachable_for_a_long_time_are_asked_again_while_a_slow_peer_serves()
    {
        var run = AllWith(Newest);
        var healed = TimeSpan.FromSeconds(30);
        run.Peers[1].Delay = () => 0.9 * Timeout;
        run.Peers[2].Delay = run.Peers[3].Delay = () => run.Now < Timeout || run.Now >= healed ? RoundTrip : TimeSpan.FromDays(1);

        Assert.InRange(run.Fetch(), healed, healed + (64 * Timeout));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Run", "long")]
    public void A_link_that_takes_several_timeouts_for_each_response_carries_few_duplicates(bool isPaged)
    {
        var run = new CatchUpRun { LinkTime = isPaged ? Timeout : 4 * Timeout, IsPaged = isPaged };
        var snapshot = SnapshotAt(350, chunks: isPaged ? 1 : 500);
        Array.ForEach(run.Peers, peer => peer.Snapshots = [snapshot]);

        Assert.InRange(run.Fetch(), TimeSpan.Zero, 1.2 * (isPaged ? 1500 : 500) * run.LinkTime);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_only_source_is_used_although_all_its_responses_are_late(bool hasPruned)
    {
        var run = new CatchUpRun();
        run.Peers[1].CommittedHeight = run.Peers[2].CommittedHeight = Height.Genesis;
        run.Peers[3].Snapshots = hasPruned ? [SnapshotAt(5, chunks: 20)] : [];
        run.Peers[3].Delay = () => 6 * Timeout;

        run.Fetch(head: 10);

        Assert.Equal(hasPruned ? 5 : null, run.FetchedSnapshot);
    }

    [Fact]
    public void Ranges_leave_out_the_heights_of_stored_blocks()
    {
        var run = new CatchUpRun();
        long[] stored = [1, 7, 8, 200];
        run.Put([.. stored.Select(height => Chain[(int)height - 1])]);

        run.Fetch(head: 300, stored);

        var asked = run.Requests.Select(one => one.Request).OfType<SyncRequest.Range>()
            .SelectMany(range => Enumerable.Range((int)range.First.Number, range.Count));
        Assert.Equal(Enumerable.Range(1, 250).Except(stored.Select(height => (int)height)), asked.Where(height => height <= 250).Distinct().Order());
    }

    [Fact]
    public void A_store_that_ends_at_a_height_serves_no_later_block_or_snapshot()
    {
        var (peer, height) = (new ReplicaId(1), Newest.Stored.Manifest.Height);
        var manifest = new SyncRequest.Manifest(Newest.Stored.Manifest.Digest, Piece: 0);
        var range = new SyncRequest.Range(new Height(1), Count: 100, MaxBytes: int.MaxValue);

        Assert.False(((SyncResponse.Piece)UpTo(height, [Newest]).Answer(peer, manifest)).Bytes.IsEmpty);
        Assert.True(((SyncResponse.Piece)UpTo(new Height(height.Number - 1), [Newest]).Answer(peer, manifest)).Bytes.IsEmpty);
        // Block 5 certifies block 4.
        Assert.Equal(4, ((SyncResponse.Range)UpTo(new Height(5), []).Answer(peer, range)).OldestFirst.Length);

        static SyncServer UpTo(Height last, List<Snapshot> snapshots) =>
            new(new StoreUpTo(new Peer { Snapshots = snapshots }, last), _ => Limits, _ => int.MaxValue, served: null);
    }

    [Fact]
    public void A_request_for_a_piece_of_a_manifest_costs_no_copy_of_the_manifest()
    {
        var server = new SyncServer(new Peer { Snapshots = [Newest] }, _ => Limits, _ => 1, served: null);
        var request = new SyncRequest.Manifest(Newest.Stored.Manifest.Digest, Piece: 1);
        server.Answer(new ReplicaId(1), request);

        var before = GC.GetAllocatedBytesForCurrentThread();
        var piece = (SyncResponse.Piece)server.Answer(new ReplicaId(1), request);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, piece.Total / 10);
    }

    private static CatchUpRun AllWith(Snapshot snapshot)
    {
        var run = new CatchUpRun();
        Array.ForEach(run.Peers, peer => peer.Snapshots = [snapshot]);
        return run;
    }
}
