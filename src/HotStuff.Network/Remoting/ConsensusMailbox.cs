using System.Collections.Concurrent;
using System.ComponentModel;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Dispatch.MessageQueues;

namespace HotStuff.Cluster;

/// <summary>
/// Non-blocking mailbox of two FIFO queues, with <see cref="IClientTraffic"/> served last. Peer and client traffic have separate bounds;
/// excess messages are dropped (<see cref="MailboxDrops"/>).
/// </summary>
/// <remarks>Local messages (timers, replies) are unbounded: losing one would stall the protocol, and they arrive only on request.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ConsensusMailbox(Settings settings, Config config)
    : MailboxType(settings, config), IProducesMessageQueue<ConsensusMailbox.Queue>
{
    private readonly int _maxPeer = config.GetInt("max-peer-messages");
    private readonly long _maxPeerBytes = config.GetLong("max-peer-bytes");
    private readonly int _maxClient = config.GetInt("max-client-messages");

    /// <inheritdoc/>
    public override IMessageQueue Create(IActorRef owner, ActorSystem system) =>
        new Queue(_maxPeer, _maxPeerBytes, _maxClient, MailboxDrops.Of(system));

    /// <summary>Multi-producer, single-consumer queue, bounded by message counts and <see cref="IPeerTraffic.Size"/>.</summary>
    public sealed class Queue(int maxPeer, long maxPeerBytes, int maxClient, MailboxDrops drops) : IMessageQueue
    {
        private readonly ConcurrentQueue<Envelope> _first = new();
        private readonly ConcurrentQueue<Envelope> _second = new();
        private int _peer;
        private long _peerBytes;
        private int _client;

        /// <inheritdoc/>
        public bool HasMessages => !_first.IsEmpty || !_second.IsEmpty;

        /// <inheritdoc/>
        public int Count => _first.Count + _second.Count;

        /// <inheritdoc/>
        public void Enqueue(IActorRef receiver, Envelope envelope)
        {
            switch (envelope.Message)
            {
                case IClientTraffic when !TryEnter(ref _client, maxClient):
                    drops.CountClient();
                    break;
                case IClientTraffic:
                    _second.Enqueue(envelope);
                    break;
                case IPeerTraffic peer when !TryEnter(peer):
                    drops.CountPeer();
                    break;
                default:
                    _first.Enqueue(envelope);
                    break;
            }
        }

        /// <inheritdoc/>
        public bool TryDequeue(out Envelope envelope)
        {
            if (_first.TryDequeue(out envelope))
            {
                if (envelope.Message is IPeerTraffic peer)
                    Leave(peer);
                return true;
            }

            if (!_second.TryDequeue(out envelope))
                return false;
            Interlocked.Decrement(ref _client);
            return true;
        }

        /// <inheritdoc/>
        public void CleanUp(IActorRef owner, IMessageQueue deadletters)
        {
            while (TryDequeue(out var envelope))
                deadletters.Enqueue(owner, envelope);
        }

        private bool TryEnter(IPeerTraffic message)
        {
            if (Interlocked.Increment(ref _peer) <= maxPeer & Interlocked.Add(ref _peerBytes, message.Size) <= maxPeerBytes)
                return true;
            Leave(message);
            return false;
        }

        private void Leave(IPeerTraffic message)
        {
            Interlocked.Decrement(ref _peer);
            Interlocked.Add(ref _peerBytes, -message.Size);
        }

        private static bool TryEnter(ref int count, int max)
        {
            if (Interlocked.Increment(ref count) <= max)
                return true;
            Interlocked.Decrement(ref count);
            return false;
        }
    }
}

/// <summary>Counts the messages dropped by a system's mailboxes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MailboxDrops : IExtension
{
    private long _peer;
    private long _client;

    /// <summary>Messages caused by peers.</summary>
    public long Peer => Interlocked.Read(ref _peer);

    /// <summary>Messages caused by clients.</summary>
    public long Client => Interlocked.Read(ref _client);

    /// <summary>The counts of a system.</summary>
    public static MailboxDrops Of(ActorSystem system) => system.WithExtension<MailboxDrops, Provider>();

    internal void CountPeer() => Interlocked.Increment(ref _peer);

    internal void CountClient() => Interlocked.Increment(ref _client);

    private sealed class Provider : ExtensionIdProvider<MailboxDrops>
    {
        public override MailboxDrops CreateExtension(ExtendedActorSystem system) => new();
    }
}
