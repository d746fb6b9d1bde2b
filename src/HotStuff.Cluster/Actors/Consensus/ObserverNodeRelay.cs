using Akka.Actor;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// Passes this replica's broadcasts on to the observer nodes, so that the consensus actor neither encodes nor encrypts anything for them.
/// An observer fetches what it misses.
/// </summary>
internal sealed class ObserverNodeRelay(IActorRef peers) : UntypedActor
{
    private PeersSnapshot _peers = PeersSnapshot.Empty;

    public static Props Props(IActorRef peers) => ActorProps.Of(() => new ObserverNodeRelay(peers)).WithMailbox(ConsensusSystem.Mailbox);

    protected override void PreStart() => peers.Tell(new PeersActor.Subscribe(Self));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Relay relay:
                var known = relay.Membership.Now;
                var observers = _peers.ConnectedObservers.Where(link => !known.HasRemoved(link.Address.Replica));
                EffectInterpreter.SendToEach(observers, relay.Message);
                break;
            case PeersChanged changed:
                _peers = changed.Peers;
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    /// <summary>A broadcast. It counts as peer traffic, so that the mailbox bounds it.</summary>
    /// <remarks>The link of a removed observer ends only after the next epoch has begun.</remarks>
    internal sealed record Relay(ConsensusMessage Message, KnownEpochs Membership) : IPeerTraffic
    {
        public int Size => (Message as Proposal)?.Block.Size ?? 0;
    }
}
