using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>Runs the protocol's effects on the thread of the <see cref="ConsensusActor"/>.</summary>
internal sealed class EffectInterpreter(ConsensusSetup setup, ReplicaDriver driver, ILoggingAdapter log, HostRuntime runtime)
{
    private readonly KeyValuePair<string, object?> _tag = NodeInstruments.Tag(setup.Replica.Self);
    private readonly NetworkWait _network = setup.Accounts.MeasureNetworkAgain();

    // Caches the last encoding, so a message that is sent to several peers in a row is encoded once.
    private (DisseminationMessage Message, Func<UInt128, OutboundFrame> Frames)? _lastDissemination;

    private bool _hasWarnedOfOldRecord;

    public PeersSnapshot Peers { get; set; } = PeersSnapshot.Empty;

    /// <summary>The epoch to begin; null while the current one continues.</summary>
    public Effect.BeginEpoch? NextEpoch { get; private set; }

    /// <summary>Follow-up events: the replica's own messages, and the results of combining shares inline.</summary>
    public Queue<ReplicaEvent> FollowUps { get; } = [];

    /// <summary>Sends a message to several peers. It is encoded once, unless it carries each link's token.</summary>
    public static void SendToEach(IEnumerable<PeerLink> links, ConsensusMessage message)
    {
        OutboundFrame? shared = null;
        foreach (var link in links)
        {
            var frame = WireCodec.HasToken(message) ? WireEncoder.Encode(message, link.Own) : shared ??= WireEncoder.Encode(message);
            link.Target.Tell(frame, ActorRefs.NoSender);
        }
    }

    public SendBacklog BacklogTo(ReplicaId peer) => (Peers.Find(peer)?.Target as PeerRef)?.Backlog ?? default;

    private string Label(ReplicaId replica) => setup.Owners().Label(replica);

    private PeerLink? RecipientOf(ReplicaId replica) => setup.Membership.Now.HasRemoved(replica) ? null : Peers.Find(replica);

    /// <summary>Warns once. A restore makes this expected, and each further round of the recovery only raises the view.</summary>
    private void LogOldRecord(View floor)
    {
        if (_hasWarnedOfOldRecord)
        {
            log.Info("the replica signs nothing up to view {0}", floor.Number);
            return;
        }

        _hasWarnedOfOldRecord = true;
        log.Warning(
            "others hold later signatures of this replica than its safety record knows: the store was restored from an old copy, "
            + "was emptied, or lost writes. The replica signs nothing up to view {0}, "
            + "and recovers by itself once the others have passed that view. Unless you restored or emptied it, check the disk",
            floor.Number);
    }

    /// <summary>Combines shares in the crypto actor, or inline if that is cheaper than switching threads.</summary>
    private void Combine(Effect shares)
    {
        if (!setup.Verifier.CombinesAtOnce)
        {
            setup.Crypto.Tell(shares);
            return;
        }

        var combined = setup.Verifier.Combine(shares);
        FollowUps.Enqueue(combined);
        if (combined is ReplicaEvent.CertificateFormed formed)
            setup.Crypto.Tell(new StepCertified(formed.Certificate.Value.Step));
    }

    /// <summary>Runs one effect, after all earlier ones have completed.</summary>
    public void Run(Effect effect)
    {
        // A Persist is recorded once it is written; other effects are recorded before they run.
        if (effect is not Effect.Persist)
            Record(effect);
        Interpret(effect);
        if (effect is Effect.Persist)
            Record(effect);
    }

    public void Record(Effect effect) => setup.Recorder?.Record(setup.Replica, effect);

    private void Interpret(Effect effect)
    {
        switch (effect)
        {
            case Effect.Persist persist:
                setup.Store.Persist(persist.Record, persist.Block is { } block ? [block] : []);
                break;
            case Effect.Keep keep:
                setup.Store.Put([keep.Block]);
                break;
            case Effect.Send { Message: Complaint complaint } send:
                if (RecipientOf(send.To) is { } leader)
                    setup.Pacemaker.Tell(new PacemakerActor.SendComplaint(complaint, leader));
                break;
            case Effect.Send send:
                Send(send);
                break;
            case Effect.Disseminate dissemination:
                Send(dissemination);
                break;
            case Effect.Verify verify:
                setup.Crypto.Tell(new VerifyAssembled(verify.Proposal));
                break;
            case Effect.Echo echo:
                FollowUps.Enqueue(new ReplicaEvent.Echoed(echo.Message));
                break;
            case Effect.BeginEpoch begin:
                NextEpoch = begin;
                break;
            case Effect.Broadcast broadcast:
                Broadcast(broadcast);
                break;
            case Effect.Forward forward:
                SendForward(forward);
                break;
            case Effect.CombineVotes or Effect.CombineComplaints or Effect.CombineEnds:
                Combine(effect);
                break;
            case Effect.Commit commit:
                setup.Store.Commit(commit.Blocks, commit.Certificate);
                setup.NoteCommitCause?.Invoke(commit.Cause);
                Execute(commit);
                RecordBlockSizes(commit);
                break;
            case Effect.Restart restart:
                setup.Store.Restart(restart.Root);
                setup.Executor.Tell(restart);
                break;
            case Effect.StartTimer or Effect.StopTimer:
                setup.Pacemaker.Tell(effect);
                break;
            case Effect.FetchBlocks:
                setup.Sync.Tell(effect);
                break;
            case Effect.RefuseCommands:
                setup.Gateway.Tell(effect);
                break;
            case Effect.ChangeDropped dropped:
                setup.ChangeDropped(dropped);
                break;
            case Effect.EnteredView entered:
                OnViewEntered(entered);
                break;
            case Effect.RecordWasOld old:
                runtime.Reached(RarePath.OldRecordDetected);
                LogOldRecord(old.Floor);
                break;
            case Effect.TrustRecord trust:
                setup.Store.TrustRecord(trust.IsLatest);
                if (trust.IsLatest && setup.Store.IsBlank)
                    setup.Store.IsBlank = false;
                break;
            case Effect.Report report:
                StoreEvidence(report.Evidence);
                break;
            case Effect.Refused refused:
                setup.Counters.Refused(refused.Reason);
                log.Debug("refused {0} of {1} in {2}", refused.Reason, refused.From, refused.View);
                break;
            case DelayedEffect delayed:
                _ = Task.Delay(delayed.After, runtime.Time).PipeTo(ActorCell.GetCurrentSelfOrNoSender(), success: () => delayed);
                break;
            default:
                throw new InvalidOperationException($"unknown effect: {effect}");
        }
    }

