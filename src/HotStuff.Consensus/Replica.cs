using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>
/// One replica for one epoch, as a deterministic state machine: <see cref="Advance(ReplicaEvent, DateTimeOffset)"/> turns events into
/// effects. Uses no I/O, clock or randomness. Not thread-safe.
/// </summary>
/// <remarks>
/// This class only connects the parts of the protocol and passes each event to one of them. Start reading at <see cref="Algorithm"/>.
/// </remarks>
internal sealed class Replica
{
    // The paper's steps and variables.
    private readonly Algorithm _algorithm;
    private readonly SafetyRules _safety;
    private readonly Pacemaker _pacemaker;
    private readonly BlockTree _tree;
    private readonly VoteExchange _votes;
    private readonly Committer _committer;
    private readonly ViewChange _viewChange;
    private readonly Outbox _outbox;

    // What the paper leaves to an implementation.
    private readonly Leadership _leadership;
    private readonly LeaderWait _wait;
    private readonly ViewTimer _viewTimer;
    private readonly CommandPool _pool;
    private readonly MissingBlocks _missing;

    // Extensions.
    private readonly Abstention _abstention;
    private readonly ProposalRelay _relay;
    private readonly BlockClock _clock;
    private readonly Recovery _recovery;
    private readonly RecoverySteps _recoverySteps;
    private readonly EpochEnding _ending;
    private readonly OneRoundViewChange _oneRound;

    /// <summary>Restores a replica. Send <see cref="ReplicaEvent.Started"/> first.</summary>
    public Replica(
        Committee committee,
        IProtocolRules rules,
        ILeaderElection leaders,
        IReplicaSigner signer,
        ReplicaOptions options,
        RecoveredState recovered)
    {
        Setup = new ProtocolSetup(committee, rules, leaders, signer, options);
        _safety = new SafetyRules(committee, rules, signer, recovered.Record)
        {
            Guard = new SafetyGuard(committee.Scope, signer, recovered.Record, isTrusted: recovered.Inquiry is null),
        };
        if (recovered.Certificate is { } certificate)
            _safety.Observe(certificate);
        _pacemaker = new Pacemaker(committee, leaders, options.Pacemaker);
        _tree = new BlockTree(recovered.LastCommitted);
        foreach (var block in recovered.Uncommitted)
        {
            if (_tree.ParentOf(block) is { } parent && BlockTree.Fits(block, parent))
                _tree.Add(block, rules.CommitAfter(block.Justify, _tree)?.Height);
        }

        // Each part uses only those above it.
        _outbox = new Outbox(committee, _safety, _pacemaker, recovered.Record);
        _leadership = new Leadership(Setup, _safety, _pacemaker, _tree);
        _missing = new MissingBlocks(Setup, _tree, _outbox);
        _clock = new BlockClock(committee, options, _safety, _tree);
        _recovery = new Recovery(committee, Self, rules, options.Pacemaker, _safety, _outbox, recovered);
        _oneRound = new OneRoundViewChange(
            committee, Self, rules, leaders, _safety, _pacemaker, _tree, _clock, _outbox, recovered.Ancestors);

        var mempool = new Mempool(MempoolBounds.Of(options, committee));
        var forwarding = new Forwarding(committee, Self, options, mempool, _tree, _pacemaker, _outbox);
        _pool = new CommandPool(Setup, _safety, _pacemaker, _tree, mempool, _leadership, forwarding, _outbox);
        _ending = new EpochEnding(Setup, _safety, _tree, mempool, _missing, _recovery, _outbox);
        _committer = new Committer(_pacemaker, _tree, _pool, _missing, _ending, _outbox);

        _votes = new VoteExchange(Setup, _safety, _pacemaker, _tree, _leadership, _recovery.Held, _outbox);
        _viewChange = new ViewChange(Setup, _safety, _pacemaker, _leadership, _votes, _recovery, _oneRound, _outbox);
        _viewTimer = new ViewTimer(
            Setup, _safety, _pacemaker, _tree, _leadership, _pool, _votes, _viewChange, _recovery, _oneRound, _outbox);
        _wait = new LeaderWait(Setup, _pacemaker, _tree, _leadership, _pool, _votes, _outbox);

        Debts = new LeaderDebts(committee, rules);
        _abstention = new Abstention(Setup, _pacemaker, _tree, _leadership, Debts, _votes, _outbox);
        _relay = new ProposalRelay(Setup, _pacemaker, _tree, _leadership, Debts, _missing, _votes, _pool, _outbox);

        var admission = new BlockAdmission(
            Setup, _safety, _pacemaker, _tree, _clock, _leadership, Debts, _abstention, _ending, _recovery, _oneRound, _outbox);
        var voter = new Voter(Setup, _safety, _tree, _clock, admission, _abstention, _recovery, _outbox);
        var proposer = new Proposer(
            Setup, _safety, _pacemaker, _tree, _clock, _leadership, _wait, _pool, admission, _missing, _recovery, _oneRound, _outbox);
        _algorithm = new Algorithm(
            rules, _safety, _pacemaker, _tree, proposer, admission, voter, _votes, _committer, _viewChange, _missing, _pool, _outbox);
        _recoverySteps = new RecoverySteps(
            Setup, _safety, _pacemaker, _leadership, _algorithm, _votes, _viewChange, _recovery, _outbox);
    }

