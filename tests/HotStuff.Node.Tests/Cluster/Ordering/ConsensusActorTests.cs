using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

/// <summary>How the consensus actor carries out effects, and in which order.</summary>
public sealed class ConsensusActorTests : ActorTests
{
    private static readonly CommandBatch Batch = TestValidators.Batch(7, 1, [1, 2, 3]);

    private readonly List<string> _done = [];
    private readonly NodeCounters _counters = new();

    [Fact]
    public void A_record_is_durable_before_signed_messages_are_sent()
    {
        // Replica 1 leads view 1: with a command it proposes, and votes to replica 2.
        var actor = Start(1, Store());
        actor.Tell(Changed([.. new[] { 0, 2, 3 }.Select(Peer)]));
        _done.Clear();
        actor.Tell(new ClientEvent(new ReplicaEvent.CommandsArrived([Batch], IsForwarded: false)));
        Assert.Equal(["persist", "P1 to 0", "P1 to 2", "P1 to 3", "V1 to 2"], _done);
    }

    [Fact]
    public void A_replica_that_votes_sends_the_vote_after_its_record_is_durable()
    {
        var actor = Start(0, Store());
        actor.Tell(Changed([.. new[] { 1, 2, 3 }.Select(Peer)]));
        _done.Clear();
        var verified = new MessageVerifier(TestValidators.Four.Genesis).Verify(new Unverified<Proposal>(TestValidators.Four.FirstProposal(Batch)));
        actor.Tell(new PeerEvent(new ReplicaEvent.ProposalReceived(verified.Value!)));
        Assert.Equal(["persist", "V1 to 2"], _done);
    }

    [Fact]
    public void An_orderly_stop_releases_a_reserved_view_so_that_its_leader_may_propose_after_the_next_start()
    {
        var store = Store();
        var actor = Start(2, store);
        var verified = new MessageVerifier(TestValidators.Four.Genesis).Verify(new Unverified<Proposal>(TestValidators.Four.FirstProposal(Batch)));
        actor.Tell(new PeerEvent(new ReplicaEvent.ProposalReceived(verified.Value!)));
        Assert.Equal(new View(2), store.LoadRecord()!.LastProposal!.Value.View);

        Watch(actor);
        Sys.Stop(actor);
        ExpectTerminated(actor);
        Assert.Equal(new View(1), store.LoadRecord()!.LastProposal!.Value.View);
    }

    [Fact]
    public void A_stop_before_a_vote_is_written_writes_no_record_of_it_without_its_block()
    {
        var store = Store();
        var actor = ActorOfAsTestActorRef<ConsensusActor>(ConsensusActor.Props(SetupOf(2, store) with { Writer = CreateTestProbe() }));
        var verified = new MessageVerifier(TestValidators.Four.Genesis).Verify(new Unverified<Proposal>(TestValidators.Four.FirstProposal(Batch)));
        actor.Tell(new PeerEvent(new ReplicaEvent.ProposalReceived(verified.Value!)));
        Watch(actor);
        Sys.Stop(actor);
        ExpectTerminated(actor);
        Assert.Null(store.LoadRecord());
    }

    [Fact]
    public void A_failed_step_does_not_release_a_reserved_view()
    {
        var store = Store();
        var actor = Sys.ActorOf(ConsensusActor.Props(SetupOf(2, store)));
        var verified = new MessageVerifier(TestValidators.Four.Genesis).Verify(new Unverified<Proposal>(TestValidators.Four.FirstProposal(Batch)));
        actor.Tell(new PeerEvent(new ReplicaEvent.ProposalReceived(verified.Value!)));
        Watch(actor);
        actor.Tell(new ReplicaEvent.BlocksFetched(default!));
        ExpectTerminated(actor);
        Assert.Equal(new View(2), store.LoadRecord()!.LastProposal!.Value.View);
    }

