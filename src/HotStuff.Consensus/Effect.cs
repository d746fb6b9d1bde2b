using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>
/// An action requested by the replica. Effects run in order, and each <see cref="Persist"/> must complete before later ones start.
/// Combining votes or complaints and broadcasting <see cref="NextView"/> need not wait: they do not depend on the record.
/// </summary>
internal closed record Effect
{
    /// <summary>Write the safety record and the block atomically and durably.</summary>
    public sealed record Persist(SafetyRecord Record, Block? Block) : Effect;

    /// <summary>Store a block that this replica has not voted for, so that peers can fetch it. The write needs no fsync.</summary>
    public sealed record Keep(Block Block) : Effect;

    /// <summary>Send to one peer.</summary>
    public sealed record Send(ReplicaId To, ConsensusMessage Message) : Effect
    {
        /// <summary>If set, the message is queued behind votes on its link, and is dropped from the queue once this returns true.</summary>
        internal Func<bool>? IsObsolete { get; init; }
    }

    /// <summary>Send to all peers.</summary>
    public sealed record Broadcast(ConsensusMessage Message) : Effect
    {
        /// <summary>Peers that get the message in another form.</summary>
        internal ImmutableArray<ReplicaId> Except { get; init; } = [];
    }

    /// <summary>Send a dissemination message to one peer.</summary>
    internal sealed record Disseminate(ReplicaId To, DisseminationMessage Message) : Effect;

    /// <summary>Decode and verify the reassembled proposal like one that arrived in full.</summary>
    internal sealed record Verify(AssembledProposal Proposal) : Effect;

    /// <summary>
    /// Return this replica's message to it as <see cref="ReplicaEvent.Echoed"/>, so that the message counts locally only once it may also
    /// be sent to peers.
    /// </summary>
    public sealed record Echo(ConsensusMessage Message) : Effect;

    /// <summary>Forward commands to a replica that proposes sooner.</summary>
    public sealed record Forward(ReplicaId To, ImmutableArray<CommandBatch> Batches) : Effect
    {
        /// <inheritdoc cref="Send.IsObsolete"/>
        internal Func<bool>? IsObsolete { get; init; }
    }

    /// <summary>Tell the operator that a change got no quorum. The replica rejects its draft during the pause.</summary>
    internal sealed record ChangeDropped(Epoch Next, Digest Draft, TimeSpan Pause) : Effect;

    /// <summary>Tell local clients that their commands were rejected.</summary>
    public sealed record RefuseCommands(ImmutableArray<CommandBatch> Batches) : Effect;

    /// <summary>
    /// Combine votes; answer with <see cref="ReplicaEvent.CertificateFormed"/> or <see cref="ReplicaEvent.VotesRefused"/>.
    /// </summary>
    public sealed record CombineVotes(VoteStatement Statement, ImmutableArray<SignatureShare> Shares) : Effect;

    /// <summary>
    /// Combine complaints; answer with <see cref="ReplicaEvent.TimeoutCertificateFormed"/> or <see cref="ReplicaEvent.ComplaintsRefused"/>.
    /// </summary>
    public sealed record CombineComplaints(ComplaintStatement Statement, ImmutableArray<SignatureShare> Shares) : Effect;

    /// <summary>
    /// Combine end shares; answer with <see cref="ReplicaEvent.EndCertificateFormed"/> or <see cref="ReplicaEvent.EndsRefused"/>.
    /// </summary>
    public sealed record CombineEnds(EndStatement Statement, ImmutableArray<SignatureShare> Shares) : Effect;

    /// <summary>
    /// Durably write, in order: the handover, the committed opening block, an initial safety record. Then start a new replica; this one
    /// signs nothing more.
    /// </summary>
    /// <param name="Certificate">End certificate.</param>
    /// <param name="Closing">Committed closing block.</param>
    /// <param name="Waiting">Local commands for the new epoch.</param>
    /// <param name="KnowsItsPast">Whether recovery was complete.</param>
    public sealed record BeginEpoch(
        EndCertificate Certificate, Block Closing, ImmutableArray<CommandBatch> Waiting, bool KnowsItsPast) : Effect
    {
        /// <summary>Proof of the change for peers.</summary>
        public Handover Handover => new(Certificate, EpochChange.In(Closing)!);
    }

    /// <summary>Execute the next committed blocks, oldest first.</summary>
    public sealed record Commit(ImmutableArray<Block> Blocks) : Effect
    {
        /// <summary>
        /// The last block's QC if it alone commits that block, otherwise null. Stored to prove the commit after a restart.
        /// </summary>
        public QuorumCertificate? Certificate { get; init; }

        /// <summary>The QC that caused the commit, which may be that of a descendant. Null at the end of an epoch.</summary>
        internal QuorumCertificate? Cause { get; init; }
    }

    /// <summary>Continue from this checkpointed block and its snapshot.</summary>
    public sealed record Restart(Block Root) : Effect;

    /// <summary>
    /// Fetch certified <paramref name="Head"/> and its ancestors higher than <paramref name="Above"/>; answer with
    /// <see cref="ReplicaEvent.BlocksFetched"/> events, oldest first.
    /// </summary>
    public sealed record FetchBlocks(BlockId Head, Height Above) : Effect
    {
        /// <summary>Heights at which the store has a certified block already.</summary>
        internal ImmutableSortedSet<Height> Stored { get; init; } = [];
    }

    /// <summary>Start or restart a timer; answer with <see cref="ReplicaEvent.TimerFired"/>.</summary>
    public sealed record StartTimer(TimerKey Timer, TimeSpan After) : Effect;

    /// <summary>Stop a timer, if it runs.</summary>
    public sealed record StopTimer(TimerKind Kind) : Effect;

    /// <summary>Report a view entry, for monitoring.</summary>
    public sealed record EnteredView(View View, ReplicaId Leader, EntryReason Reason) : Effect;

    /// <summary>Warn operators that peers showed the safety record to be stale, perhaps from a restored backup.</summary>
    public sealed record RecordWasOld(View Floor) : Effect;

    /// <summary>
    /// Note whether recovery found the record up to date. Only then may the store mark a clean shutdown
    /// (<see cref="RecoveredState.StoppedCleanly"/>).
    /// </summary>
    public sealed record TrustRecord(bool IsLatest) : Effect;

    /// <summary>Store and show evidence. Its shares may be unverified if the scheme verifies only combined signatures.</summary>
    public sealed record Report(Evidence Evidence) : Effect;

    /// <summary>Count a rejected input.</summary>
    public sealed record Refused(Refusal Reason, ReplicaId From, View View) : Effect;
}