    /// <summary>Own id.</summary>
    public ReplicaId Self => Setup.Self;

    /// <summary>The epoch's limits.</summary>
    public ProtocolLimits Limits => Options.Limits;

    /// <summary>The replica's epoch.</summary>
    public Epoch Epoch => Committee.Epoch;

    /// <summary>
    /// The replica that proposes next. That is this view's leader, until this view's block is in the tree. Then it is the next view's
    /// leader, which depends on the exclusions in that block.
    /// </summary>
    public ReplicaId NextProposer => _leadership.NextProposer;

    /// <summary>Safety record; must be durable before signatures are sent.</summary>
    public SafetyRecord Record => _safety.Record;

    internal View CurrentView => _pacemaker.View;

    /// <summary>Current protocol status.</summary>
    public ProtocolStatus Status => new(
        _pacemaker.View,
        _leadership.Leader,
        _tree.Root.Height,
        _safety.Lock.View,
        _safety.HighQc.View,
        _tree.Count,
        _pool.Mempool.Commands,
        _pacemaker.Timeouts,
        _pool.Proposals)
    {
        Epoch = Committee.Epoch,
        CommittedView = _tree.Root.View,
        IsRemembering = _recovery.IsRunning,
        IsBlank = _recovery.IsBlank,
        MayFound = MayFound,
        Floor = _safety.IsBelowFloor ? _safety.Record.Floor : null,
        ClockDifference = _clock.Difference,
        HasAbandonedCommands = Options.Limits.BoundsBlockAge && _tree.HasAbandonedCommands(_safety.HighQc.Block, _pacemaker.View),
        OldestPending = _pool.Mempool.Oldest,
        UnfinishedChange = (_pool.Change.Batch ?? EpochChange.In(_tree.Root))?.Key,
        DroppedDraft = _pool.Change.LastDropped,
        IsIdle = !_viewTimer.IsRunning && !_pacemaker.Complaining,
    };

    /// <summary>Sizes of retained input.</summary>
    public Holdings Holdings => new(
        _tree.Count, _pool.Mempool.Commands, _pool.Mempool.Bytes, _votes.Count + _viewChange.Count + _ending.Count, _missing.OrphanCount)
    {
        OwnCommands = _pool.Mempool.OwnCommands,
        OwnBytes = _pool.Mempool.OwnBytes,
    };

    /// <summary>The highest QC whose block this replica has, where a backup ends. May be null after a checkpoint.</summary>
    public QuorumCertificate? HighestCertified => _tree.Justifies.Append(_safety.Lock).Append(_safety.HighQc)
        .Where(certificate => certificate.Statement.Phase != Phase.Status && _tree.Find(certificate.Block) is not null)
        .MaxBy(certificate => certificate.Step);

    internal ProtocolSetup Setup { get; }

    internal LeaderDebts Debts { get; }