    [Fact]
    public void While_the_disk_is_busy_the_actor_continues_and_sends_nothing_that_is_not_durable()
    {
        var disk = CreateTestProbe();
        var actor = ActorOfAsTestActorRef<ConsensusActor>(ConsensusActor.Props(SetupOf(1, Store()) with { Writer = disk }));
        actor.Tell(Changed([.. new[] { 0, 2, 3 }.Select(Peer)]));
        _done.Clear();
        actor.Tell(new ClientEvent(new ReplicaEvent.CommandsArrived([Batch], IsForwarded: false)));
        var write = disk.ExpectMsg<WriterActor.Write>();
        Assert.Equal(new View(1), write.Record.LastProposal!.Value.View);
        Assert.Single(write.Blocks);
        actor.Tell(new StatusInquiry(this, 1, false));
        Assert.Equal(["executor StatusInquiry"], _done);

        actor.Tell(WriterActor.Written.Instance, disk);
        Assert.Equal(["executor StatusInquiry", "P1 to 0", "P1 to 2", "P1 to 3", "V1 to 2"], _done);
        disk.ExpectNoMsg(TimeSpan.Zero);
    }

    [Fact]
    public void A_peer_that_fills_the_queue_behind_a_write_loses_only_its_own_messages()
    {
        var (validators, disk) = (TestValidators.Four, CreateTestProbe());
        var verifier = new MessageVerifier(validators.Genesis);
        var actor = ActorOfAsTestActorRef<ConsensusActor>(ConsensusActor.Props(SetupOf(1, Store()) with { Writer = disk }));
        actor.Tell(Changed([.. new[] { 0, 2, 3 }.Select(Peer)]));
        actor.Tell(new ClientEvent(new ReplicaEvent.CommandsArrived([Batch], IsForwarded: false)));
        disk.ExpectMsg<WriterActor.Write>();
        for (var i = 0; i < 2 * GroupCommit.MaxWaiting; i++)
            actor.Tell(InquiryOf(3));
        var dropped = _counters.RefusedFor(Refusal.OverBound);
        Assert.True(dropped >= GroupCommit.MaxWaiting);

        actor.Tell(InquiryOf(2));
        actor.Tell(new ClientEvent(new ReplicaEvent.CommandsArrived([TestValidators.Batch(8, 1, [1])], IsForwarded: false)));
        actor.Tell(WriterActor.Written.Instance);

        Assert.Equal(dropped, _counters.RefusedFor(Refusal.OverBound));
        Assert.Contains("A1 to 2", Frames());

        PeerEvent InquiryOf(int peer) =>
            new(verifier.Open(new Inquiry(new ReplicaId(peer), 1), out _)!) { Owner = new TrafficOwner(new ReplicaId(peer)) };
    }

    [Fact]
    public void A_checkpoint_of_a_later_epoch_waits_for_the_write_of_the_current_one()
    {
        var (genesis, signers) = (TestValidators.Four.Genesis, TestValidators.Four.Signers);
        var (store, disk) = (Store(), CreateTestProbe());
        var change = NextEpoch.Draft(EpochConfiguration.Of(genesis)).ToChange(genesis.Limits);
        var closing = TestValidators.Four.Blocks(3, height => height == 3 ? [change] : [])[^1];
        var opening = Block.Opening(genesis.ChainId, closing);
        var end = new EndStatement(Epoch.Genesis, closing.Height, closing.Id, opening.Id, change.BodyDigest);
        var shares = signers.Select(signer => new SignatureShare(signer.Replica, signer.SignShare(SignedBytes.End(genesis.ChainId, end))));
        var handover = new Handover(new MessageVerifier(genesis).Combine(end, [.. shares]).Certificate!.Value, change);
        var actor = ActorOfAsTestActorRef<ConsensusActor>(ConsensusActor.Props(SetupOf(1, store, TestValidators.Four, handover) with { Writer = disk }));
        actor.Tell(new ClientEvent(new ReplicaEvent.CommandsArrived([Batch], IsForwarded: false)));
        var write = disk.ExpectMsg<WriterActor.Write>();

        actor.Tell(new ReplicaEvent.CheckpointFetched(MessageVerifier.VerifyChain(opening.Id, [opening])!.Value[0]));
        store.Persist(write.Record, write.Blocks.AsSpan());
        actor.Tell(WriterActor.Written.Instance);

        Assert.Equal(opening.Epoch, store.LoadRecord()!.Epoch);
    }