    /// <summary>Passes a write to the writer actor.</summary>
    public void Write(SafetyRecord record, ImmutableArray<Block> blocks) =>
        Tell(setup.Writer!, new WriterActor.Write(record, blocks), isShort: AreSmall(blocks));

    // Whether the blocks are so small that waking another thread takes longer than writing or executing them.
    private static bool AreSmall(ImmutableArray<Block> blocks) =>
        blocks.Sum(block => block.CommandCount) <= 16 && blocks.Sum(block => (long)block.Size) <= 16 * 1024;

    private static void Tell(IActorRef actor, object message, bool isShort)
    {
        if (isShort)
            InlineRuns.TellLast(actor, message);
        else
            actor.Tell(message);
    }

    private void Execute(Effect.Commit commit)
    {
        var commands = commit.Blocks.Sum(block => block.CommandCount);
        setup.Counters.Committed(commit.Blocks.Length, commands);
        foreach (var block in commit.Blocks)
            _network.OnCommitted(block.Id, block.View, setup.Replica.CurrentView);
        // Sent before the results, because replies name the next proposer.
        if (commands > 0)
            setup.Gateway.Tell(new GatewayActor.Proposes(setup.Replica.NextProposer) { IsSpreading = driver.NeedsAllGateways });
        Tell(setup.Executor, commit, isShort: setup.ExecutesQuickly && AreSmall(commit.Blocks));
    }

    private void Send(Effect.Send send)
    {
        if (RecipientOf(send.To) is not { } peer)
            return;
        var frame = WireEncoder.Encode(send.Message, peer.Own);
        peer.Target.Tell(send.IsObsolete is { } isObsolete ? frame.InLane(isObsolete) : frame, ActorRefs.NoSender);
    }

    private void Send(Effect.Disseminate dissemination)
    {
        if (RecipientOf(dissemination.To) is not { } peer)
            return;
        if (dissemination.Message is PartsRequest { Positions.IsEmpty: false })
            runtime.Reached(RarePath.LaneRepaired);
        if (!ReferenceEquals(_lastDissemination?.Message, dissemination.Message))
            _lastDissemination = (dissemination.Message, WireEncoder.Encode(setup.Replica.Self, dissemination.Message));
        peer.Target.Tell(_lastDissemination!.Value.Frames(peer.Own), ActorRefs.NoSender);
    }

    private void Broadcast(Effect.Broadcast broadcast)
    {
        var (message, known) = (broadcast.Message, setup.Membership.Now);
        SendToEach(
            Peers.Links.Where(link => !broadcast.Except.Contains(link.Address.Replica) && !known.HasRemoved(link.Address.Replica)),
            message);
        if (!Peers.Observers.IsEmpty)
            setup.ObserverRelay.Tell(new ObserverNodeRelay.Relay(message, setup.Membership));
        if (message is not Proposal { Block: var block })
            return;
        setup.Traces?.Proposed(block);
        _network.OnProposed(block.Id, block.View);
    }

    /// <summary>
    /// Forwards commands on this thread, so that a few commands can go out ahead of the vote that lets the next leader propose.
    /// </summary>
    private void SendForward(Effect.Forward forward)
    {
        if (RecipientOf(forward.To) is not { } peer)
            return;
        foreach (var frame in WireEncoder.Encode(new Forward(peer.Own, setup.Replica.Self, forward.Batches), setup.Replica.Limits))
            peer.Target.Tell(forward.IsObsolete is { } isObsolete ? frame.InLane(isObsolete) : frame, ActorRefs.NoSender);
    }

    private void StoreEvidence(Evidence evidence)
    {
        // Some schemes verify shares only when combined, and a forged share is not evidence.
        if (!setup.Verifier.Proves(evidence) || !setup.Store.Keep(evidence))
            return;
        log.Warning("{0} contradicted itself in {1}: the evidence is kept (hotstuff evidence)", Label(evidence.Culprit), evidence.View);
    }

    private void RecordBlockSizes(Effect.Commit commit)
    {
        if (!NodeInstruments.BlockCommands.Enabled || !setup.RecordsMetrics)
            return;
        foreach (var block in commit.Blocks)
            NodeInstruments.BlockCommands.Record(block.CommandCount, _tag);
    }

    private void OnViewEntered(Effect.EnteredView entered)
    {
        setup.Counters.Entered(entered.Reason);
        if (entered.Reason == EntryReason.TimeoutCertificate)
            log.Info(
                "view change: a quorum gave up view {0}, {1} leads view {2}",
                entered.View.Number - 1,
                Label(entered.Leader),
                entered.View.Number);
        else if (entered.Reason == EntryReason.Start)
            log.Info("starting in view {0} at height {1}", entered.View.Number, setup.Replica.Status.Committed.Number);
    }
}
