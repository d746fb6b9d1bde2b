using Akka.Actor;
using Akka.Actor.Setup;
using Akka.TestKit;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>Which incoming frames replica 0 accepts. Peers 1 and 2 are authenticated, peer 3 is not.</summary>
public sealed class CryptoActorTests : ActorTests
{
    private const string FairMailbox = """
        fair {
          mailbox-type = "HotStuff.Cluster.ConsensusMailbox, HotStuff.Cluster"
          max-peer-messages = 1000
          max-peer-bytes = 100000000
          max-client-messages = 1
        }
        """;

    private static readonly TestValidators Validators = TestValidators.Four;
    private static readonly ProtocolLimits DefaultLimits = ChainOptions.Default.Limits;

    private readonly NodeCounters _counters = new();
    private readonly TestProbe _peers;
    private readonly TestProbe _sync;
    private readonly TestProbe _consensus;
    private readonly IActorRef _actor;
    private readonly Block _block = Validators.FirstProposal().Block;

    public CryptoActorTests()
    {
        (_peers, _sync, _consensus) = (CreateTestProbe(), CreateTestProbe(), CreateTestProbe());
        _actor = ActorOfAsTestActorRef<CryptoActor>(Props());
        Introduce(_actor);
    }

    public enum MessageWithBatches
    {
        Forward,
        Proposal,
        ForwardedProposal,
    }

    [Fact]
    public void Valid_messages_of_authenticated_peers_are_passed_on_as_verified()
    {
        var (qc, vote, proposal) = (Validators.Certify(_block), Validators.Vote(1, _block), Validators.FirstProposal());
        Tell(Encoded(vote));
        Tell(WireEncoder.Encode(proposal));
        Tell(WireEncoder.Encode(new NextView(new ReplicaId(2), qc, null)));
        Assert.Equal(vote, Passed<ReplicaEvent.VoteReceived>().Vote.Value);
        Assert.Equal(proposal.Block.Id, Passed<ReplicaEvent.ProposalReceived>().Proposal.Value.Block.Id);
        Assert.Equal(qc, Passed<ReplicaEvent.NextViewReceived>().NextView.Value.HighQc);
        Assert.Empty(_counters.Refusals);
    }

    [Fact]
    public void Messages_of_an_unauthenticated_peer_are_dropped_and_counted()
    {
        var vote = Validators.Vote(3, _block);
        Tell(Encoded(vote));
        Nothing();
        Assert.Equal(1, _counters.UnprovenMessages);
        _actor.Tell(Changed(Proven(3, TestActor)));
        Tell(Encoded(vote));
        Assert.Equal(vote, Passed<ReplicaEvent.VoteReceived>().Vote.Value);
    }

    [Fact]
    public void An_observers_vote_is_dropped_even_if_its_connection_was_not_authenticated_yet()
    {
        _actor.Tell(Changed(Proven(1, TestActor) with { IsObserver = true }));
        Tell(Encoded(Validators.Vote(1, _block)));
        Nothing();
        Assert.Empty(_counters.Refusals);
    }

    [Fact]
    public void A_node_that_wakes_from_a_freeze_remembers_that_it_has_heard_nobody()
    {
        var time = new ManualTime();
        var actor = ActorOfAsTestActorRef<CryptoActor>(Props(time));
        Introduce(actor);
        time.Advance(TimeSpan.FromSeconds(9));

        foreach (var seconds in (int[])[1, 6])
        {
            actor.Tell(Encoded(new NextView(new(2), Validators.Certify(_block), null)).Received());
            time.Advance(TimeSpan.FromSeconds(seconds));
        }

        Assert.Equal(TimeSpan.FromSeconds(7), time.GetElapsedTime(_counters.Peers.DeafAt(peers: 3, time)));
    }

