using Akka.Actor;
using Akka.TestKit;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Network.Tests;

/// <summary>Replica 0 and its three peers, played by probes, in virtual time.</summary>
[Trait("Run", "long")]
public sealed class PeersActorTests : Akka.TestKit.Xunit2.TestKit
{
    private static readonly Digest Restored = Digest.Of("restored"u8);

    private readonly LinkCounters _counters = new();
    private readonly MemoryStore _evidence = new(Samples.Chain);
    private readonly Dictionary<int, TestProbe> _peers;
    private readonly TestProbe _subscriber;
    private readonly IActorRef _actor;
    private IActorRef? _disconnected;
    private ReplicaId? _withOldKey;
    private ObserverNodes _observers = ObserverNodes.None;

    public PeersActorTests()
        : base("""
            akka.scheduler.implementation = "Akka.TestKit.TestScheduler, Akka.TestKit"
            """)
    {
        _peers = new[] { 1, 2, 3 }.ToDictionary(index => index, _ => CreateTestProbe());
        _subscriber = CreateTestProbe();
        var setup = new PeersActor.Setup(
            Samples.Committee,
            new FakeSigner(0),
            FakeSigner.Verify,
            [.. _peers.Keys.Select(index => new PeerAddress(new ReplicaId(index), "localhost", 1000 + index))],
            address => _peers[address.Replica.Index].Ref,
            _evidence,
            _counters)
        {
            IsConnected = peer => peer.Equals(_disconnected) is false,
            HasOldKey = peer => peer == _withOldKey,
            Observers = () => _observers,
        };
        _actor = ActorOfAsTestActorRef<PeersActor>(PeersActor.Props(setup));
        _actor.Tell(new PeersActor.Subscribe(_subscriber.Ref));
    }

    private TestScheduler Clock => (TestScheduler)Sys.Scheduler;

    [Fact]
    public void All_peers_start_unauthenticated_and_are_challenged_with_distinct_nonces()
    {
        Assert.All(Latest().Links, link => Assert.False(link.Proven));
        Assert.Equal(3, new[] { 1, 2, 3 }.Select(peer => Challenge(peer).Nonce).Distinct().Count());
    }

    [Fact]
    public void In_a_large_cluster_the_challenges_of_a_silent_peer_back_off()
    {
        var silent = _peers[ReplacePeers(31)[0]];

        var retries = Enumerable.Range(1, 35).Where(_ =>
        {
            Clock.Advance(PeersActor.HelloInterval);
            return silent.ReceiveOne(TimeSpan.Zero) is not null;
        });

        Assert.Equal([1, 3, 7, 15, 25, 35], retries.ToList());
    }

    [Fact]
    public void The_retries_of_a_peer_do_not_cause_further_challenges()
    {
        ReplacePeers(30, kept: 1);
        for (var tick = 0; tick < 14; tick++)
        {
            _actor.Tell(HelloOf(1, Instance(1), 5));
            Clock.Advance(PeersActor.HelloInterval);
        }

        var sent = _peers[1].ReceiveWhile(TimeSpan.FromSeconds(3), TimeSpan.Zero, frame => (OutboundFrame)frame);
        Assert.Equal(4, sent.Count(frame => frame.Manifest == Manifests.Hello));
    }

    [Theory]
    [InlineData(7)]
    [InlineData(8)]
    public void A_peer_that_returns_during_the_backoff_is_challenged_within_an_interval(int absentFor)
    {
        _actor.Tell(ProofOf(1, Challenge(1)));
        ReplacePeers(30, kept: 1);
        _actor.Tell(new PeersActor.ConnectionEnded(new ReplicaId(1)));
        for (var tick = 0; tick < absentFor; tick++)
            Clock.Advance(PeersActor.HelloInterval);
        _peers[1].ReceiveN(3);

        _actor.Tell(HelloOf(1, Instance(1), 5));
        Clock.Advance(PeersActor.HelloInterval);

        Receive<LinkProof>(1);
        Challenge(1);
    }