/// <summary>An effect that a Byzantine behaviour delays. Stopping the replica cancels it.</summary>
internal sealed record DelayedEffect(TimeSpan After, Effect Effect) : Effect;

/// <summary>Cause of a view entry.</summary>
internal enum EntryReason
{
    /// <summary>The node started in this view.</summary>
    Start,

    /// <summary>A quorum certificate.</summary>
    QuorumCertificate,

    /// <summary>The previous view's timeout certificate.</summary>
    TimeoutCertificate,
}

/// <summary>Replica timers, at most one of each kind.</summary>
internal enum TimerKind
{
    /// <summary>View timeout.</summary>
    View,

    /// <summary>Ends the leader's wait for higher certificates.</summary>
    Delta,

    /// <summary>Repeats an unanswered complaint.</summary>
    Complaint,

    /// <summary>Forwards overdue commands.</summary>
    Forward,

    /// <summary>Fetches a missing certified block.</summary>
    Fetch,

    /// <summary>Repeats recovery requests.</summary>
    Inquiry,

    /// <summary>Ends the wait for all recovery responses.</summary>
    Recovery,

    /// <summary>Repeats the end share.</summary>
    End,

    /// <summary>Sends an uncertified vote to the proposer. In <c>fast</c>, broadcasts an idle leader's certificates.</summary>
    Certificate,

    /// <summary>Ends a proposal's wait for batches that are being disseminated.</summary>
    Lanes,

    /// <summary>Ends the leader's wait for more commands.</summary>
    Batch,

    /// <summary>Asks peers for a proposal or for votes that are overdue.</summary>
    Relay,

    /// <summary>Ends the view of a slow leader, whose block this replica has not voted for.</summary>
    Abstention,
}

/// <summary>Timer identity. Epoch and view reveal stale ticks.</summary>
internal readonly record struct TimerKey(TimerKind Kind, Epoch Epoch, View View);