    [Fact]
    public void A_peer_is_silent_unless_its_own_connection_carries_its_messages()
    {
        var time = new ManualTime();
        var actor = ActorOfAsTestActorRef<CryptoActor>(Props(time));
        Introduce(actor);
        var peer = new ReplicaId(2);
        var frame = WireEncoder.Encode(new NextView(peer, Validators.Certify(_block), null));
        Assert.False(_counters.Peers.IsSilent(peer, peers: 3, time));
        time.Advance(PeerActivity.MaxSilence(peers: 3) + TimeSpan.FromSeconds(1));

        actor.Tell(new InboundFrame(frame.Manifest, frame.Bytes) { Source = new RecordedSource { Peer = new(1) } });
        Assert.True(_counters.Peers.IsSilent(peer, peers: 3, time));

        var vote = Validators.Vote(1, _block);
        var invalid = Encoded(vote with { Share = new SignatureShare(peer, vote.Share.Signature) });
        actor.Tell(new InboundFrame(invalid.Manifest, invalid.Bytes) { Source = new RecordedSource { Peer = peer } });
        Assert.True(_counters.Peers.IsSilent(peer, peers: 3, time));

        actor.Tell(new InboundFrame(frame.Manifest, frame.Bytes) { Source = new RecordedSource { Peer = peer } });
        Assert.False(_counters.Peers.IsSilent(peer, peers: 3, time));
    }

    [Fact]
    public void A_bad_signature_is_counted_and_goes_no_further()
    {
        var vote = Validators.Vote(1, _block);
        Tell(Encoded(vote with { Share = vote.Share with { Signature = Samples.Bytes([.. new byte[64]]) } }));
        Tell(Encoded(vote with { Share = new SignatureShare(new ReplicaId(2), vote.Share.Signature) }));
        Tell(WireEncoder.Encode(Validators.FirstProposal() with { Signature = Validators.Signers[2].Sign([1, 2, 3]) }));
        Nothing();
        Assert.Equal(3, _counters.RefusedFor(Refusal.BadSignature));
    }

    [Fact]
    public void A_forged_certificate_is_counted_and_goes_no_further()
    {
        var qc = Validators.Certify(_block);
        var ahead = qc with { Statement = qc.Statement with { View = new View(900) } };
        var few = qc.Signature.Bytes.ToArray();
        few[0] = 0b0011;
        Tell(WireEncoder.Encode(new NextView(new ReplicaId(1), ahead, null)));
        Tell(WireEncoder.Encode(new NextView(new ReplicaId(1), qc with { Signature = new Signature(few) }, null)));
        Tell(WireEncoder.Encode(new NextView(new ReplicaId(1), qc, new TimeoutCertificate(Samples.ComplaintStatement, qc.Signature))));
        Nothing();
        Assert.Equal(3, _counters.RefusedFor(Refusal.BadCertificate));
    }

    [Fact]
    public void A_malformed_frame_is_counted_and_goes_no_further()
    {
        _actor.Tell(new InboundFrame(Manifests.Vote, new byte[] { 0xff, 0xff, 0xff }));
        _actor.Tell(new InboundFrame("X9", Encoded(Validators.Vote(1, _block)).Bytes));
        _actor.Tell(new InboundFrame("", ReadOnlyMemory<byte>.Empty));
        Nothing();
        Assert.Equal(3, _counters.RefusedFor(Refusal.Malformed));
    }

    [Fact]
    public void Frames_that_cannot_be_decoded_or_are_not_signed_by_their_sender_count_against_their_connection()
    {
        var source = new RecordedSource();
        _actor.Tell(new InboundFrame(Manifests.Vote, new byte[] { 0xff }) { Source = source });
        Assert.False(source.IsAuthenticated);
        _actor.Tell(new InboundFrame(Manifests.Vote, Encoded(Validators.Vote(1, _block)).Bytes) { Source = source });
        Assert.True(source.IsAuthenticated);
        var forged = Validators.Vote(2, _block);
        forged = forged with { Share = forged.Share with { Signature = Samples.Bytes([.. new byte[64]]) } };
        _actor.Tell(new InboundFrame(Manifests.Vote, Encoded(forged).Bytes) { Source = source });

        Assert.Equal([TransportRefusal.Undecodable, TransportRefusal.Forged], source.Refusals);
    }

