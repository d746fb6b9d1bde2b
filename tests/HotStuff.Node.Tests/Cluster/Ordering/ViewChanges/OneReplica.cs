using Akka.Actor;
using Akka.TestKit;
using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

/// <summary>
/// The actors of one replica that take part in a view change (consensus, crypto and pacemaker), in virtual time. Its peers are probes:
/// tests expect outgoing messages there, and incoming messages arrive as the frames that the network would deliver.
/// </summary>
internal sealed class OneReplica
{
    private readonly Dictionary<int, TestProbe> _peers;
    private readonly WireDecoder _decoder;
    private readonly IActorRef _entry;
    private readonly IActorRef _consensus;

    /// <summary>The default pacemaker settings in these tests.</summary>
    public static PacemakerSettings Settings { get; } = new() { BaseTimeout = TimeSpan.FromMilliseconds(500) };

    public OneReplica(
        TestKitBase kit, TestValidators validators, string protocol, int self,
        ReplicaOptions? options = null, IReplicaStore? store = null, Func<ConsensusSetup, ConsensusSetup>? change = null)
    {
        var genesis = validators.Genesis;
        Says = new Statements(validators, protocol);
        Replica = validators.CreateReplica(self, options: options ?? new ReplicaOptions { Pacemaker = Settings });
        _decoder = new WireDecoder(genesis.Committee, genesis.Limits);
        _peers = genesis.Committee.Validators.Select(peer => peer.Index).Where(peer => peer != self).ToDictionary(peer => peer, _ => kit.CreateTestProbe());
        var crypto = Setups.Crypto(genesis) with { Counters = Counters };
        _entry = kit.ActorOfAsTestActorRef<CryptoActor>(CryptoActor.Props(crypto));
        var setup = Setups.Consensus(validators, Replica, store ?? new MemoryStore(genesis.ChainId)) with
        {
            Crypto = _entry,
            Verifier = crypto.Verifier,
            Pacemaker = kit.ActorOfAsTestActorRef<PacemakerActor>(PacemakerActor.Props(new SchedulerTime((TestScheduler)kit.Sys.Scheduler))),
            Counters = Counters,
        };
        _consensus = kit.ActorOfAsTestActorRef<ConsensusActor>(ConsensusActor.Props(change?.Invoke(setup) ?? setup));

        var proven = ActorTests.Changed([.. _peers.Select(peer => ActorTests.Proven(peer.Key, peer.Value))]);
        _entry.Tell(proven);
        _consensus.Tell(proven);
        // These tests check protocol messages, so forwarded commands are ignored.
        foreach (var peer in _peers.Values)
            peer.IgnoreMessages<OutboundFrame>(frame => frame.Manifest == Manifests.Forward);
        // A newly authenticated peer is sent the replica's current certificates.
        foreach (var peer in _peers.Keys)
            Expect<NextView>(peer);
    }

    public Replica Replica { get; }

    public NodeCounters Counters { get; } = new();

    /// <summary>Builds the validators' messages.</summary>
    public Statements Says { get; }

    public View View => Replica.Status.View;

    /// <summary>One of four replicas, with a pending command, in view 1, whose leader is replica 1.</summary>
    public static OneReplica Busy(TestKitBase kit, string protocol, int self, Func<ConsensusSetup, ConsensusSetup>? change = null)
    {
        var replica = new OneReplica(kit, TestValidators.ThatBear(1, protocol), protocol, self, change: change);
        replica.Submit(Counting.Batch(7, 1));
        replica.ExpectNothing();
        return replica;
    }

    /// <summary>Delivers a peer's message.</summary>
    public void Receive(ConsensusMessage message) => _entry.Tell(WireEncoder.Encode(message, ActorTests.TokenOf(message.From.Index)).Received());

    /// <summary>Submits a client's command, so that the replica has pending work.</summary>
    public void Submit(CommandBatch batch) => _consensus.Tell(new ClientEvent(new ReplicaEvent.CommandsArrived([batch], IsForwarded: false)));

    /// <summary>Delivers an operator's request.</summary>
    internal void Operate(OperatorRequest request) => _consensus.Tell(request);

    /// <summary>The feed frame with the events since the last call.</summary>
    public FeedFrame TakeFrame(TestKitBase kit)
    {
        var watcher = kit.CreateTestProbe();
        _consensus.Tell(new OperatorRequest.TakeFrame(), watcher);
        return watcher.ExpectMsg<FeedFrame>();
    }

    /// <summary>Expects the next message to a peer.</summary>
    public T Expect<T>(int peer)
        where T : ConsensusMessage
    {
        var decoded = _decoder.Decode(_peers[peer].ExpectMsg<OutboundFrame>().Received(), out var refusal);
        Assert.True(decoded is not null, $"{refusal}");
        return Assert.IsType<T>(Assert.IsType<ProtocolMessage>(decoded).Message);
    }

    /// <summary>Asserts that no further message was sent to these peers, or to any peer if none is named.</summary>
    public void ExpectNothing(params int[] peers)
    {
        foreach (var peer in peers.Length > 0 ? peers : [.. _peers.Keys])
            _peers[peer].ExpectNoMsg(TimeSpan.Zero);
    }
}
