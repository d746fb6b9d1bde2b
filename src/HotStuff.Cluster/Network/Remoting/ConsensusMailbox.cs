using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// Mailbox in which every peer has a fair share of the capacity and of the actor's time, and <see cref="IClientTraffic"/> has low priority.
/// Each sender's messages keep their order. Peer and client traffic have separate bounds; excess messages are dropped
/// (<see cref="MailboxDrops"/>).
/// </summary>
/// <remarks>Local messages (timers, replies) are unbounded: losing one would stall the protocol, and they arrive only on request.</remarks>
internal sealed class ConsensusMailbox(Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<ConsensusMailbox.Queue>
{
    private readonly int _maxPeer = config.GetInt("max-peer-messages");
    private readonly long _maxPeerBytes = config.GetLong("max-peer-bytes");
    private readonly int _maxClient = config.GetInt("max-client-messages");

    public override IMessageQueue Create(IActorRef owner, ActorSystem system) =>
        new Queue(_maxPeer, _maxPeerBytes, _maxClient, MailboxDrops.Of(system))
        {
            Observers = PeerGateSetup.Of(system)?.Observers ?? (() => ObserverNodes.None),
        };

    /// <summary>Multi-producer, single-consumer queue, bounded by message counts and <see cref="IPeerTraffic.Size"/>.</summary>
    public sealed class Queue(int maxPeer, long maxPeerBytes, int maxClient, MailboxDrops drops) : IMessageQueue
    {
        /// <summary>
        /// The maximum number of peer messages that are served ahead of a waiting local message, or between two client messages.
        /// </summary>
        internal const int MaxPeerRun = 16;

        private readonly Lock _lock = new();
        private readonly PeerShares _peers = new(maxPeer, maxPeerBytes);
        private readonly Queue<(Envelope Envelope, long Arrival, long Due)> _local = new();
        private readonly Queue<Envelope> _clients = new();
        private long _arrivals;
        private long _peersServed;
        private long _clientsDue;
        private volatile int _count;

        public bool HasMessages => _count > 0;

        public int Count => _count;

        internal Func<ObserverNodes> Observers { get => _peers.Observers; init => _peers.Observers = value; }

        public void Enqueue(IActorRef receiver, Envelope envelope)
        {
            lock (_lock)
            {
                switch (envelope.Message)
                {
                    case IInterruptedTraffic { Owner: { } owner } rest:
                        _peers.Resume(owner, envelope, rest.Bytes);
                        break;
                    case IOwnedTraffic { Owner: { } owner } owned:
                        AddPeer(owner, envelope, owned.Bytes);
                        break;
                    case IClientTraffic:
                        AddClient(envelope);
                        break;
                    case IPeerTraffic peer:
                        AddPeer(owner: default, envelope, peer.Size);
                        break;
                    default:
                        _local.Enqueue((envelope, ++_arrivals, _peersServed + MaxPeerRun));
                        break;
                }

                _count = _peers.Count + _local.Count + _clients.Count;
            }
        }

        public bool TryDequeue(out Envelope envelope)
        {
            envelope = default;
            if (_count == 0)
                return false;
            lock (_lock)
            {
                var found = (_peersServed >= _clientsDue && TryTakeClient(out envelope))
                    || TryTakeProtocol(out envelope)
                    || TryTakeClient(out envelope);
                _count = _peers.Count + _local.Count + _clients.Count;
                return found;
            }
        }

        public void CleanUp(IActorRef owner, IMessageQueue deadletters)
        {
            while (TryDequeue(out var envelope))
                deadletters.Enqueue(owner, envelope);
        }

        /// <summary>The queue of the actor that is running; null if it has another kind of mailbox.</summary>
        internal static Queue? Of(IActorContext context) => (context as ActorCell)?.Mailbox?.MessageQueue as Queue;

        /// <summary>Charges time that the actor has spent on a message to its sender's share.</summary>
        internal void Charge(TrafficOwner owner, TimeSpan time)
        {
            lock (_lock)
                _peers.Charge(owner, time);
        }

        private void AddPeer(TrafficOwner owner, Envelope envelope, int size)
        {
            if (_peers.Add(owner, new PeerShares.Entry(envelope, size, ++_arrivals)) is > 0 and var dropped)
                drops.CountPeer(dropped);
        }

        private void AddClient(Envelope envelope)
        {
            if (_clients.Count == 0)
                _clientsDue = _peersServed + MaxPeerRun;
            if (_clients.Count < maxClient)
                _clients.Enqueue(envelope);
            else
                drops.CountClient();
        }

        private bool TryTakeClient(out Envelope envelope)
        {
            _clientsDue = _peersServed + MaxPeerRun;
            return _clients.TryDequeue(out envelope);
        }

        // No peer message overtakes a local one, which may announce the link or the epoch that the peer message needs.
        private bool TryTakeProtocol(out Envelope envelope)
        {
            var hasLocal = _local.TryPeek(out var local);
            if ((!hasLocal || _peersServed < local.Due) && _peers.TryTake(hasLocal ? local.Arrival : long.MaxValue, out envelope))
            {
                _peersServed++;
                return true;
            }

            envelope = hasLocal ? _local.Dequeue().Envelope : default;
            return hasLocal;
        }
    }
}

/// <summary>Counts the messages dropped by a system's mailboxes.</summary>
internal sealed class MailboxDrops : IExtension
{
    private long _peer;
    private long _client;

    /// <summary>Messages caused by peers.</summary>
    public long Peer => Interlocked.Read(ref _peer);

    /// <summary>Messages caused by clients.</summary>
    public long Client => Interlocked.Read(ref _client);

    /// <summary>The counts of a system.</summary>
    public static MailboxDrops Of(ActorSystem system) => system.WithExtension<MailboxDrops, Provider>();

    internal void CountPeer(int messages) => Interlocked.Add(ref _peer, messages);

    internal void CountClient() => Interlocked.Increment(ref _client);

    private sealed class Provider : ExtensionIdProvider<MailboxDrops>
    {
        public override MailboxDrops CreateExtension(ExtendedActorSystem system) => new();
    }
}