    [Fact]
    public void Unsigned_messages_count_only_with_the_token_of_their_sender()
    {
        var request = new BlockRequest(TokenOf(1), new ReplicaId(1), 1, _block.Id, Height.Genesis, 1000);
        var response = new BlockResponse(TokenOf(2), new ReplicaId(2), 1, [], More: false);
        var forward = new Forward(TokenOf(1), new ReplicaId(1), [Counting.Batch(7, 1)]);
        Tell(WireEncoder.Encode(request with { Token = TokenOf(2) }));
        Tell(WireEncoder.Encode(response with { Token = 0 }));
        Tell(WireEncoder.Encode(forward with { Token = OwnTokenFor(1) }, TestValidators.Limits).Single());
        Nothing();
        Assert.Equal(3, _counters.UnprovenMessages);

        Tell(WireEncoder.Encode(request));
        Tell(WireEncoder.Encode(response));
        Tell(WireEncoder.Encode(forward, TestValidators.Limits).Single());
        Assert.Equal(request, _sync.ExpectMsg<BlockRequest>());
        Assert.Equal(1, _sync.ExpectMsg<BlockResponse>().Request);
        var arrived = _consensus.ExpectMsg<ClientEvent>().Event;
        Assert.True(arrived.IsForwarded);
        Assert.Equal(Counting.Batch(7, 1).Key, arrived.Batches.Single().Key);
    }

    [Fact]
    public void Forwarded_commands_that_no_client_signed_are_dropped_and_counted()
    {
        var genesis = Validators.Genesis;
        using var signer = ClientSigner.Create(genesis.ChainId, Height.Genesis);
        using var elsewhere = ClientSigner.Create(Samples.Chain, Height.Genesis);
        var (good, forged) = (Signed(signer, 1), Signed(elsewhere, 2));
        var actor = ActorOfAsTestActorRef<CryptoActor>(Props());
        Introduce(actor);

        actor.Tell(WireEncoder.Encode(new Forward(TokenOf(1), new ReplicaId(1), [forged, good]), genesis.Limits).Single().Received());

        Assert.Equal(good.Key, _consensus.ExpectMsg<ClientEvent>().Event.Batches.Single().Key);
        Assert.Equal(1, _counters.RefusedFor(Refusal.UnsignedCommands));

        CommandBatch Signed(ClientSigner client, long first) =>
            CommandBatch.Create(genesis.ChainId, client, first, new Height(100), [new byte[] { 1 }]);
    }

    [Fact]
    public void Votes_and_complaints_count_only_with_the_token_of_their_signer()
    {
        var vote = Validators.Vote(1, _block);
        Tell(WireEncoder.Encode(vote, TokenOf(2)));
        Tell(WireEncoder.Encode(Validators.Complain(1, 1), TokenOf(2)));
        Nothing();
        Assert.Equal(2, _counters.UnprovenMessages);

        Tell(Encoded(Validators.Complain(1, 1)));
        Assert.Equal(new ReplicaId(1), Passed<ReplicaEvent.ComplaintReceived>().Complaint.Value.From);
    }

    [Fact]
    public void Challenges_and_proofs_go_to_the_peers_actor_regardless_of_their_sender()
    {
        var hello = new Hello(new ReplicaId(3), new ReplicaId(0), 1, 2, Hello.CurrentVersion, Signature.None);
        Tell(WireEncoder.Encode(hello));
        Assert.Equal(hello, _peers.ExpectMsg<Hello>());
        Tell(WireEncoder.Encode(Samples.LinkProof));
        Assert.Equal(Samples.LinkProof, _peers.ExpectMsg<LinkProof>());
    }

    [Fact]
    public void Frames_that_wait_together_are_passed_on_in_the_order_in_which_they_came()
    {
        var busy = Sys.ActorOf(Props());
        Introduce(busy);
        var votes = Enumerable.Range(1, 40).Select(view => Validators.Blocks(view)[^1]).Select((block, i) => Validators.Vote(1 + (i % 2), block)).ToList();
        foreach (var vote in votes)
        {
            busy.Tell(Encoded(vote).Received());
            busy.Tell(new InboundFrame(Manifests.Vote, new byte[] { 0xff }));
        }

        Assert.Equal(votes, votes.Select(_ => Passed<ReplicaEvent.VoteReceived>().Vote.Value));
        AwaitAssert(() => Assert.Equal(votes.Count, _counters.RefusedFor(Refusal.Malformed)));
    }