    /// <inheritdoc cref="Abstention.SlowValidators"/>
    internal ImmutableArray<ReplicaId> SlowValidators => _abstention.SlowValidators;

    internal Committee Committee => Setup.Committee;

    internal ReplicaOptions Options => Setup.Options;

    internal bool IsValidator => Setup.IsValidator;

    /// <summary>
    /// The safety record to write at a clean shutdown, without the view that was reserved for a proposal and not used; null if no view is
    /// reserved.
    /// </summary>
    internal SafetyRecord? RecordAtStop => _safety.WithoutReservation;

    /// <summary>Last written safety record.</summary>
    internal SafetyRecord Persisted => _outbox.Persisted;

    /// <summary>Null while the replica cannot vouch for linearizable queries. Valid once the replica has started.</summary>
    internal ReadIndex? ReadIndex => IsValidator && !_recovery.IsRunning
        ? Consensus.ReadIndex.Of(_safety.Record, _tree, Setup.Rules)
        : null;

    // Any certificate of this epoch proves that a quorum has run in it.
    private bool MayFound => _recovery.IsBlank && _safety.HighQc.View == View.Genesis && !_ending.IsCertified;

    internal SafetyStep StartFrom(SafetyRecord record) =>
        new SafetyStep.Started(Committee.Epoch, Self, Setup.Rules.Name, [.. Committee.Validators], RecordOutline.Of(record));

    /// <inheritdoc cref="EpochEnding.Admits"/>
    internal bool Admits(ReplicaEvent.CheckpointFetched fetched) => _ending.Admits(fetched);

    /// <summary>Starts dissemination for this validator. The <see cref="ReplicaDriver"/> passes it the peers' messages.</summary>
    internal Disseminator Disseminate(LaneContext context, long firstNumber) => _pool.Disseminate(context, firstNumber);

    /// <inheritdoc cref="SendQueues"/>
    internal void Watch(SendQueues queues) => _pool.Watch(queues);

    /// <inheritdoc cref="Mempool.AcceptsFromPeer"/>
    internal void LimitPeers(Func<ReplicaId, CommandBatch, bool> accepts) => _pool.Mempool.AcceptsFromPeer = accepts;

    /// <inheritdoc cref="DraftSummary"/>
    internal void SummarizeDrafts(Func<CommandBatch, DraftSummary> summarize) => _pool.Change.Summarize = summarize;

    /// <inheritdoc cref="BlockBatching.SetTiming"/>
    internal void SetTiming(TimeSpan now, TimeSpan? viewLength) => _wait.Batching.SetTiming(now, viewLength);

    /// <summary>Sets the monotonic time and the base timeout for the next event. Without them, no leader counts as slow.</summary>
    internal void Tick(TimeSpan now, TimeSpan timeout)
    {
        Debts.Tick(now, timeout, _viewTimer.AwaitsLeader);
        _pool.Change.Now = now;
    }

    /// <summary>Handles an event and returns its effects in execution order. The local clock may be wrong or jump back.</summary>
    public ImmutableArray<Effect> Advance(ReplicaEvent happened, DateTimeOffset clock)
    {
        _clock.Now = clock;
        return Advance(happened);
    }

    /// <summary>Handles an event without advancing the clock.</summary>
    public ImmutableArray<Effect> Advance(ReplicaEvent happened)
    {
        if (_ending.IsOver)
            return [];
        Dispatch(happened);

        // Any event can enable these steps, so they run after each one.
        // 1. The epoch's end comes first, because nothing may be signed after it.
        // 2. Vote and proposal exclude each other, so their order is free: the vote needs a QC of this view, the proposal an earlier one.
        // 3. The timers come last, because they depend on the resulting view, complaint, mempool and tree.
        if (_ending.TryEnd())
            return _outbox.Drain();
        if (_abstention.TakeOutvoted() is { } outvoted)
            _algorithm.VoteFor(outvoted);
        _algorithm.VoteForCertified();
        _pool.Change.DropIfFailed();
        _algorithm.Propose();
        _pool.DropExpired();
        _relay.Update();
        _viewTimer.Update();
        return _outbox.Drain();
    }

