using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>Input to a replica. Peer messages are <see cref="Verified{T}"/>.</summary>
internal closed record ReplicaEvent
{
    /// <summary>Target epoch, since events may be in flight during a change; null for any.</summary>
    internal abstract Epoch? InEpoch { get; }

    /// <summary>The node is ready.</summary>
    public sealed record Started : ReplicaEvent
    {
        internal override Epoch? InEpoch => null;
    }

    /// <summary>The operator declares that this replica has never run, so that its empty disk has lost nothing.</summary>
    public sealed record Founded(Epoch Epoch) : ReplicaEvent
    {
        internal override Epoch? InEpoch => Epoch;
    }

    /// <summary>A leader proposes.</summary>
    public sealed record ProposalReceived(Verified<Proposal> Proposal) : ReplicaEvent
    {
        /// <summary>Forwarding replica; null if sent directly.</summary>
        public ReplicaId? ForwardedBy { get; init; }

        internal override Epoch? InEpoch => Proposal.Value.Epoch;
    }

    /// <summary>A replica votes.</summary>
    public sealed record VoteReceived(Verified<Vote> Vote) : ReplicaEvent
    {
        internal override Epoch? InEpoch => Vote.Value.Epoch;
    }

    /// <summary>Result of <see cref="Effect.Echo"/>.</summary>
    public sealed record Echoed(ConsensusMessage Message) : ReplicaEvent
    {
        internal override Epoch? InEpoch => Message.Epoch;
    }

    /// <summary>A replica complains.</summary>
    public sealed record ComplaintReceived(Verified<Complaint> Complaint) : ReplicaEvent
    {
        internal override Epoch? InEpoch => Complaint.Value.Epoch;
    }

    /// <summary>A replica reports its last vote.</summary>
    public sealed record StatusReceived(Verified<ViewStatus> Status) : ReplicaEvent
    {
        internal override Epoch? InEpoch => Status.Value.Epoch;
    }

    /// <summary>A replica sends its highest certificates.</summary>
    public sealed record NextViewReceived(Verified<NextView> NextView) : ReplicaEvent
    {
        internal override Epoch? InEpoch => NextView.Value.Epoch;
    }

    /// <summary>A recovery request arrived.</summary>
    public sealed record InquiryReceived(Verified<Inquiry> Inquiry) : ReplicaEvent
    {
        internal override Epoch? InEpoch => Inquiry.Value.Epoch;
    }

    /// <summary>A recovery response arrived.</summary>
    public sealed record RecollectionReceived(Verified<Recollection> Recollection) : ReplicaEvent
    {
        internal override Epoch? InEpoch => Recollection.Value.Epoch;
    }

    /// <summary>Result of <see cref="Effect.CombineVotes"/>.</summary>
    public sealed record CertificateFormed(Verified<QuorumCertificate> Certificate) : ReplicaEvent
    {
        internal override Epoch? InEpoch => Certificate.Value.Statement.Epoch;
    }

    /// <summary><see cref="Effect.CombineVotes"/> found invalid shares.</summary>
    public sealed record VotesRefused(VoteStatement Statement, ImmutableArray<ReplicaId> Signers) : ReplicaEvent
    {
        internal override Epoch? InEpoch => Statement.Epoch;
    }

    /// <summary>Result of <see cref="Effect.CombineComplaints"/>.</summary>
    public sealed record TimeoutCertificateFormed(Verified<TimeoutCertificate> Certificate) : ReplicaEvent
    {
        internal override Epoch? InEpoch => Certificate.Value.Statement.Epoch;
    }

    /// <summary><see cref="Effect.CombineComplaints"/> found invalid shares.</summary>
    public sealed record ComplaintsRefused(ComplaintStatement Statement, ImmutableArray<ReplicaId> Signers) : ReplicaEvent
    {
        internal override Epoch? InEpoch => Statement.Epoch;
    }

    /// <summary>A replica executed the closing block.</summary>
    public sealed record EndShareReceived(Verified<EndShare> Share) : ReplicaEvent
    {
        internal override Epoch? InEpoch => Share.Value.Epoch;
    }

    /// <summary>A handover arrived.</summary>
    public sealed record EpochEndReceived(Verified<EpochEnd> End) : ReplicaEvent
    {
        internal override Epoch? InEpoch => End.Value.Epoch;
    }

    /// <summary>Result of <see cref="Effect.CombineEnds"/>.</summary>
    public sealed record EndCertificateFormed(Verified<EndCertificate> Certificate) : ReplicaEvent
    {
        internal override Epoch? InEpoch => Certificate.Value.Epoch;
    }

    /// <summary><see cref="Effect.CombineEnds"/> found invalid shares.</summary>
    public sealed record EndsRefused(EndStatement Statement, ImmutableArray<ReplicaId> Signers) : ReplicaEvent
    {
        internal override Epoch? InEpoch => Statement.Epoch;
    }

    /// <summary>Commands arrived.</summary>
    /// <param name="Batches">Well-formed batches within the limits.</param>
    /// <param name="IsForwarded">Whether a peer forwarded them.</param>
    public sealed record CommandsArrived(ImmutableArray<CommandBatch> Batches, bool IsForwarded) : ReplicaEvent
    {
        /// <summary>Authenticated peer charged for the mempool space; null if local or unnamed.</summary>
        public ReplicaId? ForwardedBy { get; init; }

        /// <summary>Whether the client has sent these batches to another replica before, which is probably disseminating them.</summary>
        internal bool IsRetry { get; init; }

        internal override Epoch? InEpoch => null;
    }

    /// <summary>Consecutive blocks for <see cref="Effect.FetchBlocks"/>, oldest first.</summary>
    public sealed record BlocksFetched(ImmutableArray<Verified<Block>> Blocks) : ReplicaEvent
    {
        /// <summary>The block from which hashes lead down to these; null if the host does not say.</summary>
        internal BlockId? Head { get; init; }

        internal override Epoch? InEpoch => null;
    }

    /// <summary>
    /// A certified snapshot ending at this block was fetched. Yields <see cref="Effect.Restart"/> unless the replica has caught up.
    /// </summary>
    public sealed record CheckpointFetched(Verified<Block> Root) : ReplicaEvent
    {
        /// <summary>The block from which hashes lead down to the root; null if the host does not say.</summary>
        internal BlockId? Head { get; init; }

        internal override Epoch? InEpoch => null;
    }

    /// <summary>The host has dropped the peers' messages for a while, although the links stayed up.</summary>
    internal sealed record Resumed : ReplicaEvent
    {
        internal override Epoch? InEpoch => null;
    }

    /// <summary>A peer completed a handshake. Earlier messages may be lost.</summary>
    public sealed record PeerAuthenticated(ReplicaId Peer) : ReplicaEvent
    {
        /// <summary>Whether the link has been up all along, and the host only wants the certificates resent.</summary>
        internal bool IsReminder { get; init; }

        internal override Epoch? InEpoch => null;
    }

    /// <summary>A peer disconnected.</summary>
    public sealed record PeerLost(ReplicaId Peer) : ReplicaEvent
    {
        internal override Epoch? InEpoch => null;
    }

    /// <summary>For <see cref="ReplicaDriver"/>: a dissemination message arrived. A lane's batch is already verified.</summary>
    internal sealed record DisseminationReceived(ReplicaId From, DisseminationMessage Message) : ReplicaEvent
    {
        internal override Epoch? InEpoch => null;
    }

    /// <summary>A peer lacks a proposal.</summary>
    internal sealed record ProposalRequested(ReplicaId From, BlockId Block) : ReplicaEvent
    {
        internal override Epoch? InEpoch => null;
    }

    /// <summary>For <see cref="ReplicaDriver"/>: these peers are connected now.</summary>
    internal sealed record LinksChanged(IReadOnlyDictionary<ReplicaId, PeerLanes> Links) : ReplicaEvent
    {
        internal override Epoch? InEpoch => null;
    }

    /// <summary>A timer expired.</summary>
    public sealed record TimerFired(TimerKey Timer) : ReplicaEvent
    {
        internal override Epoch? InEpoch => Timer.Epoch;
    }
}
