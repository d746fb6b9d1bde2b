using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace HotStuff.Consensus;

/// <summary>The local settings of a <see cref="ReplicaDriver"/>.</summary>
/// <param name="SpreadAbove">The dissemination threshold in bytes; 0 disables dissemination.</param>
/// <param name="ViewsInTimeout">The number of typical views that a timeout must cover; 0 disables stretching of timers.</param>
internal readonly record struct DriverSettings(long SpreadAbove, int ViewsInTimeout);

/// <summary>A host's two clocks.</summary>
/// <param name="Steady">Monotonic time, counted from any fixed moment.</param>
/// <param name="TimeOfDay">May be wrong, and may jump.</param>
internal readonly record struct ClockReading(TimeSpan Steady, DateTimeOffset TimeOfDay);

/// <summary>
/// Runs the <see cref="Replica"/> of each epoch with dissemination and adaptive timeouts. Nodes and the simulator give it their inputs, and
/// only execute the effects that it returns. Uses no I/O, clock or randomness. Not thread-safe.
/// </summary>
internal sealed class ReplicaDriver
{
    private readonly DriverSettings _settings;
    private readonly LaneContext _context;
    private readonly ViewLengths _views;
    private readonly EarlyBatches _earlyBatches = new();
    private readonly SortedSet<ReplicaId> _disconnected = [];
    private Disseminator? _lanes;

    // The last certified view. Connections read it on their own threads.
    private volatile StrongBox<View> _certified = new(View.Genesis);

    /// <summary>Drives a recovered replica. The first input must be <see cref="ReplicaEvent.Started"/>.</summary>
    public ReplicaDriver(Replica replica, DriverSettings settings, ClockReading now)
    {
        _settings = settings;
        _views = new ViewLengths(replica.Options.Pacemaker, settings.ViewsInTimeout);
        _context = new LaneContext(replica.Self, settings.SpreadAbove) { Committee = replica.Committee, Timeout = _views.Timeout };
        Replica = replica;
        OpenLanes(earlier: null, now);
    }

    public Replica Replica { get; private set; }

    public SendQueues Queues => _context.Queues;

    /// <summary>
    /// Sees the effects of each event before they are routed and their timers stretched. A Byzantine host may replace the effects.
    /// </summary>
    public Func<ReplicaEvent, ImmutableArray<Effect>, ImmutableArray<Effect>> Intercept { get; set; } = (_, effects) => effects;

    /// <summary>Whether clients should use all gateways, since each gateway sends its batches to all replicas over its own link.</summary>
    public bool NeedsAllGateways => _lanes is { IsSpreading: true };

    /// <summary>Switches to the replica of the next epoch. Returns its first inputs.</summary>
    public IReadOnlyList<ReplicaEvent> BeginEpoch(Replica next, Effect.BeginEpoch begin, ClockReading now)
    {
        var inputs = Enter(next, _lanes, now);
        if (!begin.Waiting.IsEmpty)
            inputs.Add(new ReplicaEvent.CommandsArrived(begin.Waiting, IsForwarded: false));
        inputs.AddRange(_earlyBatches.TakeAll());
        return inputs;
    }

    /// <summary>Switches to the replica of a later epoch, restored from a snapshot. Returns its first inputs.</summary>
    public IReadOnlyList<ReplicaEvent> JoinEpoch(Replica next, ClockReading now)
    {
        // Discard the batches received as a follower, because the snapshot may already include any of them.
        _earlyBatches.TakeAll();
        return Enter(next, earlier: null, now);
    }

    /// <summary>Handles an input, and returns its effects in execution order.</summary>
    public ImmutableArray<Effect> Handle(ReplicaEvent input, ClockReading now)
    {
        _context.Now = now.Steady;
        _lanes?.ReadSendQueues();
        _views.AreLinksFull = _context.AreLinksFull;
        _context.Timeout = _views.Timeout;
        _context.IsVoting = Replica.CurrentView <= (Replica.Record.LastVote?.Statement.View ?? View.Genesis).Next;
        Replica.SetTiming(now.Steady, _views.Short);
        Replica.Tick(now.Steady, _views.BaseTimeout);
        var effects = Advance(input, now.TimeOfDay);
        if (input is ReplicaEvent.TimerFired { Timer.Kind: TimerKind.Complaint or TimerKind.Inquiry or TimerKind.End })
            effects = WithoutQueuedRepeats(effects);
        _lanes?.Send();
        effects = effects.AddRange(_context.Drain());
        if (input is not ReplicaEvent.LinksChanged)
            effects = Intercept(input, effects);
        foreach (var effect in effects)
            Route(effect);
        return _context.Drain();
    }

