using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using HotStuff.Consensus;
using HotStuff.Storage;
using HotStuff.Sync;

namespace HotStuff.Cluster;

/// <summary>Replaces the protocol's <paramref name="effects"/> with Byzantine behaviour, for demonstrations.</summary>
internal delegate IEnumerable<Effect> EffectFilter(ReplicaEvent happened, ImmutableArray<Effect> effects);

/// <summary>
/// Owns the protocol state. It feeds events to the <see cref="ReplicaDriver"/> and runs the effects in order.
/// </summary>
/// <remarks>
/// A Persist is durable before the next effect starts, so no signature leaves before its safety record is stored. During a slow fsync,
/// effects wait in a <see cref="GroupCommit"/> while the protocol continues. An exception stops the node, because its state cannot be
/// trusted.
/// </remarks>
internal sealed class ConsensusActor : UntypedActor
{
    private readonly HostRuntime _runtime = RuntimeSetup.Of(Context.System);
    private readonly long _started;
    private readonly ReplicaDriver _driver;
    private readonly GroupCommit? _group;
    private readonly EffectShares? _shares;
    private readonly OperatedReplica _operated;
    private ConsensusSetup _setup;
    private EffectInterpreter _interpreter;
    private ReplicaEvent? _checkpointAfterWrite;
    private bool _isInStep;

    private ConsensusActor(ConsensusSetup setup)
    {
        _setup = setup;
        _started = _runtime.Time.GetTimestamp();
        _operated = new OperatedReplica(setup, _runtime.Time);
        _driver = new ReplicaDriver(setup.Replica, setup.Driver, Now) { Intercept = _operated.Intercept };
        _interpreter = new EffectInterpreter(setup, _driver, Context.GetLogger(), _runtime);
        _driver.Queues.Read = peer => _interpreter.BacklogTo(peer);
        _group = setup.Writer is null ? null : new GroupCommit();
        _shares = _group is null ? null : new EffectShares(_group);
    }

    private ClockReading Now => new(_runtime.Time.GetElapsedTime(_started), _runtime.Time.GetUtcNow());

    internal static Props Props(ConsensusSetup setup) => ActorProps.Of(() => new ConsensusActor(setup));

    protected override void PreStart()
    {
        _setup.Peers.Tell(new PeersActor.Subscribe(Self));
        _setup.Crypto.Tell(new ConsensusReady(Self));
        _setup.Gateway.Tell(new ConsensusReady(Self));
        _setup.Recorder?.Start(_setup.Replica);
        ApplyHistoryQuota();
        Step(new ReplicaEvent.Started());
        ApplyKnownEnd();
        DrainFollowUps();
    }

    protected override void PostStop()
    {
        // A clean stop releases the view that the safety record has reserved for a proposal. Skip that if a step threw, because it may have
        // proposed without recording it, or if a vote is unwritten, because it must be stored with its block.
        if (_isInStep || _group is { IsEmpty: false } || _setup.Replica.RecordAtStop is not { } record)
            return;
        try
        {
            _setup.Store.Persist(record);
        }
        catch (StoreException)
        {
            // The disk may be full. The view then stays reserved, and this replica does not propose in it.
        }
    }

