using System.Buffers;
using Akka.Actor;
using Akka.Event;
using Akka.TestKit;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Crypto.Tests;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

/// <summary>Replica 0 takes snapshots and collects the signatures of 1, 2 and 3.</summary>
[Trait("Run", "long")]
public sealed class SnapshotActorTests : ActorTests
{
    private static readonly TestValidators Validators = TestValidators.Four;
    private readonly IReadOnlyList<Block> _blocks = Validators.Blocks(100);
    private readonly MemoryStore _store = new(Validators.Genesis.ChainId);
    private readonly MessageVerifier _verifier = new(Validators.Genesis);
    private readonly TestProbe[] _peers;
    private readonly IActorRef _actor;

    public SnapshotActorTests()
    {
        _peers = [.. Enumerable.Range(0, 4).Select(_ => CreateTestProbe())];
        _store.Commit(_blocks);
        _actor = Start();
    }

    [Fact]
    public void A_snapshot_is_kept_and_the_own_share_told_to_all()
    {
        Take(10);
        Assert.Equal(new Height(10), Assert.Single(_store.Snapshots.All).Height);
        ExpectMsg(new SnapshotActor.PieceTaken(_blocks[9].Id, IsOver: true));
        foreach (var peer in _peers[1..])
        {
            var share = Sent<InboundCheckpointShare>(peer).Message;
            Assert.Equal(new Height(10), share.Value.Statement.Height);
            Assert.NotNull(_verifier.Verify(share).Value);
        }
    }