    [Fact]
    public void The_writer_answers_when_the_store_has_written_and_stops_when_it_cannot()
    {
        var store = Store();
        var writer = Sys.ActorOf(WriterActor.Props(store));
        Watch(writer);
        var write = new WriterActor.Write(SafetyRecord.Initial(Block.GenesisCertificate(TestValidators.Four.Genesis.ChainId)), []);
        writer.Tell(write, TestActor);
        ExpectMsg<WriterActor.Written>();
        Assert.Equal(["persist"], _done);
        store.Broken = new StoreException("the disk is full");
        writer.Tell(write, TestActor);
        ExpectTerminated(writer);
    }

    [Fact]
    public void A_store_that_throws_stops_the_actor_before_it_sends_and_the_watch_says_why_in_one_line()
    {
        var store = Store();
        var failed = CreateTestProbe();
        var watch = Sys.ActorOf(NodeWatch.Props(reason => failed.Ref.Tell(reason)));
        Sys.EventStream.Subscribe(watch, typeof(Error));
        var actor = Sys.ActorOf(ConsensusActor.Props(SetupOf(1, store)));
        watch.Tell(new NodeWatch.Guard(actor));
        actor.Tell(Changed([.. new[] { 0, 2, 3 }.Select(Peer)]));
        actor.Tell(new StatusInquiry(this, 1, false), failed);
        AwaitAssert(() => Assert.Contains("executor StatusInquiry", _done));

        _done.Clear();
        store.Broken = new StoreException("the disk is full: make room\nand try again", new IOException("no space left"));
        actor.Tell(new ClientEvent(new ReplicaEvent.CommandsArrived([Batch], IsForwarded: false)));
        actor.Tell(new ClientEvent(new ReplicaEvent.CommandsArrived([Batch], IsForwarded: false)));
        Assert.Equal($"{actor.Path.Name} stopped: the disk is full: make room", failed.ExpectMsg<string>());
        Assert.Empty(_done);
    }

    [Fact]
    public void An_actor_that_fails_while_it_starts_is_reported_with_its_reason()
    {
        var failed = CreateTestProbe();
        var watch = Sys.ActorOf(NodeWatch.Props(reason => failed.Ref.Tell(reason)));
        Sys.EventStream.Subscribe(watch, typeof(Error));
        var actor = Sys.ActorOf(Props.Create(() => new Stillborn()), "stillborn");
        Watch(actor);
        ExpectTerminated(actor);
        watch.Tell(new NodeWatch.Guard(actor));
        Assert.Equal("stillborn stopped: no luck", failed.ExpectMsg<string>());
    }

