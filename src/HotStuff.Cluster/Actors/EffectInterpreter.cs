using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>Runs the protocol's effects on the thread of the <see cref="ConsensusActor"/>.</summary>
internal sealed class EffectInterpreter(ConsensusActor.Setup setup, ILoggingAdapter log)
{
    private static readonly long Started = TimeProvider.System.GetTimestamp();

    private readonly KeyValuePair<string, object?> _tag = NodeInstruments.Tag(setup.Replica.Self);

    public PeersSnapshot Peers { get; set; } = PeersSnapshot.Empty;

    /// <summary>Null if it is off.</summary>
    public Dissemination? Dissemination { get; private set; }

    private static TimeSpan Now => TimeProvider.System.GetElapsedTime(Started);

    /// <summary>The epoch to begin; null while the current one continues.</summary>
    public Effect.BeginEpoch? NextEpoch { get; private set; }

    /// <summary>Follow-up events: the replica's own messages, and the results of combining shares inline.</summary>
    public Queue<ReplicaEvent> FollowUps { get; } = [];

    /// <summary>Call it before the first step.</summary>
    public void OpenLanes(Disseminator? ofEpochBefore) => Dissemination = Dissemination.Of(setup, () => Peers, ofEpochBefore);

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

    /// <summary>Gives dissemination its clock, before each step.</summary>
    public void SetTime()
    {
        if (Dissemination?.Lanes is { } lanes)
            (lanes.Now, lanes.Timeout) = (Now, setup.Views.Timeout);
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
            case Effect.Send { Message: ForwardedProposal forwarded } send
                when Dissemination?.Lanes.MayWait(send.To, [.. forwarded.Proposal.Block.Segments]) == true:
                Dissemination.SendLater(send.To, forwarded);
                break;
            case Effect.Send send:
                if (send.Message is Vote && Dissemination is { } spread && send.To == setup.Replica.NextProposer
                    && spread.Lanes.MarksFor(send.To) is { } marks)
                {
                    spread.Send(send.To, marks);
                }

                if (Peers.Find(send.To) is { } peer)
                    peer.Target.Tell(WireEncoder.Encode(send.Message, peer.Own), ActorRefs.NoSender);
                break;
            case Effect.Echo echo:
                FollowUps.Enqueue(new ReplicaEvent.Echoed(echo.Message));
                break;
            case Effect.BeginEpoch begin:
                NextEpoch = begin;
                break;
            case Effect.Broadcast { Message: var message } when WireCodec.HasToken(message.Type):
                foreach (var link in Peers.Links)
                    link.Target.Tell(WireEncoder.Encode(message, link.Own), ActorRefs.NoSender);
                break;
            case Effect.Broadcast { Message: Proposal proposal }:
                Propose(proposal);
                break;
            case Effect.Broadcast broadcast:
                var frame = WireEncoder.Encode(broadcast.Message);
                foreach (var link in Peers.Links)
                    link.Target.Tell(frame, ActorRefs.NoSender);
                break;
            case Effect.PassOn passOn:
                Forward(passOn);
                break;
            case Effect.CombineVotes or Effect.CombineComplaints or Effect.CombineEnds:
                Combine(effect);
                break;
            case Effect.Commit commit:
                setup.Store.Commit(commit.Blocks, commit.Certificate);
                Execute(commit);
                RecordBlockSizes(commit);
                break;
            case Effect.Restart restart:
                setup.Store.Restart(restart.Root);
                setup.Executor.Tell(restart);
                break;
            case Effect.StartTimer or Effect.StopTimer:
                setup.Pacemaker.Tell(setup.Views.Follow(effect, Now));
                break;
            case Effect.FetchBlocks when Dissemination is { Lanes.HoldsFetches: true }:
                break;
            case Effect.FetchBlocks:
                setup.Sync.Tell(effect);
                break;
            case Effect.RefuseCommands:
                setup.Gateway.Tell(effect);
                break;
            case Effect.EnteredView entered:
                setup.Views.Follow(entered, Now);
                Dissemination?.Follow(entered);
                OnViewEntered(entered);
                break;
            case Effect.RecordWasOld old:
                log.Error(
                    "others hold later signatures of this replica than its safety record knows: the store was restored from an old copy, "
                    + "or lost writes. Nothing is signed up to view {0}; "
                    + "the replica comes back by itself when the others have made progress above it. "
                    + "If you know of no restored copy, check the disk",
                    old.Floor.Number);
                break;
            case Effect.TrustRecord trust:
                setup.Store.TrustRecord(trust.IsLatest);
                break;
            case Effect.Report report:
                StoreEvidence(report.Evidence);
                break;
            case Effect.Refused refused:
                setup.Counters.Refused(refused.Reason);
                log.Debug("refused {0} of {1} in {2}", refused.Reason, refused.From, refused.View);
                break;
            default:
                throw new InvalidOperationException($"no interpretation for {effect}");
        }
    }

    /// <summary>Gives a write to the writer.</summary>
    public void Write(SafetyRecord record, ImmutableArray<Block> blocks) =>
        Tell(setup.Writer!, new WriterActor.Write(record, blocks), isShort: AreSmall(blocks));

    // Waking another thread takes longer than writing or executing such blocks.
    private static bool AreSmall(ImmutableArray<Block> blocks) =>
        blocks.Sum(block => block.CommandCount) <= 16 && blocks.Sum(block => (long)block.Size) <= 16 * 1024;

    private static void Tell(IActorRef actor, object message, bool isShort)
    {
        if (isShort)
            InlineTurns.TellLast(actor, message);
        else
            actor.Tell(message);
    }

    private void Execute(Effect.Commit commit)
    {
        var commands = commit.Blocks.Sum(block => block.CommandCount);
        setup.Counters.Committed(commit.Blocks.Length, commands);
        // Sent before the results, because replies name the next proposer.
        var isSpreading = Dissemination is { Lanes.IsSpreading: true };
        if (commands > 0)
            setup.Gateway.Tell(new GatewayActor.Proposes(setup.Replica.NextProposer) { IsSpreading = isSpreading });
        Tell(setup.Executor, commit, isShort: setup.ExecutesQuickly && AreSmall(commit.Blocks));
    }

    private void Propose(Proposal proposal)
    {
        var (shortened, whole) = (Dissemination?.Lanes.Shorten(proposal), default(OutboundFrame));
        foreach (var link in Peers.Links)
        {
            if (shortened is not null && Dissemination!.Lanes.Reads(link.Address.Replica))
                Dissemination.Send(link.Address.Replica, shortened);
            else
                link.Target.Tell(whole ??= WireEncoder.Encode(proposal), ActorRefs.NoSender);
        }

        setup.Traces?.Proposed(proposal.Block);
    }

    /// <summary>Forwards commands on this thread, so a few precede the vote that lets the next leader propose.</summary>
    private void Forward(Effect.PassOn passOn)
    {
        if (Peers.Find(passOn.To) is not { } peer)
            return;
        var segments = Dissemination?.Lanes.StillNeeded(passOn) ?? passOn.Segments;
        var mayWait = Dissemination?.Lanes.MayWait(passOn.To, segments) == true;
        foreach (var frame in WireEncoder.Encode(new PassOn(peer.Own, setup.Replica.Self, segments), setup.Replica.Limits))
            peer.Target.Tell(mayWait ? frame.InLane() : frame, ActorRefs.NoSender);
    }

    private void StoreEvidence(Evidence evidence)
    {
        // Some schemes verify shares only when combined, and a forged share is no evidence.
        if (!setup.Verifier.Proves(evidence) || !setup.Store.Keep(evidence))
            return;
        log.Warning("{0} contradicted itself in {1}: the evidence is kept (hotstuff evidence)", evidence.Culprit, evidence.View);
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
                "view change: a quorum gave up view {0}, {1} leads view {2}", entered.View.Number - 1, entered.Leader, entered.View.Number);
        else if (entered.Reason == EntryReason.Decision)
            log.Info("operators decided that the chain goes on: all views up to {0} are given up", entered.View.Number);
        else if (entered.Reason == EntryReason.Start)
            log.Info("starting in view {0} at height {1}", entered.View.Number, setup.Replica.Status.Committed.Number);
    }
}
