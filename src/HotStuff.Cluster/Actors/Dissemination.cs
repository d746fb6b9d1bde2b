using Akka.Actor;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>A verified message of dissemination.</summary>
internal sealed record SpreadEvent(ReplicaId From, SpreadMessage Message) : IPeerTraffic
{
    public int Size => Message switch
    {
        LaneBatch batch => batch.Segment.Encoded.Length,
        ShortProposal proposal => (8 * proposal.Order.Length) + proposal.Whole.Sum(segment => segment.Encoded.Length),
        Parts parts => (4 * parts.Positions.Length) + parts.Segments.Sum(segment => segment.Encoded.Length),
        PartsRequest request => 4 * request.Positions.Length,
        _ => 0,
    };
}

/// <summary>Connects an epoch's <see cref="Disseminator"/> with links, clock and crypto actor, on the consensus actor's thread.</summary>
internal sealed class Dissemination
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(20);

    private readonly ConsensusActor.Setup _setup;
    private readonly Func<PeersSnapshot> _peers;
    private readonly Disseminator _lanes;
    private (SpreadMessage Message, Func<UInt128, OutboundFrame> Frames)? _last;
    private bool _isPolling;

    // Connections read it on their own threads.
    private long _certifiedView;

    private Dissemination(ConsensusActor.Setup setup, Func<PeersSnapshot> peers, Disseminator? ofEpochBefore)
    {
        (_setup, _peers) = (setup, peers);
        // Numbers rise by one for each batch, so the microseconds of a later start are above them.
        var firstNumber = (TimeProvider.System.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
        _lanes = setup.Replica.Disseminate(setup.SpreadAbove, Math.Max(1, firstNumber), ofEpochBefore);
        _lanes.Peers = peer => peers().Find(peer) switch
        {
            not { Proven: true, IsLost: false } => PeerLanes.Absent,
            { Features: var features } => features.HasFlag(LinkFeatures.Lanes) ? PeerLanes.Reads : PeerLanes.Whole,
        };
    }

    public Disseminator Lanes => _lanes;

    /// <summary>Null if it is off.</summary>
    public static Dissemination? Of(ConsensusActor.Setup setup, Func<PeersSnapshot> peers, Disseminator? ofEpochBefore) =>
        setup.SpreadAbove > 0 && setup.Replica.IsValidator ? new Dissemination(setup, peers, ofEpochBefore) : null;

    /// <summary>Sends a message if the peer has a link. One that goes to several in a row is encoded once.</summary>
    public void Send(ReplicaId to, SpreadMessage message)
    {
        if (_peers().Find(to) is not { } peer)
            return;
        if (!ReferenceEquals(_last?.Message, message))
            _last = (message, WireEncoder.Encode(_setup.Replica.Self, message));
        peer.Target.Tell(_last!.Value.Frames(peer.Own), ActorRefs.NoSender);
    }

    /// <summary>Sends a large block of a view change behind votes and proposals, unless a certificate makes it needless first.</summary>
    /// <remarks>Most peers have the block. Ahead of their votes, its copies would make each further view time out.</remarks>
    public void SendLater(ReplicaId to, ForwardedProposal forwarded)
    {
        if (_peers().Find(to) is not { } peer)
            return;
        var (frame, view) = (WireEncoder.Encode(forwarded, peer.Own), forwarded.Proposal.Block.View.Number);
        peer.Target.Tell(frame.InLane(() => Volatile.Read(ref _certifiedView) >= view), ActorRefs.NoSender);
    }

    public void Follow(Effect.EnteredView entered)
    {
        if (entered.Reason == EntryReason.QuorumCertificate)
            Volatile.Write(ref _certifiedView, entered.View.Previous.Number);
    }

    public void OnPoll()
    {
        _isPolling = false;
        _lanes.Continue();
    }

    /// <summary>Hands on all that the last calls have produced.</summary>
    public void Flush(IActorContext context)
    {
        while (_lanes.Outgoing.TryDequeue(out var next))
            Send(next.To, next.Message);
        while (_lanes.Assembled.TryDequeue(out var proposal))
            _setup.Crypto.Tell(proposal);
        if (_isPolling || !_lanes.IsWaiting)
            return;
        _isPolling = true;
        context.System.Scheduler.ScheduleTellOnce(Poll, context.Self, new PollLanes(), ActorRefs.NoSender);
    }
}

/// <summary>Lets unfinished proposals ask for late batches.</summary>
internal sealed record PollLanes;