    [Fact]
    public void Votes_that_wait_together_are_verified_as_one_parallel_batch()
    {
        var runtime = new TwoCores();
        using var system = ActorSystem.Create("batching", ActorSystemSetup.Create(new RuntimeSetup(runtime)));
        using var busy = new SlowSource();
        var actor = system.ActorOf(Props());
        Introduce(actor);
        // A large proposal is checked at once, and this one keeps the actor busy until the votes have arrived.
        actor.Tell(new InboundFrame(Manifests.Proposal, new byte[BatchVerification.MaxBytesOfOneSlice + 1]) { Source = busy });
        var votes = Validators.Blocks(8).Select(block => Validators.Vote(1, block)).ToList();
        votes.ForEach(vote => actor.Tell(Encoded(vote).Received()));
        busy.Start.Set();

        Assert.Equal(votes, [.. votes.Select(_ => Passed<ReplicaEvent.VoteReceived>().Vote.Value)]);
        Assert.Equal([votes.Count], runtime.Batches);
    }

    [Fact]
    public void A_replayed_message_uses_the_share_of_its_connection_and_not_that_of_its_signer()
    {
        var (source, replayed) = (new RecordedSource { Peer = new ReplicaId(2) }, WireEncoder.Encode(Validators.FirstProposal()));
        var forward = WireEncoder.Encode(new Forward(TokenOf(2), new ReplicaId(2), [Counting.Batch(7, 1)]), TestValidators.Limits).Single();
        _actor.Tell(new InboundFrame(replayed.Manifest, replayed.Bytes) { Source = source });
        _actor.Tell(new InboundFrame(forward.Manifest, forward.Bytes) { Source = source });

        var proposal = _consensus.ExpectMsg<PeerEvent>();
        Assert.Equal((source.Peer, replayed.Bytes.Length), (proposal.Owner.Peer, proposal.Bytes));
        Assert.Equal(source.Peer, _consensus.ExpectMsg<ClientEvent>().Owner?.Peer);
    }

    [Fact]
    public void A_checkpoint_share_uses_its_senders_share_of_the_snapshot_actors_mailbox()
    {
        var statement = new CheckpointStatement(Epoch.Genesis, _block.Height, _block.Id, default);
        var signature = Validators.Signers[2].SignShare(SignedBytes.Checkpoint(Validators.Genesis.ChainId, statement));
        var frame = WireEncoder.Encode(new CheckpointShare(statement, new SignatureShare(new ReplicaId(2), signature)), TokenOf(2));

        _actor.Tell(new InboundFrame(frame.Manifest, frame.Bytes) { Source = new RecordedSource { Peer = new ReplicaId(2) } });

        Assert.Equal(new ReplicaId(2), ExpectMsg<IOwnedTraffic>().Owner?.Peer);
    }

    [Theory]
    [InlineData(1, 16)]
    [InlineData(100_000, 1)]
    public void A_vote_waits_for_few_of_the_expensive_frames_that_another_peer_sent_before_it(int bytes, int batch)
    {
        using var system = ActorSystem.Create("flooded", FairMailbox);
        using var flooder = new SlowSource();
        var actor = system.ActorOf(Props(flooder).WithMailbox("fair"));
        Introduce(actor);
        actor.Tell(new ConsensusReady(Recorder(_ => TestActor.Tell(flooder.Checked))));
        var junk = new InboundFrame("X9", new byte[bytes]) { Source = flooder };
        for (var i = 0; i < 200; i++)
            actor.Tell(junk);
        actor.Tell(new InboundFrame(Manifests.Vote, Encoded(Validators.Vote(1, _block)).Bytes) { Source = new RecordedSource { Peer = new(1) } });
        flooder.Start.Set();

        // The batch in progress, the next one, and that of the vote.
        Assert.InRange(ExpectMsg<int>(Eventually.Deadline), 1, 3 * batch);
    }