    protected override bool AroundReceive(Receive receive, object message)
    {
        _isInStep = true;
        var handled = base.AroundReceive(receive, message);
        _isInStep = false;
        return handled;
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case var _ when _operated.Withholds(message, Sender):
                break;
            case var _ when _shares?.Admit(message, _setup.Replica) is false:
                // The disk is falling behind. The protocol tolerates message loss.
                _setup.Counters.Refused(Refusal.OverBound);
                break;
            case PeerEvent { Event.InEpoch: { } epoch } when epoch != _setup.Replica.Epoch:
                // The message was verified before the epoch changed.
                _setup.Counters.Refused(Refusal.WrongEpoch);
                break;
            case PeerEvent peer:
                if (MayFollow(peer))
                    Process(peer.Event);
                break;
            case OtherEpoch other:
                _setup.Counters.Refused(Refusal.WrongEpoch);
                _setup.Epochs.OnOther(other, _interpreter.Peers);
                break;
            case WriterActor.Written:
                OnWritten();
                break;
            case DelayedEffect due:
                _interpreter.Run(due.Effect);
                break;
            case RefreshPeers:
                _setup.Epochs.RefreshPeers();
                break;
            case ClientEvent client:
                if (client.Event.IsForwarded)
                    _setup.Epochs.OnForwarded(client.Event, _interpreter.Peers);
                Process(client.Event);
                break;
            case ReplicaEvent happened:
                OnLocalEvent(happened, Sender);
                break;
            case PeersChanged changed:
                OnPeersChanged(changed);
                break;
            case StatusInquiry inquiry:
                (_setup.ExecutorWatch ?? _setup.Executor).Tell(inquiry.About(_setup.Replica, _interpreter.Peers), Sender);
                break;
            case OperatorRequest request:
                OnOperator(request);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private bool MayFollow(PeerEvent peer) => peer.Event is not ReplicaEvent.EpochEndReceived { End.Value: var end }
        || _setup.Epochs.OnEnd(end, ((IOwnedTraffic)peer).Owner?.Peer, _interpreter.Peers);

    /// <summary>Handles a local event. Fetched blocks are always acknowledged, even if their epoch is over.</summary>
    private void OnLocalEvent(ReplicaEvent happened, IActorRef? sender)
    {
        if (happened is ReplicaEvent.CheckpointFetched fetched)
            OnCheckpoint(fetched);
        else if (happened.InEpoch is not { } epoch || epoch == _setup.Replica.Epoch)
            Process(happened);
        if (happened is ReplicaEvent.BlocksFetched)
            sender!.Tell(new ChunkTaken());
    }

    // The end of the snapshot's epoch may have become known since the fetch.
    private void OnCheckpoint(ReplicaEvent.CheckpointFetched fetched)
    {
        var root = fetched.Root.Value;
        if (_setup.Replica.Admits(fetched))
            Process(fetched);
        else if (_setup.Epochs.MayEnterAt(fetched))
            EnterFrom(fetched);
        else
            _setup.Sync.Tell(new SyncInput.SnapshotRejected(root.Id));
    }

    // Before any message of a peer, which could lead the replica onto an abandoned branch.
    private void ApplyKnownEnd()
    {
        if (_setup.Epochs.KnownEnd is { } end)
            Step(new ReplicaEvent.EndCertificateFormed(end));
    }

    private void ApplyHistoryQuota()
    {
        if (_setup.Replica.Limits.HistoryQuota is not null)
            _setup.Replica.LimitPeers(_setup.Accounts.TryAcceptIntoHistory);
    }

    private void OnOperator(OperatorRequest request)
    {
        switch (request)
        {
            case OperatorRequest.Pause:
                _operated.Pause();
                break;
            case OperatorRequest.Resume:
                foreach (var (held, sender) in _operated.Resume())
                    OnLocalEvent(held, sender);
                ReportDisconnectedPeers(except: PeersSnapshot.Empty);
                Step(new ReplicaEvent.Resumed());
                DrainFollowUps();
                break;
            case OperatorRequest.TimeOutView when !_operated.Paused:
                var timer = new TimerKey(TimerKind.View, _setup.Replica.Epoch, _setup.Replica.Status.View);
                Process(new ReplicaEvent.TimerFired(timer));
                break;
            case OperatorRequest.TakeFrame:
                Sender.Tell(_operated.TakeFrame(_interpreter.Peers));
                break;
            case OperatorRequest.EndFeed:
                _operated.EndFeed();
                break;
        }
    }

    /// <summary>Processes an event and all its follow-up events.</summary>
    private void Process(ReplicaEvent happened)
    {
        Step(happened);
        DrainFollowUps();
    }

    /// <summary>Drains the queue of follow-up events, then starts the next write. Call it after each series of steps.</summary>
    private void DrainFollowUps()
    {
        while (_interpreter.FollowUps.TryDequeue(out var followUp))
            Step(followUp);
        if (_group?.NextWrite() is var (record, blocks))
            _interpreter.Write(record, blocks);
    }

    /// <summary>Passes one event to the driver and runs its effects, which may queue follow-up events.</summary>
    private void Step(ReplicaEvent happened)
    {
        var effects = _driver.Handle(happened, Now);
        // The index must cover a vote before the vote leaves.
        _setup.ReadIndex.Value = _setup.Replica.ReadIndex;
        foreach (var effect in effects)
        {
            if (effect is Effect.Persist { Block: { } voted })
                _setup.Backend.ReadAhead(voted);
            if (_group is null || _group.MayDo(effect))
                _interpreter.Run(effect);
            else
                _shares!.OnQueued();
        }

        BeginNextEpoch();
    }

    /// <summary>Runs the effects that waited for the completed write, and starts the next write.</summary>
    private void OnWritten()
    {
        _setup.Counters.Flushed();
        _shares!.OnWritten();
        foreach (var effect in _group!.Written(_interpreter.Record))
            _interpreter.Run(effect);
        BeginNextEpoch();
        DrainFollowUps();
        EnterFromDeferredCheckpoint();
    }

    private void OnPeersChanged(PeersChanged changed)
    {
        var before = _interpreter.Peers;
        _interpreter.Peers = changed.Peers;
        Step(new ReplicaEvent.LinksChanged(changed.Peers.Connected));
        ReportDisconnectedPeers(except: before);
        foreach (var peer in changed.ToCatchUp(before))
        {
            var authenticated = new ReplicaEvent.PeerAuthenticated(peer) { IsReminder = !changed.IsNew(peer, before) };
            if (!_operated.Withholds(authenticated, ActorRefs.NoSender))
                Process(authenticated);
        }

        foreach (var peer in changed.ToShowHistory)
            _setup.Epochs.ShowHistory(peer, changed.Peers);
        DrainFollowUps();
    }

    /// <summary>Reports disconnected peers to the replica. This must be repeated after a pause.</summary>
    private void ReportDisconnectedPeers(PeersSnapshot except)
    {
        if (_operated.Paused)
            return;
        foreach (var peer in _interpreter.Peers.Lost.Except(except.Lost))
            Step(new ReplicaEvent.PeerLost(peer));
    }

    private void EnterFrom(ReplicaEvent.CheckpointFetched checkpoint)
    {
        // A write in flight would overwrite the new epoch's safety record with the old one.
        if (_group is { IsEmpty: false })
        {
            _checkpointAfterWrite = checkpoint;
            return;
        }

        var next = _setup.Epochs.EnterAtCheckpoint(checkpoint.Root.Value);
        EnterEpoch(next, _driver.JoinEpoch(next.Replica, Now));
        DrainFollowUps();
    }

    private void EnterFromDeferredCheckpoint()
    {
        if (_checkpointAfterWrite is not { } checkpoint)
            return;
        _checkpointAfterWrite = null;
        OnLocalEvent(checkpoint, sender: null);
    }

    /// <summary>Switches to the next epoch's replica if this epoch has ended.</summary>
    private void BeginNextEpoch()
    {
        if (_interpreter.NextEpoch is not { } begin)
            return;
        var next = _setup.Epochs.Begin(begin);
        EnterEpoch(next, _driver.BeginEpoch(next.Replica, begin, Now));
    }

    private void EnterEpoch((Replica Replica, Effect Executed) next, IReadOnlyList<ReplicaEvent> firstInputs)
    {
        _setup.Executor.Tell(next.Executed);
        _setup = _setup with
        {
            Replica = next.Replica,
            Verifier = _setup.Epochs.Verifier,
            Filter = _setup.Misbehave?.Invoke(next.Replica)
        };
        _interpreter = new EffectInterpreter(_setup, _driver, Context.GetLogger(), _runtime) { Peers = _interpreter.Peers };
        _operated.Enter(_setup);
        ApplyHistoryQuota();
        foreach (var input in firstInputs)
            Step(input);
        ApplyKnownEnd();
    }
}
