using System.Collections.Immutable;
using System.ComponentModel;

namespace HotStuff.Consensus;

/// <summary>
/// One replica for one epoch, as a deterministic state machine: <see cref="Advance(ReplicaEvent, DateTimeOffset)"/> turns events into
/// effects. Uses no I/O, clock or randomness. Not thread-safe.
/// </summary>
/// <remarks>
/// Each Replica.*.cs file covers one part of the protocol, and this file declares the fields of all of them. Parts with private state are
/// objects that share the outbox.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class Replica
{
    private readonly Committee _committee;
    private readonly ReplicaId _self;
    private readonly ReplicaOptions _options;
    private readonly IProtocolRules _rules;
    private readonly ILeaderElection _leaders;
    private readonly SafetyRules _safety;
    private readonly Pacemaker _pacemaker;
    private readonly BlockTree _tree;
    private readonly Orphans _orphans = new();
    private readonly Mempool _mempool;
    private readonly ShareCollector<VoteStatement> _votes;
    private readonly ShareCollector<ComplaintStatement> _complaints;
    private readonly ShareCollector<EndStatement> _ends;
    private readonly Outbox _outbox;
    private readonly BlockClock _clock;
    private readonly Forwarding _forwarding;
    private readonly BlockBatching _batching;
    private readonly SalvageRules _salvage;
    private readonly Recovery _recovery;
    private readonly OneRoundViewChange _oneRound;

    // Each proposer's first proposal in view _latestProposalView.
    private readonly Dictionary<ReplicaId, Proposal> _latestProposals = [];

    // Last block proposed or received in its own view; possibly not in the tree.
    private Block? _lastSeen;

    // Highest view of any replica's proposal.
    private View _latestProposalView;

    // Last view in which this replica built a block.
    private View _lastProposedView;

    // Last view in which this replica went idle as leader and announced its QC.
    private View _idleAnnouncedView;

    // Views in which the Delta timer last started and expired.
    private View _deltaStartedView;
    private View _deltaExpiredView;

    // Number of blocks that this replica has proposed.
    private long _proposalCount;

    // Last view in which the vote also went to the proposer.
    private View _votedToProposerView;

    // Highest QC of a block that is not in the tree.
    private QuorumCertificate? _missing;
    private bool _fetchTimerRuns;

    // Bytes of orphans stored since the root reached this height.
    private (Height Root, long Bytes) _storedOrphans;
    private ImmutableSortedSet<Height> _storedHeights = [];

    // Null without dissemination.
    private Disseminator? _lanes;

    // Whether the last selection of commands left out a batch that is still in flight to the other replicas.
    private bool _awaitsLanes;

    // Disconnected peers.
    private readonly HashSet<ReplicaId> _disconnected = [];

    // The running view timer; default when stopped.
    private (View View, bool IsShort, int Starts) _viewTimer;

    // Pending epoch change, and whether it was submitted locally.
    private CommandSegment? _change;
    private bool _isOwnChange;

    // End statement signed by at least f+1 replicas.
    private EndStatement? _executedByPeers;

    private EndCertificate? _endCertificate;

    // Whether the epoch has ended; further events are ignored.
    private bool _isOver;

    /// <summary>Restores a replica. Send <see cref="ReplicaEvent.Started"/> first.</summary>
    public Replica(
        Committee committee,
        IProtocolRules rules,
        ILeaderElection leaders,
        IReplicaSigner signer,
        ReplicaOptions options,
        RecoveredState recovered)
    {
        _committee = committee;
        _self = signer.Replica;
        _options = options;
        _rules = rules;
        _leaders = leaders;
        Parts = (committee, rules, leaders, signer, options);
        _safety = new SafetyRules(committee, rules, signer, recovered.Record);
        if (recovered.Certificate is { } certificate)
            _safety.Observe(certificate);
        _pacemaker = new Pacemaker(committee, leaders, options.Pacemaker);
        _mempool = new Mempool(MempoolBounds.Of(options, committee));
        var steps = Holdings.StepsPerSigner(committee);
        _votes = new ShareCollector<VoteStatement>(committee.Quorum, steps, statement => statement.Step);
        _complaints = new ShareCollector<ComplaintStatement>(committee.Quorum, steps, statement => new Step(statement.View, Phase.Generic));
        _ends = new ShareCollector<EndStatement>(committee.Quorum, 1, _ => new Step(View.Genesis, Phase.Generic));
        _tree = new BlockTree(recovered.LastCommitted);
        foreach (var block in recovered.Uncommitted)
        {
            if (_tree.ParentOf(block) is { } parent && BlockTree.Fits(block, parent))
                _tree.Add(block, _rules.CommitAfter(block.Justify, _tree)?.Height);
        }

        _outbox = new Outbox(committee, _safety, _pacemaker, recovered.Record);
        _clock = new BlockClock(committee, options, _safety, _tree);
        _forwarding = new Forwarding(committee, _self, options, _mempool, _tree, _pacemaker, _outbox);
        _batching = new BlockBatching(options, _tree, _outbox);
        _salvage = new SalvageRules(rules, _safety, _tree);
        _recovery = new Recovery(committee, _self, rules, options.Pacemaker, _safety, _salvage, _outbox, recovered);
        _oneRound = new OneRoundViewChange(
            committee, _self, rules, leaders, _safety, _pacemaker, _tree, _clock, _salvage, _outbox, recovered.Ancestors);
    }

    /// <summary>Own id.</summary>
    public ReplicaId Self => _self;

    /// <summary>The epoch's limits.</summary>
    public ProtocolLimits Limits => _options.Limits;

    /// <summary>The replica's epoch.</summary>
    public Epoch Epoch => _committee.Epoch;

    /// <summary>What the replica was created from, for the test tools that make it Byzantine.</summary>
    internal (Committee Committee, IProtocolRules Rules, ILeaderElection Leaders, IReplicaSigner Signer, ReplicaOptions Options) Parts
    {
        get;
    }

    /// <summary>
    /// The replica that proposes next. That is this view's leader, until this view's block is in the tree. Then it is the next view's
    /// leader, which depends on the exclusions in that block.
    /// </summary>
    public ReplicaId NextProposer =>
        _lastSeen is { } seen && seen.View == _pacemaker.View && _tree.Find(seen.Id) is not null ? _leaders.LeaderAfter(seen) : Leader;

    /// <summary>Safety record; must be durable before signatures are sent.</summary>
    public SafetyRecord Record => _safety.Record;

    /// <summary>
    /// The safety record to write at a clean shutdown, without the view that was reserved for a proposal and not used; null if no view is
    /// reserved.
    /// </summary>
    internal SafetyRecord? RecordAtStop => _safety.WithoutReservation;

    /// <summary>Last written safety record.</summary>
    internal SafetyRecord Persisted => _outbox.Persisted;

    /// <summary>Null while the replica cannot vouch for linearizable queries. Valid once the replica has started.</summary>
    internal ReadIndex? ReadIndex => IsValidator && !_recovery.IsRunning && _salvage.Decision is null
        ? Consensus.ReadIndex.Of(_safety.Record, _tree, _rules)
        : null;

    internal Committee Committee => _committee;

    internal ReplicaOptions Options => _options;

    internal bool HasReplacedLock => _safety.HasReplacedLock;

    internal SafetyStep StartFrom(SafetyRecord record) =>
        new SafetyStep.Started(_committee.Epoch, _self, _rules.Name, [.. _committee.Members], RecordOutline.Of(record));

    /// <summary>Handles an event and returns its effects in execution order. The local clock may be wrong or jump back.</summary>
    public ImmutableArray<Effect> Advance(ReplicaEvent happened, DateTimeOffset clock)
    {
        _clock.Now = clock;
        return Advance(happened);
    }

    /// <summary>Handles an event without advancing the clock.</summary>
    public ImmutableArray<Effect> Advance(ReplicaEvent happened)
    {
        if (_isOver)
            return [];
        switch (happened)
        {
            case ReplicaEvent.Started:
                OnStarted();
                break;
            case ReplicaEvent.ProposalReceived received:
                OnProposal(received.Proposal.Value);
                if (received.ForwardedBy is { } sender && _tree.Find(received.Proposal.Value.Block.Id) is { } forwarded)
                    _oneRound.NoteForwarded(sender, forwarded);
                break;
            case ReplicaEvent.VoteReceived received:
                OnVote(received.Vote.Value);
                break;
            case ReplicaEvent.Echoed echoed:
                OnEcho(echoed.Message);
                break;
            case ReplicaEvent.ComplaintReceived received:
                OnComplaint(received.Complaint.Value);
                break;
            case ReplicaEvent.StatusReceived received:
                OnStatus(received.Status.Value);
                break;
            case ReplicaEvent.NextViewReceived received:
                OnNextView(received.NextView.Value);
                break;
            case ReplicaEvent.InquiryReceived received:
                OnRecoveryRequest(received.Inquiry.Value);
                break;
            case ReplicaEvent.RecollectionReceived received:
                OnRecoveryResponse(received.Recollection.Value);
                break;
            case ReplicaEvent.CertificateFormed formed:
                OnCertificateFormed(formed.Certificate.Value);
                break;
            case ReplicaEvent.TimeoutCertificateFormed formed:
                OnTimeoutCertificateFormed(formed.Certificate.Value);
                break;
            case ReplicaEvent.VotesRefused refused:
                OnVotesRefused(refused);
                break;
            case ReplicaEvent.ComplaintsRefused refused:
                OnComplaintsRefused(refused);
                break;
            case ReplicaEvent.EndShareReceived received:
                OnEndShare(received.Share.Value);
                break;
            case ReplicaEvent.EpochEndReceived received:
                OnEnd(received.End.Value.Handover.End);
                break;
            case ReplicaEvent.EndCertificateFormed formed:
                OnEnd(formed.Certificate.Value);
                break;
            case ReplicaEvent.EndsRefused refused:
                OnEndsRefused(refused);
                break;
            case ReplicaEvent.CommandsArrived arrived:
                OnCommands(arrived);
                break;
            case ReplicaEvent.BlocksFetched fetched:
                if (LeadsToEnd(fetched.Head))
                    OnBlocksFetched(fetched.Blocks);
                break;
            case ReplicaEvent.CheckpointFetched fetched:
                if (Admits(fetched))
                    OnCheckpoint(fetched.Root.Value);
                break;
            case ReplicaEvent.PeerLost lost:
                OnDisconnected(lost.Peer);
                break;
            case ReplicaEvent.PeerProven proven:
                OnAuthenticated(proven.Peer);
                break;
            case ReplicaEvent.TimerFired fired:
                OnTimer(fired.Timer);
                break;
            default:
                throw new ArgumentException($"not an event of the protocol: {happened}", nameof(happened));
        }

        // Any event can enable these steps, so they run after each one.
        // 1. The epoch's end comes first, because nothing may be signed after it.
        // 2. A salvage can end recovery and change view and highest QC, which voting and proposing read.
        // 3. Vote and proposal exclude each other, so their order is free: the vote needs a QC of this view, the proposal an earlier one.
        // 4. The timer comes last, because it depends on the resulting view, complaint, mempool and tree.
        if (EndEpoch())
            return _outbox.Drain();
        FollowSalvage();
        VoteForCertified();
        TryPropose();
        DropExpired();
        UpdateViewTimer();
        return _outbox.Drain();
    }

    private void OnStarted()
    {
        var highQc = _safety.HighQc;
        Apply(highQc);
        var view = _rules.ViewOpenedBy(highQc);
        if (_safety.HighTc is { } tc && tc.View.Next > view)
            view = tc.View.Next;
        EnterView(view, EntryReason.Start);
        if (!IsValidator)
        {
            foreach (var member in _committee.Members)
                RequestCertificates(member);
        }
        else
            _recovery.Start();
        BroadcastEndShare();
        foreach (var arrived in _lanes?.OfPeers() ?? [])
            OnCommands(arrived);
    }

    private void OnTimer(TimerKey timer)
    {
        if (timer.Epoch != _committee.Epoch)
            return;
        switch (timer.Kind)
        {
            case TimerKind.View when timer.View == _pacemaker.View:
                _viewTimer = default;
                Complain();
                break;
            case TimerKind.Certificate when timer.View == _pacemaker.View && _rules.CommitsInOneRound:
                _outbox.Add(new Effect.Broadcast(Certificates()));
                break;
            case TimerKind.Certificate when timer.View == _pacemaker.View:
                SendVoteToProposer();
                break;
            case TimerKind.Complaint when timer.View == _pacemaker.View && _pacemaker.Complaining:
                Complain();
                break;
            case TimerKind.Delta when timer.View == _pacemaker.View:
                _deltaExpiredView = timer.View;
                break;
            case TimerKind.Batch when timer.View == _pacemaker.View:
                _batching.EndWait(timer.View);
                break;
            case TimerKind.PassOn:
                OnForwardTimer();
                break;
            case TimerKind.Fetch:
                OnFetchTimer();
                break;
            case TimerKind.End:
                BroadcastEndShare();
                break;
            case TimerKind.Inquiry or TimerKind.Recovery:
                _recovery.OnTimer(timer.Kind);
                if (_recovery.CanComplete)
                    CompleteRecovery();
                break;
            default:
                // The timer belongs to a past view or is no longer needed, so ignore it.
                break;
        }
    }

    private void Refuse(Refusal reason, ReplicaId from, View view) => _outbox.Add(new Effect.Refused(reason, from, view));
}