    [Fact]
    public void An_authenticated_peer_gets_our_certificates_and_gets_them_again_when_its_token_changes()
    {
        var actor = Start(1, Store());
        actor.Tell(Changed(Peer(0) with { Proven = false }, Peer(2)));
        Assert.Equal(["N1 to 2"], Frames());
        actor.Tell(Changed(Peer(0), Peer(2)));
        Assert.Equal(["N1 to 0"], Frames());
        actor.Tell(Changed(Peer(0), Peer(2)));
        Assert.Empty(Frames());
        actor.Tell(Changed(Peer(0), Peer(2) with { Expected = 0x99 }));
        Assert.Equal(["N1 to 2"], Frames());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Committed_blocks_go_to_the_store_and_then_to_the_executor_in_order_of_height(bool combinesAtOnce)
    {
        // A chain of one validator commits by itself.
        var validators = TestValidators.One;
        var verifier = new MessageVerifier(
            validators.Genesis.Committee,
            validators.Genesis.CreateScheme(combinesAtOnce ? new ShareCache() : null),
            new IdentityKeys(validators.Genesis));
        Assert.Equal(combinesAtOnce, verifier.CombinesAtOnce);
        var crypto = ActorOfAsTestActorRef<CryptoActor>(CryptoActor.Props(Setups.Crypto(validators.Genesis) with { Verifier = verifier }));
        var store = new RecordingStore(validators.Genesis.ChainId, _done.Add);
        var actor = ActorOfAsTestActorRef<ConsensusActor>(ConsensusActor.Props(SetupOf(0, store, validators) with { Crypto = crypto, Verifier = verifier }));
        for (var i = 1; i <= 3; i++)
            actor.Tell(new ClientEvent(new ReplicaEvent.CommandsArrived([TestValidators.Batch(7, i, [1])], IsForwarded: false)));

        var commits = _done.Where(what => what.StartsWith("commit", StringComparison.Ordinal) || what.StartsWith("executor", StringComparison.Ordinal)).ToList();
        var heights = Enumerable.Range(1, (int)store.CommittedHeight.Number).ToList();
        Assert.True(heights.Count >= 3);
        Assert.Equal(heights.SelectMany(height => new[] { $"commit h{height}", $"executor h{height}" }), commits);
        Assert.Equal(heights.Count, _counters.BlocksCommitted);
    }

    [Fact]
    public void A_status_request_is_filled_in_and_forwarded_to_the_executor_with_its_sender()
    {
        var executor = CreateTestProbe();
        var actor = ActorOfAsTestActorRef<ConsensusActor>(ConsensusActor.Props(SetupOf(1, Store()) with { Executor = executor }));
        actor.Tell(Changed(Peer(0) with { Proven = false }, Peer(2), Peer(3)));
        actor.Tell(new StatusInquiry(this, 17, WithDigest: true), TestActor);
        var inquiry = executor.ExpectMsg<StatusInquiry>();
        Assert.Equal(TestActor, executor.LastSender);
        Assert.Equal((17, true, 2), (inquiry.Id, inquiry.WithDigest, inquiry.Peers.Links.Count(link => link.Proven)));
        Assert.Equal((new View(1), new ReplicaId(1)), (inquiry.Replica!.View, inquiry.Replica.Leader));
    }

    [Fact]
    public void Commands_beyond_the_mempool_bound_are_counted_and_returned_to_the_gateway()
    {
        var gateway = CreateTestProbe();
        var full = TestValidators.Four.CreateReplica(1, options: new ReplicaOptions { MempoolCommands = 1 });
        var actor = ActorOfAsTestActorRef<ConsensusActor>(ConsensusActor.Props(SetupOf(1, Store()) with { Gateway = gateway, Replica = full }));
        gateway.ExpectMsg<ConsensusReady>();
        ImmutableArray<CommandBatch> two = [Batch, TestValidators.Batch(7, 2, [4])];
        actor.Tell(new ClientEvent(new ReplicaEvent.CommandsArrived(two, IsForwarded: false)));
        Assert.Same(two[1], Assert.Single(gateway.ExpectMsg<Effect.RefuseCommands>().Batches));
        Assert.Equal(1, _counters.RefusedFor(Refusal.OverBound));
    }

    [Fact]
    public void Fetched_blocks_are_acknowledged_to_their_sender()
    {
        var actor = Start(1, Store());
        var blocks = TestValidators.Four.Blocks(2);
        actor.Tell(new ReplicaEvent.BlocksFetched(MessageVerifier.VerifyChain(blocks[1].Id, [blocks[1], blocks[0]])!.Value), TestActor);
        ExpectMsg<ChunkTaken>();
    }

    [Fact]
    public void Commands_are_passed_on_with_the_token_for_the_replica_they_go_to()
    {
        var leader = CreateTestProbe();
        var actor = Start(2, Store());
        actor.Tell(Changed(Proven(1, leader)));
        leader.ExpectMsg<OutboundFrame>();
        actor.Tell(new ClientEvent(new ReplicaEvent.CommandsArrived([Batch], IsForwarded: false)));
        var passed = Sent<Forward>(leader);
        Assert.Equal((OwnTokenFor(1), new ReplicaId(2)), (passed.Token, passed.From));
        Assert.Equal(Batch.Key, passed.Batches.Single().Key);
    }

    [Fact]
    public void A_peers_commands_go_to_the_leader_when_it_disconnects_also_during_a_pause()
    {
        var actor = Start(2, Store());
        var (leader, other) = (Peer(1), Peer(0));
        ConnectAndForward(TestValidators.Batch(7, 1, new byte[1]));
        actor.Tell(Changed(leader, other with { IsDisconnected = true }));
        var passed = Assert.Single(Frames());

        ConnectAndForward(TestValidators.Batch(8, 1, new byte[1]));
        actor.Tell(new OperatorRequest.Pause());
        actor.Tell(Changed(leader, other with { IsDisconnected = true }));
        Assert.Empty(Frames());
        actor.Tell(new OperatorRequest.Resume());
        Assert.Equal(passed, Frames()[0]);

        void ConnectAndForward(CommandBatch batch)
        {
            actor.Tell(Changed(leader, other));
            actor.Tell(new ClientEvent(new ReplicaEvent.CommandsArrived([batch], IsForwarded: true) { ForwardedBy = other.Address.Replica }));
            Frames();
        }
    }

    [Fact]
    public void A_message_that_can_become_obsolete_waits_behind_votes()
    {
        var frames = new List<OutboundFrame>();
        var peer = Proven(2, Recorder(frame => frames.Add((OutboundFrame)frame)));
        var setup = SetupOf(0, Store());
        var interpreter = new EffectInterpreter(setup, new ReplicaDriver(setup.Replica, default, default), Log, HostRuntime.Default) { Peers = Changed(peer).Peers };
        var proposal = TestValidators.Four.FirstProposal(TestValidators.Batch(7, 1, new byte[1]));
        var send = new Effect.Send(peer.Address.Replica, new ForwardedProposal(new ReplicaId(0), proposal));

        interpreter.Run(send);
        interpreter.Run(send with { IsObsolete = () => true });

        Assert.Equal([(Urgency.Protocol, null), (Urgency.Lane, true)], frames.Select(frame => (frame.Urgency, frame.IsObsolete?.Invoke())));
    }

    [Fact]
    public void A_restored_record_is_one_warning_and_no_error()
    {
        Sys.EventStream.SetLogLevel(LogLevel.WarningLevel);
        Sys.EventStream.Subscribe(TestActor, typeof(Warning));
        Sys.EventStream.Subscribe(TestActor, typeof(Error));
        var setup = SetupOf(0, Store());
        var log = new BusLogging(Sys.EventStream, "replica", typeof(ConsensusActor), DefaultLogMessageFormatter.Instance);
        var interpreter = new EffectInterpreter(setup, new ReplicaDriver(setup.Replica, default, default), log, HostRuntime.Default);

        interpreter.Run(new Effect.RecordWasOld(new View(7)));
        interpreter.Run(new Effect.RecordWasOld(new View(9)));

        Assert.StartsWith("others hold later signatures", ExpectMsg<Warning>().Message.ToString(), StringComparison.Ordinal);
        ExpectNoMsg(TimeSpan.Zero);
    }

    private IActorRef Start(int replica, IReplicaStore store) => ActorOfAsTestActorRef<ConsensusActor>(ConsensusActor.Props(SetupOf(replica, store)));

    private ConsensusSetup SetupOf(int replica, IReplicaStore store, TestValidators? validators = null, params Handover[] handovers)
    {
        validators ??= TestValidators.Four;
        return Setups.Consensus(validators, validators.CreateReplica(replica), store, handovers) with { Executor = Executor(), Counters = _counters };
    }

    private RecordingStore Store() => new(TestValidators.Four.Genesis.ChainId, _done.Add);

    /// <summary>A peer that records the frames it gets.</summary>
    private PeerLink Peer(int index) => Proven(index, Recorder(message => _done.Add($"{((OutboundFrame)message).Manifest} to {index}")));

    private IActorRef Executor() => Recorder(message =>
        _done.Add($"executor {(message is Effect.Commit commit ? string.Join(' ', commit.Blocks.Select(block => block.Height)) : message.GetType().Name)}"));

    private string[] Frames()
    {
        var frames = _done.Where(what => what.Contains(" to ", StringComparison.Ordinal)).ToArray();
        _done.Clear();
        return frames;
    }

    private sealed class Stillborn : UntypedActor
    {
        protected override void PreStart() => throw new InvalidOperationException("no luck");

        protected override void OnReceive(object message)
        {
        }
    }
}