    private void Dispatch(ReplicaEvent happened)
    {
        switch (happened)
        {
            case ReplicaEvent.Started:
                _recoverySteps.Start();
                _ending.BroadcastShare();
                _pool.Start();
                break;
            case ReplicaEvent.Founded:
                if (MayFound)
                    _recoverySteps.Found();
                break;
            case ReplicaEvent.ProposalReceived received:
                _algorithm.OnProposal(received.Proposal.Value);
                _relay.OnProposal(received.Proposal.Value);
                _abstention.OnProposal(received.Proposal.Value.Block);
                if (received.ForwardedBy is { } sender && _tree.Find(received.Proposal.Value.Block.Id) is { } forwarded)
                    _oneRound.NoteForwarded(sender, forwarded);
                break;
            case ReplicaEvent.ProposalRequested requested:
                _relay.Serve(requested.From, requested.Block);
                break;
            case ReplicaEvent.VoteReceived received:
                _votes.OnVote(received.Vote.Value);
                _relay.OnVote(received.Vote.Value);
                _abstention.OnVote(received.Vote.Value);
                break;
            case ReplicaEvent.Echoed echoed:
                OnEcho(echoed.Message);
                break;
            case ReplicaEvent.ComplaintReceived received:
                _algorithm.OnComplaint(received.Complaint.Value);
                break;
            case ReplicaEvent.StatusReceived received:
                OnStatus(received.Status.Value);
                break;
            case ReplicaEvent.NextViewReceived received:
                _algorithm.OnNextView(received.NextView.Value);
                break;
            case ReplicaEvent.InquiryReceived received:
                _recoverySteps.OnRequest(received.Inquiry.Value);
                // A request with a nonce is itself a retry. If those ended the backoff, two waiting replicas would keep each other busy.
                if (received.Inquiry.Value.Number == 0)
                    EndBackoffFor(received.Inquiry.Value.Sender);
                break;
            case ReplicaEvent.RecollectionReceived received:
                _recoverySteps.OnResponse(received.Recollection.Value);
                break;
            case ReplicaEvent.CertificateFormed formed:
                _algorithm.OnCertificateFormed(formed.Certificate.Value);
                break;
            case ReplicaEvent.TimeoutCertificateFormed formed:
                _algorithm.OnTimeoutCertificateFormed(formed.Certificate.Value);
                break;
            case ReplicaEvent.VotesRefused refused:
                _votes.OnRefused(refused);
                break;
            case ReplicaEvent.ComplaintsRefused refused:
                _viewChange.OnRefused(refused);
                break;
            case ReplicaEvent.EndShareReceived received:
                Close(_ending.OnShare(received.Share.Value));
                break;
            case ReplicaEvent.EpochEndReceived received:
                Close(_ending.OnCertificate(received.End.Value.Handover.End));
                break;
            case ReplicaEvent.EndCertificateFormed formed:
                Close(_ending.OnCertificate(formed.Certificate.Value));
                break;
            case ReplicaEvent.EndsRefused refused:
                _ending.OnRefused(refused);
                break;
            case ReplicaEvent.CommandsArrived arrived:
                _pool.OnCommands(arrived);
                break;
            case ReplicaEvent.BlocksFetched fetched:
                if (_ending.LeadsToEnd(fetched.Head))
                    OnBlocksFetched(fetched.Blocks);
                break;
            case ReplicaEvent.CheckpointFetched fetched:
                if (Admits(fetched))
                    OnCheckpoint(fetched.Root.Value);
                break;
            case ReplicaEvent.PeerLost lost:
                _abstention.OnDisconnected(lost.Peer);
                if (_leadership.NoteDisconnected(lost.Peer))
                    _pool.Reroute();
                break;
            case ReplicaEvent.PeerAuthenticated proven:
                _recoverySteps.OnAuthenticated(proven.Peer);
                if (!proven.IsReminder)
                    EndBackoffFor(proven.Peer);
                break;
            case ReplicaEvent.Resumed:
                _recoverySteps.AnnounceReturn();
                EndBackoffFor(Self);
                break;
            case ReplicaEvent.TimerFired fired:
                OnTimer(fired.Timer);
                break;
            default:
                throw new ArgumentException($"not an event of the protocol: {happened}", nameof(happened));
        }
    }