    [Fact]
    public void Silent_observers_do_not_delay_the_retries_of_a_validator()
    {
        _observers = new([.. Enumerable.Range(5, ObserverNodes.Max).Select(index => new ReplicaId(index))], ObserverNodes.Max);
        var validator = _peers[ReplacePeers(1 + ObserverNodes.Max)[0]];

        for (var tick = 0; tick < 3; tick++)
        {
            Clock.Advance(PeersActor.HelloInterval);
            validator.ExpectMsg<OutboundFrame>();
        }
    }

    [Fact]
    public void A_peer_is_authenticated_after_a_valid_proof()
    {
        Latest();
        _actor.Tell(ProofOf(1, Challenge(1), token: 0x99));
        var peers = Latest();
        Assert.Equal([new ReplicaId(1)], peers.Links.Where(link => link.Proven).Select(link => link.Address.Replica));
        Assert.Equal((UInt128)0x99, peers.Find(new ReplicaId(1))!.Expected);
    }

    [Fact]
    public void A_peer_whose_key_is_no_longer_accepted_is_challenged_before_its_connection_ends()
    {
        Latest();
        var first = Challenge(1);
        _actor.Tell(ProofOf(1, first));

        Assert.False(Latest().Find(new ReplicaId(1))!.Identity!.HasLapsed(_ => null));
        Clock.Advance(PeersActor.HelloInterval);

        Assert.NotEqual(first.Nonce, Challenge(1).Nonce);
    }

    [Fact]
    public void A_challenge_is_repeated_until_there_is_a_proof()
    {
        var first = Challenge(1);
        Clock.Advance(PeersActor.HelloInterval - TimeSpan.FromMilliseconds(1));
        _peers[1].ExpectNoMsg(TimeSpan.Zero);
        Clock.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(first, Challenge(1));
        _actor.Tell(ProofOf(1, first));
        Clock.Advance(PeersActor.HelloInterval);
        _peers[1].ExpectNoMsg(TimeSpan.Zero);
        Assert.NotNull(Challenge(2));
        Assert.NotNull(Challenge(2));
    }