    [Fact]
    public void A_snapshot_that_the_signer_rejects_is_kept_and_no_share_is_sent()
    {
        var actor = Start(signer: new Refusing());
        Take(10, actor);
        Assert.Equal(new Height(10), Assert.Single(_store.Snapshots.All).Height);
        Clock.Advance(SnapshotActor.Repetition);
        foreach (var peer in _peers[1..])
            peer.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void A_quorum_of_shares_makes_a_valid_certificate_in_any_order_of_arrival()
    {
        _actor.Tell(ShareOf(1, 10));
        Take(10);
        Assert.Null(_store.Snapshots.All[0].Certificate);
        _actor.Tell(ShareOf(1, 10));
        Assert.Null(_store.Snapshots.All[0].Certificate);
        _actor.Tell(ShareOf(3, 10));
        var certificate = _store.Snapshots.All[0].Certificate!;
        Assert.NotNull(_verifier.Verify(new Unverified<CheckpointCertificate>(certificate)).Value);
        Assert.Equal(new Height(1), _store.OldestHeight);
    }

    [Fact]
    public void Blocks_and_snapshots_below_the_previous_checkpoint_are_pruned()
    {
        foreach (var height in new[] { 20, 40, 60 })
        {
            Take(height);
            _actor.Tell(ShareOf(1, height));
            _actor.Tell(ShareOf(2, height));
        }

        Assert.Equal(new Height(40), _store.OldestHeight);
        Assert.Equal([new Height(40), new Height(60)], _store.Snapshots.All.Select(snapshot => snapshot.Height));
        Take(80);
        Assert.Equal(new Height(40), _store.OldestHeight);
    }

    [Fact]
    public void The_own_share_is_resent_until_there_is_a_certificate()
    {
        Take(10);
        Sent<InboundCheckpointShare>(_peers[1]);
        Clock.Advance(SnapshotActor.Repetition);
        Sent<InboundCheckpointShare>(_peers[1]);
        _actor.Tell(ShareOf(1, 10));
        _actor.Tell(ShareOf(2, 10));
        Clock.Advance(SnapshotActor.Repetition);
        _peers[1].ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void The_pause_between_two_copies_of_a_share_doubles_up_to_16_s()
    {
        Take(10);
        foreach (var seconds in (int[])[2, 4, 8, 16, 16])
        {
            Sent<InboundCheckpointShare>(_peers[1]);
            Clock.Advance(TimeSpan.FromSeconds(seconds - 1));
            _peers[1].ExpectNoMsg(TimeSpan.Zero);
            Clock.Advance(TimeSpan.FromSeconds(1));
        }
    }

    [Fact]
    public void A_peer_that_still_collects_shares_is_sent_the_certificate_and_accepts_it()
    {
        Take(10);
        _actor.Tell(ShareOf(1, 10));
        _actor.Tell(ShareOf(2, 10));
        foreach (var peer in _peers[1..])
            Sent<InboundCheckpointShare>(peer);
        _actor.Tell(ShareOf(3, 10));
        var notice = Sent<CheckpointNotice>(_peers[3]);
        Assert.Equal(OwnTokenFor(3), notice.Token);

        var other = new MemoryStore(Validators.Genesis.ChainId);
        other.Commit(_blocks);
        var late = Start(other);
        Take(10, late);
        late.Tell(_verifier.Verify(notice.Certificate).Value!);
        Assert.Equal(notice.Certificate.Value, other.Snapshots.All[0].Certificate);
    }

    [Fact]
    public void A_replica_that_keeps_differing_from_a_quorum_drops_its_snapshots_has_its_state_replaced_and_still_prunes()
    {
        using var store = new MemoryStore(Validators.Genesis.ChainId);
        var (actor, executor) = (Start(store), CreateTestProbe());
        actor.Tell(new SnapshotActor.ExecutorReady(executor));
        foreach (var height in new[] { 10, 40 })
        {
            store.Commit([.. _blocks.Skip(height - 10).Take(30)]);
            Take(height, actor);
            Take(height + 10, actor);
            foreach (var peer in new[] { 1, 2, 3 })
                actor.Tell(ShareOf(peer, height, contents: 2));
            Take(height + 20, actor);

            Assert.Equal(new Height(height), executor.ExpectMsg<ExecutorActor.ReplaceState>().Certified.Height);
            Assert.Empty(store.Snapshots.All);
        }

        Assert.Equal(new Height(10), store.OldestHeight);
    }

    [Fact]
    public void A_certificate_of_an_ended_epoch_does_not_discard_the_state()
    {
        var (genesis, own, epochs) = (Validators.Genesis, _blocks[9], EpochChain.Of(Validators.Genesis));
        var known = epochs.EndAt(_blocks[^1], epochs.Renewing(4), Validators.Signers);
        using var store = new MemoryStore(genesis.ChainId);
        store.Commit([.. _blocks.Take(9), own]);
        var setup = Setup(store) with { Membership = new KnownEpochs(genesis, known.Since(Epoch.Genesis)) };
        var actor = ActorOfAsTestActorRef<SnapshotActor>(SnapshotActor.Props(setup));
        actor.Tell(new SnapshotActor.Piece(own, new ReadOnlySequence<byte>(Contents(10, 1)), IsLast: true), TestActor);
        var shares = Enumerable.Range(1, 3).Select(peer => ShareOf(peer, 10, contents: 2)).ToList();

        // Unlike Tell, Receive lets exceptions through.
        shares.ForEach(share => actor.Receive(share));
        actor.Receive(_verifier.Combine(shares[0].Value.Statement, [.. shares.Select(share => share.Value.Share)]).Certificate!);

        Assert.Null(Assert.Single(store.Snapshots.All).Certificate);
    }

    [Fact]
    public void A_snapshot_of_an_epoch_that_is_known_to_have_ended_is_kept_and_not_signed_even_after_a_restart()
    {
        var (epochs, setup) = (EpochChain.Of(Validators.Genesis), Setup(_store));
        var actor = Start(setup);
        var ended = epochs.EndAt(_blocks[^1], epochs.Renewing(4), Validators.Signers);
        Assert.True(setup.Membership.Follow(ended.HandoverOf(Epoch.Genesis)!));

        Take(10, actor);
        Start(setup);
        Clock.Advance(SnapshotActor.Repetition);

        Assert.Equal(new Height(10), Assert.Single(_store.Snapshots.All).Height);
        _peers[1].ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void One_replica_with_a_different_state_stops_no_node_and_its_share_is_not_counted()
    {
        Take(10);
        _actor.Tell(ShareOf(1, 10, contents: 2));
        _actor.Tell(ShareOf(2, 10));
        Assert.Null(_store.Snapshots.All[0].Certificate);
        _actor.Tell(ShareOf(1, 10));
        Assert.Null(_store.Snapshots.All[0].Certificate);
        _actor.Tell(ShareOf(3, 10));
        Assert.NotNull(_store.Snapshots.All[0].Certificate);
    }

    [Fact]
    public void When_no_quorum_has_the_same_state_an_error_is_logged_and_the_snapshot_is_discarded()
    {
        Sys.EventStream.SetLogLevel(LogLevel.WarningLevel);
        Sys.EventStream.Subscribe(TestActor, typeof(LogEvent));
        var actor = Start();
        Take(10, actor);
        ExpectMsg(new SnapshotActor.PieceTaken(_blocks[9].Id, IsOver: true));
        actor.Tell(ShareOf(1, 10, contents: 2));
        Assert.StartsWith("after block 10 the state of r1 is not that of this replica", ExpectMsg<Warning>().Message.ToString(), StringComparison.Ordinal);
        actor.Tell(ShareOf(2, 10, contents: 3));
        Assert.Contains("the state machine is not deterministic", ExpectMsg<Error>().Message.ToString(), StringComparison.Ordinal);
        Assert.Empty(_store.Snapshots.All);
        actor.Tell(ShareOf(3, 10, contents: 4));
        ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void When_more_than_f_replicas_have_another_snapshot_the_replica_has_diverged()
    {
        var checksums = new BlockChecksums();
        var actor = ActorOfAsTestActorRef<SnapshotActor>(SnapshotActor.Props(Setup(_store) with { Checksums = checksums }));
        Take(10, actor);

        actor.Tell(ShareOf(1, 10, contents: 2));
        Assert.Null(checksums.DivergedAt);
        actor.Tell(ShareOf(2, 10, contents: 2));
        Assert.Equal(new Height(10), checksums.DivergedAt);
    }

    [Fact]
    public void A_snapshot_that_was_not_certified_before_a_restart_is_signed_again_after_it()
    {
        Take(10);
        var again = Start();
        again.Tell(ShareOf(1, 10));
        again.Tell(ShareOf(2, 10));
        Assert.NotNull(_store.Snapshots.All[0].Certificate);
    }

    [Fact]
    public void A_certificate_of_a_snapshot_before_the_newest_is_made_all_the_same()
    {
        Take(20);
        Take(40);
        _actor.Tell(ShareOf(1, 20));
        _actor.Tell(ShareOf(2, 20));
        Assert.NotNull(_store.Snapshots.All[0].Certificate);
        Assert.Null(_store.Snapshots.All[1].Certificate);
        _actor.Tell(ShareOf(1, 40));
        _actor.Tell(ShareOf(2, 40));
        Assert.NotNull(_store.Snapshots.All[1].Certificate);
        Assert.Equal(new Height(20), _store.OldestHeight);
    }

    [Fact]
    public void A_peer_that_collects_shares_for_the_previous_checkpoint_is_sent_its_certificate_too()
    {
        foreach (var height in new[] { 20, 40 })
        {
            Take(height);
            _actor.Tell(ShareOf(1, height));
            _actor.Tell(ShareOf(2, height));
        }

        foreach (var _ in new[] { 20, 40 })
            Sent<InboundCheckpointShare>(_peers[3]);
        _actor.Tell(ShareOf(3, 20));
        Assert.Equal(new Height(20), Sent<CheckpointNotice>(_peers[3]).Certificate.Value.Height);
    }

    [Fact]
    public void While_shares_are_withheld_snapshots_do_not_pile_up_and_the_certified_one_stays()
    {
        Take(10);
        _actor.Tell(ShareOf(1, 10));
        _actor.Tell(ShareOf(2, 10));
        for (var height = 20; height <= 90; height += 10)
            Take(height);
        // Besides the latest uncertified snapshot, the one with the highest rank is kept, which is the same on every replica.
        var preferred = Enumerable.Range(2, 7).Select(i => 10 * i).OrderBy(height => SnapshotRank.Of(_blocks[height - 1].Id)).Last();
        Assert.Equal([new Height(10), new Height(preferred), new Height(90)], _store.Snapshots.All.Select(snapshot => snapshot.Height));
        _actor.Tell(ShareOf(1, preferred));
        _actor.Tell(ShareOf(2, preferred));
        Assert.NotNull(_store.Snapshots.All[1].Certificate);
    }

    private static byte[] Contents(int height, int contents) => [.. Enumerable.Repeat((byte)contents, 100 + height)];

    private IActorRef Start(MemoryStore? store = null, IReplicaSigner? signer = null) => Start(Setup(store ?? _store, signer));

    private IActorRef Start(SnapshotSetup setup)
    {
        var actor = ActorOfAsTestActorRef<SnapshotActor>(SnapshotActor.Props(setup));
        actor.Tell(Changed([.. new[] { 1, 2, 3 }.Select(peer => Proven(peer, _peers[peer]))]));
        return actor;
    }

    private static SnapshotSetup Setup(MemoryStore store, IReplicaSigner? signer = null) =>
        Setups.Snapshots(Validators.Genesis, signer ?? Validators.Signers[0], store);

    private void Take(int height, IActorRef? actor = null) =>
        (actor ?? _actor).Tell(new SnapshotActor.Piece(_blocks[height - 1], new ReadOnlySequence<byte>(Contents(height, 1)), IsLast: true), TestActor);

    private Verified<CheckpointShare> ShareOf(int replica, int height, int contents = 1)
    {
        var manifest = SnapshotManifest.Of(
            _blocks[height - 1], new ReadOnlySequence<byte>(Contents(height, contents)), Validators.Genesis.Limits.SnapshotChunkBytes);
        var statement = new CheckpointStatement(Epoch.Genesis, manifest.Height, manifest.Block, manifest.Digest);
        var signature = Validators.Signers[replica].SignShare(SignedBytes.Checkpoint(Validators.Genesis.ChainId, statement));
        return _verifier.Verify(new Unverified<CheckpointShare>(new CheckpointShare(statement, new SignatureShare(new ReplicaId(replica), signature)))).Value!;
    }

    private sealed class Refusing : IReplicaSigner
    {
        public ReplicaId Replica => new(0);

        public Signature SignShare(ReadOnlySpan<byte> statement) => Signature.None;

        public Signature Sign(ReadOnlySpan<byte> statement) => Signature.None;
    }
}
