using Akka.Actor;
using Akka.TestKit;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

/// <summary>
/// Tests actors in virtual time. Actors made with ActorOfAsTestActorRef run on the sender's thread, so there are no races: when Tell or
/// Advance returns, all of its consequences have been processed.
/// </summary>
public abstract class ActorTests : Akka.TestKit.Xunit2.TestKit
{
    private static readonly WireDecoder Decoder = new(TestValidators.Four.Genesis.Committee, TestValidators.Limits);

    protected ActorTests()
        : base("""
            akka {
              loglevel = OFF
              scheduler.implementation = "Akka.TestKit.TestScheduler, Akka.TestKit"
              actor.guardian-supervisor-strategy = "Akka.Actor.StoppingSupervisorStrategy"
              test.single-expect-default = 20 s
            }
            """)
    {
    }

    protected TestScheduler Clock => (TestScheduler)Sys.Scheduler;

    internal static TimeSpan Ms(double milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    /// <summary>An actor that passes each message to <paramref name="record"/> synchronously.</summary>
    protected IActorRef Recorder(Action<object> record) => ActorOfAsTestActorRef<RecordingActor>(Props.Create(() => new RecordingActor(record)));

    /// <summary>A link to an authenticated peer, with tokens derived from its index.</summary>
    internal static PeerLink Proven(int peer, IActorRef target) =>
        new(new PeerAddress(new ReplicaId(peer), "localhost", 1000 + peer), target, Proven: true, Expected: TokenOf(peer), Own: OwnTokenFor(peer))
        {
            Identity = new IdentityProof(new ReplicaId(peer), default, default),
            HasOurProof = true,
        };

    internal static PeersChanged Changed(params PeerLink[] links) => new(new PeersSnapshot(links));

    /// <summary>The token that a peer puts on its messages to us.</summary>
    internal static UInt128 TokenOf(int peer) => (UInt128)(0x1000 + peer);

    /// <summary>The token that we put on our messages to a peer.</summary>
    internal static UInt128 OwnTokenFor(int peer) => (UInt128)(0x2000 + peer);

    internal static T Sent<T>(TestProbe peer)
        where T : PeerMessage => Assert.IsAssignableFrom<T>(Decoder.Decode(peer.ExpectMsg<OutboundFrame>().Received(), out _));

    public sealed class RecordingActor(Action<object> record) : UntypedActor
    {
        protected override void OnReceive(object message) => record(message);
    }
}