    private ImmutableArray<Effect> Advance(ReplicaEvent input, DateTimeOffset timeOfDay)
    {
        switch (input)
        {
            case ReplicaEvent.LinksChanged changed:
                _context.Links = changed.Links;
                _lanes?.OnLinksChanged();
                return [];
            case ReplicaEvent.DisseminationReceived { Message: PartsRequest { Positions.IsEmpty: true } request } received:
                return Replica.Advance(new ReplicaEvent.ProposalRequested(received.From, request.Block), timeOfDay);
            case ReplicaEvent.DisseminationReceived received:
                return Receive(received.From, received.Message, timeOfDay);
            case ReplicaEvent.TimerFired { Timer.Kind: TimerKind.Lanes }:
                _lanes?.OnTimer();
                return [];
            case ReplicaEvent.PeerLost lost:
                _disconnected.Add(lost.Peer);
                break;
            case ReplicaEvent.PeerAuthenticated proven:
                _disconnected.Remove(proven.Peer);
                break;
        }

        return Replica.Advance(input, timeOfDay);
    }

    private ImmutableArray<Effect> Receive(ReplicaId from, DisseminationMessage message, DateTimeOffset timeOfDay)
    {
        _lanes?.Receive(from, message);
        if (message is not LaneBatch batch || _settings.SpreadAbove == 0)
            return [];
        if (_lanes is not null)
            return Replica.Advance(new ReplicaEvent.CommandsArrived([batch.Batch], IsForwarded: true) { ForwardedBy = from }, timeOfDay);
        _earlyBatches.Add(from, batch, MempoolBounds.Of(Replica.Options, Replica.Committee).PeerBytes);
        return [];
    }

    /// <summary>Leaves out the peers that may not have been sent the last copy yet. The timer tries them again.</summary>
    private ImmutableArray<Effect> WithoutQueuedRepeats(ImmutableArray<Effect> effects)
    {
        var congested = Replica.Setup.Peers.Where(peer => Queues.To(peer).HasUrgent).ToImmutableArray();
        return congested.IsEmpty ? effects :
        [
            .. effects
                .Where(effect => effect is not Effect.Send { Message: Complaint or Vote or Inquiry } send || !congested.Contains(send.To))
                .Select(effect => effect is Effect.Broadcast { Message: EndShare } share ? share with { Except = congested } : effect),
        ];
    }

    private void Route(Effect effect)
    {
        switch (effect)
        {
            case Effect.Send { Message: Vote } send
                when send.To == Replica.NextProposer && _lanes?.Watermarks.BeforeVote(send.To) is { } marks:
                _context.Send(send.To, marks);
                _context.Add(send);
                break;
            // Most peers already have the block. If its copies were sent ahead of votes, every following view would time out.
            case Effect.Send { Message: ForwardedProposal { Proposal.Block: var block } } send
                when _lanes?.IsBulk(send.To, block.Batches) == true:
                _context.Add(send with { IsObsolete = () => _certified.Value >= block.View });
                break;
            case Effect.Broadcast { Message: Proposal proposal } broadcast when _lanes?.Compactor.Compact(proposal) is { } shortened:
                var readers = Replica.Committee.Validators.Where(_context.Reads).ToImmutableArray();
                _context.Add(broadcast with { Except = readers });
                foreach (var reader in readers)
                    _context.Send(reader, shortened);
                break;
            case Effect.EnteredView entered:
                if (entered.Reason == EntryReason.QuorumCertificate)
                    _certified = new StrongBox<View>(entered.View.Previous);
                else if (entered.Reason == EntryReason.TimeoutCertificate)
                    _context.Speed.OnViewFailed(_context.Now);
                // Leaders pause between empty blocks while they wait for lanes, so these views say nothing about the network.
                _context.Add(_lanes is { IsSpinning: true } ? entered : _views.Follow(entered, _context.Now));
                break;
            default:
                _context.Add(_views.Follow(effect, _context.Now));
                break;
        }
    }

    private List<ReplicaEvent> Enter(Replica next, Disseminator? earlier, ClockReading now)
    {
        next.Debts.TakeOver(Replica.Debts);
        Replica = next;
        _context.Committee = next.Committee;
        _certified = new StrongBox<View>(View.Genesis);
        OpenLanes(earlier, now);
        return
        [
            new ReplicaEvent.Started(),
            new ReplicaEvent.LinksChanged(_context.Links),
            .. _disconnected.Select(peer => new ReplicaEvent.PeerLost(peer)),
        ];
    }

    private void OpenLanes(Disseminator? earlier, ClockReading now)
    {
        Replica.Watch(Queues);
        // Lane numbers rise by one per batch, so the timestamp of a later start, in microseconds, is above all earlier numbers.
        var firstNumber = Math.Max(1, (now.TimeOfDay - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond);
        _lanes = _settings.SpreadAbove > 0 && Replica.IsValidator ? Replica.Disseminate(_context, firstNumber) : null;
        if (earlier is not null)
            _lanes?.TakeOver(earlier);
    }
}