    [Theory]
    [InlineData(MessageWithBatches.Forward)]
    [InlineData(MessageWithBatches.Proposal)]
    [InlineData(MessageWithBatches.ForwardedProposal)]
    public void A_vote_overtakes_another_peers_message_with_thousands_of_client_signatures(MessageWithBatches kind)
    {
        const int Batches = 3000;
        using var system = ActorSystem.Create("flooded", FairMailbox);
        var keys = new SlowClientKeys();
        var actor = StartWithFairMailbox(system, keys);
        var vote = new InboundFrame(Manifests.Vote, Encoded(Validators.Vote(1, _block)).Bytes) { Source = new RecordedSource { Peer = new(1) } };
        keys.OnFirst = () => actor.Tell(vote);

        actor.Tell(FromPeer2(kind, Batches));

        Assert.IsType<ReplicaEvent.VoteReceived>(_consensus.ExpectMsg<PeerEvent>(Eventually.Deadline).Event);
        Assert.Equal((Batches, Batches), (BatchesInNextEvent(), keys.Verified));
    }

    [Theory]
    [InlineData(MessageWithBatches.Forward)]
    [InlineData(MessageWithBatches.Proposal)]
    [InlineData(MessageWithBatches.ForwardedProposal)]
    public void Messages_of_one_peer_keep_their_order_when_their_verification_is_interrupted(MessageWithBatches kind)
    {
        var slice = 8 * Environment.ProcessorCount;
        int[] sizes = [slice + 1, 1, (3 * slice) + 1, (2 * slice) + 1, 2];
        using var system = ActorSystem.Create("ordered", FairMailbox);
        var keys = new SlowClientKeys();
        var actor = StartWithFairMailbox(system, keys);
        var frames = sizes.Select(size => FromPeer2(kind, size)).ToList();
        // They arrive while the actor is busy, so that they wait together.
        keys.OnFirst = () => frames.ForEach(frame => actor.Tell(frame));

        actor.Tell(FromPeer2(kind, 3));

        Assert.Equal(3, BatchesInNextEvent());
        Assert.Equal(sizes, sizes.Select(_ => BatchesInNextEvent()).ToArray());
    }

    [Fact]
    public void A_forged_client_signature_at_the_end_of_a_large_proposal_rejects_it()
    {
        var genesis = Validators.Genesis;
        using var client = ClientSigner.Create(genesis.ChainId, Height.Genesis);
        using var elsewhere = ClientSigner.Create(Samples.Chain, Height.Genesis);
        var batches = Enumerable.Range(1, 1000)
            .Select(first => CommandBatch.Create(genesis.ChainId, first < 1000 ? client : elsewhere, first, new Height(100), [new byte[1]]));
        var shares = new ShareCache();
        var verifier = new MessageVerifier(genesis.Committee, genesis.CreateScheme(shares), new IdentityKeys(genesis), new ClientKeys());
        var actor = Sys.ActorOf(CryptoActor.Props(Setup() with { Decoder = new WireDecoder(genesis.Committee, DefaultLimits), Verifier = verifier }));
        Introduce(actor);

        actor.Tell(WireEncoder.Encode(Validators.FirstProposal([.. batches])).Received());

        AwaitAssert(() => Assert.Equal(1, _counters.RefusedFor(Refusal.UnsignedCommands)), Eventually.Deadline);
        Nothing();
    }