    [Fact]
    public void A_disconnected_peer_is_challenged_until_it_authenticates_again()
    {
        _actor.Tell(ProofOf(1, Challenge(1)));
        _disconnected = _peers[1].Ref;
        Clock.Advance(PeersActor.HelloInterval);
        Challenge(1);
        Clock.Advance(PeersActor.HelloInterval);
        var last = Challenge(1);
        _disconnected = null;
        _actor.Tell(ProofOf(1, last));
        Clock.Advance(PeersActor.HelloInterval);
        _peers[1].ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void Subscribers_are_notified_at_once_when_an_authenticated_peer_disconnects_and_when_it_returns()
    {
        Latest();
        _actor.Tell(ProofOf(1, Challenge(1)));
        var before = Latest();
        _actor.Tell(new PeersActor.ConnectionEnded(new ReplicaId(2)));
        _actor.Tell(new PeersActor.ConnectionEnded(new ReplicaId(1)));
        var ended = _subscriber.ExpectMsg<PeersChanged>();
        Assert.Equal([new ReplicaId(1)], ended.Peers.Lost);
        Assert.Empty((ended with { NextResend = new ReplicaId(1) }).ToCatchUp(before));

        // Other messages may have reopened the connection.
        Clock.Advance(PeersActor.HelloInterval);
        _actor.Tell(ProofOf(1, Challenge(1)));
        Assert.Equal([new ReplicaId(1)], _subscriber.ExpectMsg<PeersChanged>().ToCatchUp(ended.Peers));
    }

    [Fact]
    public void A_peer_that_names_another_history_exchanges_only_ends_of_epochs_and_requests_for_them()
    {
        Latest();
        _actor.Tell(ProofOf(1, Challenge(1), history: Restored));

        var (peers, peer) = (Latest(), new ReplicaId(1));
        Assert.Equal((false, ActorRefs.Nobody), (peers.Find(peer)!.IsUp, peers.Find(peer)!.Target));
        Assert.Equal([peer], peers.Lost);
        Assert.False(peers.Accepts(Request(1, 0x42)));
        Assert.False(peers.Accepts(new ProtocolMessage(0, new NextView(peer, Samples.Qc, null))));
        Assert.False(peers.Accepts(new ProtocolMessage(0x42, new Inquiry(peer, 0) { Floor = new View(9) })));
        Assert.True(peers.Accepts(new ProtocolMessage(0x42, new Inquiry(peer, 0))));
    }

    [Fact]
    public void A_proof_whose_history_was_changed_is_rejected()
    {
        var proof = ProofOf(1, Challenge(1), history: Restored);

        _actor.Tell(proof with { History = default });

        Refused(LinkRefusal.BadSignature, 1);
    }

    [Fact]
    public void A_peer_that_does_not_name_the_restored_history_is_shown_it_at_once_and_then_with_backoff()
    {
        FollowRestore();
        _actor.Tell(ProofOf(1, Challenge(1)));
        _actor.Tell(ProofOf(2, Challenge(2), history: Restored));

        var ticks = Enumerable.Range(0, 100).SelectMany(tick =>
        {
            var changes = _subscriber.ReceiveWhile(TimeSpan.FromSeconds(3), TimeSpan.Zero, change => (PeersChanged)change);
            Clock.Advance(PeersActor.HelloInterval);
            return changes.SelectMany(change => change.ToShowHistory.Select(peer => (peer.Index, tick, change.Peers.Find(peer)!.IsUp)));
        });

        Assert.Equal(((int[])[0, 1, 3, 7, 15, 31, 63, 95]).Select(tick => (1, tick, false)), ticks.ToList());
    }

    [Fact]
    public void After_a_restore_is_learned_a_new_instance_proves_its_history()
    {
        var before = FollowRestore();
        Assert.NotEqual(before.Instance, Challenge(1).Instance);

        _actor.Tell(HelloOf(1, Instance(1), 5));

        var proof = Receive<LinkProof>(1);
        Assert.Equal(Restored, proof.History);
        var statement = SignedBytes.LinkProof(Samples.Chain, proof.From, proof.To, 5, proof.Token, proof.Instance, proof.History);
        Assert.True(FakeSigner.Verify(proof.From, statement, proof.Signature));
    }

    [Fact]
    public void Subscribers_hear_after_more_than_an_interval_which_peers_never_came()
    {
        Latest();
        _actor.Tell(ProofOf(1, Challenge(1)));
        Latest();
        Clock.Advance(PeersActor.HelloInterval);
        _subscriber.ExpectNoMsg(TimeSpan.Zero);
        Clock.Advance(PeersActor.HelloInterval);
        var missing = _subscriber.ExpectMsg<PeersChanged>();
        Assert.Equal([new ReplicaId(2), new ReplicaId(3)], missing.Peers.Lost);
        Clock.Advance(PeersActor.HelloInterval);
        _subscriber.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void A_peer_that_is_linked_again_is_told_to_ask_for_a_new_proof_because_the_token_has_changed()
    {
        var first = Challenge(1);
        _actor.Tell(ProofOf(1, first));
        var peers = _peers.Keys.Select(index => new PeerAddress(new ReplicaId(index), "localhost", 1000 + index)).ToList();
        _actor.Tell(new PeersActor.Know(peers[1..], [], new FakeSigner(0), FakeSigner.Verify));
        _actor.Tell(new PeersActor.Know(peers, [], new FakeSigner(0), FakeSigner.Verify));

        var second = Challenge(1);

        // A new instance id, as after a restart, makes the peer authenticate this replica again.
        Assert.NotEqual(first.Instance, second.Instance);
    }

    [Fact]
    public void A_peer_with_an_old_key_is_asked_for_a_proof_until_it_uses_the_new_one()
    {
        _withOldKey = new ReplicaId(1);
        _actor.Tell(ProofOf(1, Challenge(1)));
        Clock.Advance(PeersActor.HelloInterval);
        _actor.Tell(ProofOf(1, Challenge(1)));

        _withOldKey = null;
        Clock.Advance(PeersActor.HelloInterval);

        _peers[1].ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void A_challenge_is_answered_with_a_proof_that_verifies_and_the_token_to_expect()
    {
        Challenge(2);
        _actor.Tell(HelloOf(2, Instance(2), 0x1234));
        var proof = Receive<LinkProof>(2);
        var statement = SignedBytes.LinkProof(Samples.Chain, new ReplicaId(0), new ReplicaId(2), 0x1234, proof.Token, proof.Instance);
        Assert.True(FakeSigner.Verify(new ReplicaId(0), statement, proof.Signature));
        Assert.Equal((new ReplicaId(0), new ReplicaId(2), (UInt128)0x1234), (proof.From, proof.To, proof.Nonce));
        Assert.Equal(Latest().Find(new ReplicaId(2))!.Own, proof.Token);
    }

    [Fact]
    public void A_forged_proof_is_refused_and_counted()
    {
        var hello = Challenge(1);
        _actor.Tell(ProofOf(1, hello) with { Signature = Samples.Bytes(1, 2, 3) });
        _actor.Tell(ProofOf(1, hello) with { Token = 0x666 });
        _actor.Tell(ProofOf(1, hello, signer: 3));
        Refused(LinkRefusal.BadSignature, 3);
    }

    [Fact]
    public void A_replayed_proof_is_refused_and_counted()
    {
        var proof = ProofOf(1, Challenge(1));
        _actor.Tell(proof);
        Latest();
        Latest();
        _actor.Tell(proof);
        Restart(1);
        Latest();
        _actor.Tell(proof);
        Assert.Equal(2, _counters.Refused(LinkRefusal.UnknownNonce));
        _subscriber.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void A_proof_made_for_another_replica_is_refused_and_counted()
    {
        var hello = Challenge(1);
        _actor.Tell(ProofOf(1, hello, to: 2));
        Refused(LinkRefusal.WrongRecipient, 1);
        _actor.Tell(ProofOf(1, hello, to: 2) with { To = new ReplicaId(0) });
        Refused(LinkRefusal.BadSignature, 1);
    }

    [Fact]
    public void A_proof_of_one_peer_says_nothing_about_another()
    {
        _actor.Tell(ProofOf(2, Challenge(1)));
        Refused(LinkRefusal.UnknownNonce, 1);
    }

    [Fact]
    public void A_handshake_in_the_name_of_this_replica_is_rejected()
    {
        _actor.Tell(HelloOf(0, 1, 2));
        _actor.Tell(new LinkProof(new ReplicaId(0), new ReplicaId(0), 1, 2, 3, Samples.Bytes(1)));
        Refused(LinkRefusal.NotAPeer, 2);
    }

    [Fact]
    public void A_restarted_peer_is_challenged_again_and_its_old_proof_stands_until_the_new_one()
    {
        var first = Challenge(1);
        _actor.Tell(ProofOf(1, first, token: 0x99));
        Assert.False(Latest().Find(new ReplicaId(1))!.Proven);
        Assert.True(Latest().Find(new ReplicaId(1))!.Proven);

        var second = Restart(1);
        Assert.NotEqual(first.Nonce, second.Nonce);
        Assert.True(Latest().Find(new ReplicaId(1)) is { Proven: true } link && link.Expected == 0x99);

        _actor.Tell(ProofOf(1, second, token: 0xaa, instance: 0x777));
        Assert.Equal((UInt128)0xaa, Latest().Find(new ReplicaId(1))!.Expected);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void The_challenge_from_before_a_restart_may_be_answered_only_by_the_new_process(bool isNew, int refused)
    {
        _actor.Tell(ProofOf(1, Challenge(1)));
        _actor.Tell(new PeersActor.ConnectionEnded(new ReplicaId(1)));
        Clock.Advance(PeersActor.HelloInterval);
        var open = Challenge(1);
        _actor.Tell(HelloOf(1, 0x777, 5));

        _actor.Tell(ProofOf(1, open, instance: isNew ? 0x777 : Instance(1)));

        Assert.Equal(refused, _counters.Refused(LinkRefusal.UnknownNonce));
    }

    [Fact]
    public void A_peer_gets_lanes_only_once_it_has_been_sent_a_proof()
    {
        Latest();
        _actor.Tell(ProofOf(1, Challenge(1)));
        Assert.Empty(Latest().Connected);

        _actor.Tell(HelloOf(1, Instance(1), 5));

        Assert.Equal([new ReplicaId(1)], Latest().Connected.Keys);
    }

    [Fact]
    public void A_restarted_peer_gets_no_lanes_for_the_proof_that_its_earlier_process_was_sent()
    {
        _actor.Tell(ProofOf(1, Challenge(1)));
        _actor.Tell(HelloOf(1, Instance(1), 5));
        Receive<LinkProof>(1);
        _actor.Tell(new PeersActor.ConnectionEnded(new ReplicaId(1)));
        Clock.Advance(PeersActor.HelloInterval);

        _actor.Tell(ProofOf(1, Challenge(1), instance: 0x777));

        var late = CreateTestProbe();
        _actor.Tell(new PeersActor.Subscribe(late.Ref));
        Assert.True(late.ExpectMsg<PeersChanged>().Peers.Find(new ReplicaId(1)) is { IsUp: true, HasOurProof: false });
    }

    [Fact]
    public void A_hello_with_a_bad_signature_or_another_recipient_is_rejected()
    {
        _actor.Tell(HelloOf(1, 7, 5) with { Instance = 8 });
        Refused(LinkRefusal.BadSignature, 1);
        _actor.Tell(HelloOf(1, 7, 5, to: 2));
        Refused(LinkRefusal.WrongRecipient, 1);
    }

    [Fact]
    public void A_second_process_that_keeps_using_a_key_while_the_first_still_answers_is_evidence()
    {
        var first = Challenge(1);
        _actor.Tell(ProofOf(1, first));
        for (var round = 0; round < 3; round++)
        {
            var fresh = Restart(1);
            Assert.NotEqual(first.Nonce, fresh.Nonce);
            Assert.Empty(_evidence.Evidence);
            _actor.Tell(ProofOf(1, fresh));
        }

        Assert.Equal([new DoubleProcess(new ReplicaId(1), Instance(1), 0x777)], _evidence.Evidence);
    }

    [Fact]
    public void A_delayed_challenge_of_a_stopped_process_is_no_evidence_after_any_number_of_restarts()
    {
        _actor.Tell(ProofOf(1, Challenge(1)));
        for (UInt128 successor = 1; successor <= 4; successor++)
        {
            _actor.Tell(ProofOf(1, Restart(1), instance: successor));
            Clock.Advance(PeersActor.HelloInterval);
            _actor.Tell(HelloOf(1, Instance(1), 5));
            Receive<LinkProof>(1);
            _actor.Tell(ProofOf(1, Challenge(1), instance: successor));
        }

        Assert.Empty(_evidence.Evidence);
    }

    [Fact]
    public void A_restart_is_no_evidence_against_anybody()
    {
        _actor.Tell(ProofOf(1, Challenge(1)));
        _actor.Tell(ProofOf(1, Restart(1), instance: 0x777));
        _actor.Tell(HelloOf(1, 0x777, 9));
        Assert.Empty(_evidence.Evidence);
    }

    [Fact]
    public void An_authenticated_peer_that_asks_again_is_answered_and_not_challenged()
    {
        _actor.Tell(ProofOf(1, Challenge(1)));
        _actor.Tell(HelloOf(1, Instance(1), 5));
        Receive<LinkProof>(1);
        Clock.Advance(PeersActor.HelloInterval);
        _peers[1].ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void Forged_handshakes_do_not_use_up_the_allowance_of_a_replica_and_end_their_connection()
    {
        Challenge(1);
        var source = new RecordedSource();
        for (var i = 0; i < 100; i++)
            _actor.Tell(HelloOf(1, (UInt128)(ulong)i, 5) with { Signature = Samples.Bytes(1), Source = source });

        _actor.Tell(HelloOf(1, Instance(1), 6));

        Assert.Equal(6u, Receive<LinkProof>(1).Nonce);
        Assert.Equal(Enumerable.Repeat(TransportRefusal.Forged, 100), source.Refusals);
        Assert.False(source.IsAuthenticated);
    }

    [Fact]
    public void A_valid_proof_marks_its_connection_as_authenticated()
    {
        var source = new RecordedSource();
        _actor.Tell(ProofOf(1, Challenge(1)) with { Source = source });
        Assert.True(source.IsAuthenticated);
        Assert.Empty(source.Refusals);
    }

    [Fact]
    public void A_flood_of_challenges_is_answered_up_to_a_bound_for_each_interval_and_challenges_back_at_most_once()
    {
        Challenge(1);
        for (var i = 0; i < 100; i++)
            _actor.Tell(HelloOf(1, (UInt128)(ulong)i, 5));
        Assert.Equal(100 - PeersActor.AnswersPerInterval, _counters.Refused(LinkRefusal.TooMany));
        for (var i = 0; i < PeersActor.AnswersPerInterval; i++)
            Receive<LinkProof>(1);
        _peers[1].ExpectNoMsg(TimeSpan.Zero);

        Clock.Advance(PeersActor.HelloInterval);
        Challenge(1);
        _actor.Tell(HelloOf(1, Instance(1), 5));
        Receive<LinkProof>(1);
    }

    [Fact]
    public void A_flood_of_bad_proofs_is_checked_up_to_a_bound_for_each_interval()
    {
        var hello = Challenge(1);
        for (var i = 0; i < 100; i++)
            _actor.Tell(ProofOf(1, hello) with { Signature = Samples.Bytes(1) });
        Assert.Equal(PeersActor.AnswersPerInterval, _counters.Refused(LinkRefusal.BadSignature));
        Clock.Advance(PeersActor.HelloInterval);
        Latest();
        _actor.Tell(ProofOf(1, hello));
        Assert.True(Latest().Find(new ReplicaId(1))!.Proven);
    }

    [Fact]
    public void Another_version_of_the_wire_protocol_is_refused()
    {
        _actor.Tell(HelloOf(1, 1, 2) with { Version = Hello.CurrentVersion + 1 });
        Refused(LinkRefusal.WrongVersion, 1);
    }

    [Fact]
    public void Messages_of_an_unauthenticated_peer_do_not_count()
    {
        var next = new ProtocolMessage(0, new NextView(new ReplicaId(1), Samples.Qc, null));
        Assert.False(Latest().Accepts(next));
        _actor.Tell(ProofOf(1, Challenge(1)));
        Assert.True(Latest().Accepts(next));
        Assert.False(PeersSnapshot.Empty.Accepts(next));
    }

    [Fact]
    public void An_unsigned_message_counts_only_with_the_token_of_its_sender()
    {
        Latest();
        _actor.Tell(ProofOf(1, Challenge(1), token: 0x99));
        Latest();
        _actor.Tell(ProofOf(2, Challenge(2), token: 0xaa));
        var peers = Latest();
        Assert.True(peers.Accepts(Request(1, 0x99)));
        Assert.False(peers.Accepts(Request(1, 0x98)));
        Assert.False(peers.Accepts(Request(1, 0xaa)));
        Assert.False(peers.Accepts(Request(3, 0)));
        var vote = Samples.Vote with { Share = new SignatureShare(new ReplicaId(1), Samples.Bytes(1)) };
        Assert.True(peers.Accepts(new ProtocolMessage(0x99, vote)));
        Assert.False(peers.Accepts(new ProtocolMessage(0xaa, vote)));
    }

    private static BlockRequest Request(int from, UInt128 token) => new(token, new ReplicaId(from), 1, Samples.Block.Id, Height.Genesis, 1);

    private static UInt128 Instance(int peer) => (UInt128)(0x100 + peer);

    private static LinkProof ProofOf(
        int from, Hello hello, ulong token = 0x42, int? signer = null, int to = 0, UInt128? instance = null, Digest history = default)
    {
        var prover = new ReplicaId(from);
        var process = instance ?? Instance(from);
        var statement = SignedBytes.LinkProof(Samples.Chain, prover, new ReplicaId(to), hello.Nonce, token, process, history);
        return new LinkProof(prover, new ReplicaId(to), hello.Nonce, token, process, new FakeSigner(signer ?? from).Sign(statement))
        {
            History = history,
        };
    }

    /// <summary>Returns the challenge that peer 1 has got before.</summary>
    private Hello FollowRestore()
    {
        var before = _peers.Keys.Select(Challenge).ToList()[0];
        var peers = Latest().Links.Select(link => link.Address).ToList();
        _actor.Tell(new PeersActor.Know(peers, [], new FakeSigner(0), FakeSigner.Verify) { History = Restored });
        return before;
    }

    private static Hello HelloOf(int from, UInt128 instance, UInt128 nonce, int to = 0)
    {
        var statement = SignedBytes.Hello(Samples.Chain, new ReplicaId(from), new ReplicaId(to), nonce, instance);
        return new Hello(new ReplicaId(from), new ReplicaId(to), instance, nonce, Hello.CurrentVersion, new FakeSigner(from).Sign(statement));
    }

    /// <summary>The peer restarts as a new instance and asks for a proof. It also receives a challenge.</summary>
    private Hello Restart(int peer)
    {
        Clock.Advance(PeersActor.HelloInterval);
        _actor.Tell(HelloOf(peer, 0x777, 5));
        Receive<LinkProof>(peer);
        return Challenge(peer);
    }

    /// <summary>The new peers are numbered from 4, and have received their first challenges.</summary>
    private List<int> ReplacePeers(int count, params int[] kept)
    {
        var peers = Enumerable.Range(4, count).ToList();
        peers.ForEach(index => _peers[index] = CreateTestProbe());
        var addresses = kept.Concat(peers).Select(index => new PeerAddress(new ReplicaId(index), "localhost", 1000 + index)).ToList();
        _actor.Tell(new PeersActor.Know(addresses, [], new FakeSigner(0), FakeSigner.Verify));
        peers.ForEach(index => _peers[index].ExpectMsg<OutboundFrame>());
        return peers;
    }

    private Hello Challenge(int peer) => Receive<Hello>(peer);

    private T Receive<T>(int peer)
        where T : PeerMessage => Assert.IsType<T>(Samples.Decode(_peers[peer].ExpectMsg<OutboundFrame>()));

    private PeersSnapshot Latest() => _subscriber.ExpectMsg<PeersChanged>().Peers;

    private void Refused(LinkRefusal reason, int times)
    {
        Assert.Equal(times, _counters.Refused(reason));
        Assert.All(Latest().Links, link => Assert.False(link.Proven));
        _subscriber.ExpectNoMsg(TimeSpan.Zero);
        _actor.Tell(new PeersActor.Subscribe(_subscriber.Ref));
    }
}