    /// <summary>A validator that is back may complete a quorum, but has missed what the others repeat.</summary>
    private void EndBackoffFor(ReplicaId returned)
    {
        if (!Committee.Contains(returned))
            return;
        End(_pacemaker.Complaints, TimerKind.Complaint);
        End(_recovery.Retries, TimerKind.Inquiry);
        End(_ending.Retries, TimerKind.End);

        // A short timer keeps running, so that a peer can neither put off a copy nor cause more than the prompt ones.
        void End(Retries retries, TimerKind timer)
        {
            if (retries.EndBackoff())
                _outbox.StartTimer(timer, TimeSpan.FromMilliseconds(1));
        }
    }

    private void OnTimer(TimerKey timer)
    {
        if (timer.Epoch != Committee.Epoch)
            return;
        switch (timer.Kind)
        {
            case TimerKind.View when timer.View == _pacemaker.View:
                _viewTimer.NoteExpired();
                _viewChange.Complain();
                break;
            case TimerKind.Certificate when timer.View == _pacemaker.View && Setup.Rules.CommitsInOneRound:
                _viewChange.BroadcastCertificates();
                break;
            case TimerKind.Certificate when timer.View == _pacemaker.View:
                _votes.SendToProposer();
                break;
            case TimerKind.Complaint when timer.View == _pacemaker.View && _pacemaker.Complaining:
                _viewChange.Complain();
                break;
            case TimerKind.Delta when timer.View == _pacemaker.View:
                _wait.NoteDeltaExpired();
                break;
            case TimerKind.Batch when timer.View == _pacemaker.View:
                _wait.Batching.EndWait(timer.View);
                break;
            case TimerKind.Abstention when timer.View == _pacemaker.View && _abstention.IsAbstaining && _viewTimer.IsRunning:
                _viewChange.Complain();
                break;
            case TimerKind.Relay:
                _relay.NoteTimerExpired();
                break;
            case TimerKind.Forward:
                _pool.OnForwardTimer();
                break;
            case TimerKind.Fetch:
                _missing.OnFetchTimer(_ending.MissingClosingBlock, _pool.Lanes);
                break;
            case TimerKind.End:
                _ending.BroadcastShare();
                break;
            case TimerKind.Inquiry or TimerKind.Recovery:
                _recoverySteps.OnTimer(timer.Kind);
                break;
            default:
                // The timer belongs to a past view or is no longer needed, so ignore it.
                break;
        }
    }

    /// <summary>
    /// Counts this replica's own vote, complaint or status towards a quorum, now that the safety record that covers it is durable.
    /// </summary>
    private void OnEcho(ConsensusMessage message)
    {
        _outbox.NoteEchoed();
        switch (message)
        {
            case Vote vote:
                _votes.Collect(vote);
                break;
            case Complaint complaint:
                _viewChange.Collect(complaint);
                break;
            case ViewStatus status:
                _oneRound.Collect(status);
                break;
        }
    }

    private void OnStatus(ViewStatus status)
    {
        _recovery.Held.Note(status.Complaint);
        _algorithm.Observe(status.EntryCertificate);
        _oneRound.Collect(status);
    }

    private void OnBlocksFetched(ImmutableArray<Verified<Block>> blocks)
    {
        foreach (var block in blocks.Select(verified => verified.Value))
        {
            if (block.Height <= _tree.Root.Height)
                continue;
            _ending.RequireSameBranch(block);
            if (!_algorithm.Accept(block, isCertified: true))
                return;
        }
    }

    private void OnCheckpoint(Block root)
    {
        if (root.Height <= _tree.Root.Height)
            return;
        _committer.Restart(root);
        _algorithm.LockAndCommit(_safety.HighQc);
        _missing.FetchIfMissing(_safety.HighQc);
    }

    private void Close(Block? closing)
    {
        if (closing is not null)
            _committer.Commit(closing);
    }
}