    [Fact]
    public void Good_shares_are_combined_and_bad_ones_named()
    {
        var votes = new[] { 0, 1, 2 }.Select(signer => Validators.Vote(signer, _block)).ToList();
        _actor.Tell(new Effect.CombineVotes(votes[0].Statement, [.. votes.Select(vote => vote.Share)]), TestActor);
        Assert.Equal(votes[0].Statement, ExpectMsg<ReplicaEvent.CertificateFormed>().Certificate.Value.Statement);

        var bad = new SignatureShare(new ReplicaId(2), votes[1].Share.Signature);
        _actor.Tell(new Effect.CombineVotes(votes[0].Statement, [votes[0].Share, votes[1].Share, bad]), TestActor);
        Assert.Equal(new ReplicaId(2), Assert.Single(ExpectMsg<ReplicaEvent.VotesRefused>().Signers));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Votes_that_come_after_the_certificate_cost_no_check_and_go_no_further(bool combinedHere)
    {
        var votes = Enumerable.Range(0, 3).Select(i => Validators.Vote(i, _block)).ToList();
        _actor.Tell(
            combinedHere
                ? new Effect.CombineVotes(votes[0].Statement, [.. votes.Select(vote => vote.Share)])
                : new StepCertified(votes[0].Statement.Step),
            TestActor);
        if (combinedHere)
            ExpectMsg<ReplicaEvent.CertificateFormed>();

        Tell(Encoded(votes[1]));
        Tell(Encoded(votes[2] with { Share = votes[2].Share with { Signature = Samples.Bytes([.. new byte[64]]) } }));

        Nothing();
        Assert.Empty(_counters.Refusals);
    }

    [Fact]
    public void A_proposal_that_comes_just_before_its_epoch_begins_is_verified_then()
    {
        var block = Validators.CreateBlock(view: 1, height: 1, Block.GenesisCertificate(Validators.Genesis.ChainId), [], epoch: new Epoch(1));
        Tell(WireEncoder.Encode(new Proposal(block, null, Validators.FirstProposal().Signature)));
        _consensus.ExpectMsg<OtherEpoch>();
        // Another peer's junk does not displace it.
        var junk = WireEncoder.Encode(new Proposal(block, null, Validators.Signers[2].Sign([1])));
        _actor.Tell(new InboundFrame(junk.Manifest, junk.Bytes) { Source = new RecordedSource { Peer = new ReplicaId(2) } });
        _consensus.ExpectMsg<OtherEpoch>();
        Assert.Empty(_counters.Refusals);

        var next = NextEpoch.Draft(EpochConfiguration.Of(Validators.Genesis)).Configuration;
        _actor.Tell(new CurrentEpoch(next, new MessageVerifier(Validators.Genesis), Validators.Signers[0]));

        // Its signature is that of another block.
        Nothing();
        Assert.Equal(2, _counters.Refusals.Sum(refusal => refusal.Value));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_peers_batches_beyond_its_credit_are_dropped_before_their_verification(bool usesLane)
    {
        var (time, peer) = (new ManualTime(), new ReplicaId(1));
        var accounts = new Accounts(time);
        accounts.SetBatches(new Payer("alpha"), waiting: 0, inFlight: 1);
        time.Advance(TimeSpan.FromSeconds(5));
        var actor = ActorOfAsTestActorRef<CryptoActor>(CryptoActor.Props(Setup() with { Time = time, Accounts = accounts }));
        Introduce(actor);
        var frame = usesLane
            ? WireEncoder.Encode(peer, new LaneBatch(1, Counting.Batch(7, 1)))(TokenOf(1))
            : WireEncoder.Encode(new Forward(TokenOf(1), peer, [Counting.Batch(7, 1)]), TestValidators.Limits).Single();
        actor.Tell(frame.Received());
        _consensus.ExpectMsg<object>();

        accounts.TryAccept(peer, default, cost: 10);
        actor.Tell(frame.Received());

        Nothing();
        Assert.Equal(1, _counters.Refusals[Refusal.OverBound]);
    }

    private CryptoSetup Setup() => Setups.Crypto(Validators.Genesis) with { Peers = _peers, Sync = _sync, Snapshots = TestActor, Counters = _counters };

    private Props Props(TimeProvider? time = null) => CryptoActor.Props(Setup() with { Time = time ?? TimeProvider.System });

    private void Introduce(IActorRef actor)
    {
        Assert.Equal(actor, _peers.ExpectMsg<PeersActor.Subscribe>().Subscriber);
        actor.Tell(new ConsensusReady(_consensus));
        actor.Tell(Changed(Proven(1, TestActor), Proven(2, TestActor), Proven(3, TestActor) with { Proven = false }));
    }

    private IActorRef StartWithFairMailbox(ActorSystem system, SlowClientKeys keys)
    {
        var (genesis, shares) = (Validators.Genesis, new ShareCache());
        var verifier = new MessageVerifier(genesis.Committee, genesis.CreateScheme(shares), new IdentityKeys(genesis), keys);
        var setup = Setup() with { Decoder = new WireDecoder(genesis.Committee, DefaultLimits), Verifier = verifier, Time = keys };
        var actor = system.ActorOf(CryptoActor.Props(setup).WithMailbox("fair"));
        Introduce(actor);
        return actor;
    }

    /// <summary>A message with one-command batches of a new client.</summary>
    private static InboundFrame FromPeer2(MessageWithBatches kind, int count)
    {
        var chain = Validators.Genesis.ChainId;
        using var client = ClientSigner.Create(chain, Height.Genesis);
        CommandBatch[] batches =
            [.. Enumerable.Range(1, count).Select(first => CommandBatch.Create(chain, client, first, new Height(100), [new byte[1]]))];
        var frame = kind switch
        {
            MessageWithBatches.Forward => WireEncoder.Encode(new Forward(TokenOf(2), new ReplicaId(2), [.. batches]), DefaultLimits).Single(),
            MessageWithBatches.Proposal => WireEncoder.Encode(Validators.FirstProposal(batches)),
            _ => Encoded(new ForwardedProposal(new ReplicaId(2), Validators.FirstProposal(batches))),
        };
        return new InboundFrame(frame.Manifest, frame.Bytes) { Source = new RecordedSource { Peer = new(2) } };
    }

    private int BatchesInNextEvent() => _consensus.ExpectMsg<object>(Eventually.Deadline) switch
    {
        ClientEvent forward => forward.Event.Batches.Length,
        PeerEvent { Event: ReplicaEvent.ProposalReceived proposal } => proposal.Proposal.Value.Block.Batches.Count,
        _ => 0,
    };

    /// <summary>Encodes a message as its signer would send it to us.</summary>
    private static OutboundFrame Encoded(ConsensusMessage message) => WireEncoder.Encode(message, TokenOf(message.From.Index));

    private void Tell(OutboundFrame frame) => _actor.Tell(frame.Received());

    private T Passed<T>()
        where T : ReplicaEvent => Assert.IsType<T>(_consensus.ExpectMsg<PeerEvent>().Event);

    private void Nothing()
    {
        _consensus.ExpectNoMsg(TimeSpan.Zero);
        _sync.ExpectNoMsg(TimeSpan.Zero);
        _peers.ExpectNoMsg(TimeSpan.Zero);
    }

    private sealed class TwoCores : HostRuntime
    {
        public List<int> Batches { get; } = [];

        public override int Cores => 2;

        public override void ForEach(int count, Action<int> action)
        {
            Batches.Add(count);
            base.ForEach(count, action);
        }
    }

    /// <summary>Accepts every signature. It is also the actor's clock, which each signature advances by 100 µs.</summary>
    private sealed class SlowClientKeys : TimeProvider, IClientKeys
    {
        private int _verified;

        public Action? OnFirst { get; set; }

        public int Verified => Volatile.Read(ref _verified);

        public override long TimestampFrequency => 10_000;

        public override long GetTimestamp() => Verified;

        public bool Verify(ReadOnlySpan<byte> sessionKey, ReadOnlySpan<byte> statement, ReadOnlySpan<byte> signature)
        {
            if (Interlocked.Increment(ref _verified) == 1)
                OnFirst?.Invoke();
            return true;
        }
    }

    /// <summary>A connection of peer 2 whose undecodable frames take long to check, and are not checked before <see cref="Start"/>.</summary>
    /// <remarks>It is also the actor's clock, which only these checks advance.</remarks>
    private sealed class SlowSource : TimeProvider, IFrameSource, IDisposable
    {
        private int _checked;

        public ManualResetEventSlim Start { get; } = new();

        public int Checked => Volatile.Read(ref _checked);

        public ReplicaId? Peer => new ReplicaId(2);

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Checked * 2 * PeerShares.Slack.Ticks;

        public void Refuse(TransportRefusal reason)
        {
            if (!Start.IsSet)
                Start.Wait();
            Interlocked.Increment(ref _checked);
        }

        public void Prove(IdentityProof proof)
        {
        }

        public void Dispose() => Start.Dispose();
    }
}
