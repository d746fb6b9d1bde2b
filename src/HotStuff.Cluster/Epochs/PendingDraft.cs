using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>
/// Chooses the one draft whose new validators may follow the chain during an epoch. It takes f+1 validators to make a draft pending or to
/// withdraw it. Anyone can replay a draft, so only an approval that was not seen before makes it count as new. Not thread-safe.
/// </summary>
internal sealed class PendingDraft(EpochConfiguration current)
{
    public const int MaxWithdrawalsPerValidator = 64;

    // Each entry needs the signature of an honest validator, so faulty ones cannot fill the table.
    public const int MaxDrafts = 256;

    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(7);

    private readonly Dictionary<Digest, Draft> _drafts = [];
    private readonly Dictionary<ReplicaId, Queue<Digest>> _withdrawals = [];
    private (Draft Draft, EpochConfiguration Epoch)? _pending;
    private long _order;

    public EpochConfiguration Current => current;

    public EpochConfiguration? Next => _pending?.Epoch;

    public static string WhyDropped(TimeSpan pause) =>
        $"{EpochSubmission.Dropped}; replicas reject it for {pause.TotalMinutes:0} min after the drop";

    public bool IsWithdrawn(Digest draft) => _drafts.GetValueOrDefault(draft)?.IsWithdrawn == true;

    /// <summary>Makes a draft the pending one, or returns why not. <paramref name="now"/> may count from any fixed moment.</summary>
    public string? Offer(NextEpoch next, TimeSpan now)
    {
        var approvers = next.ApprovedBy(current);
        if (approvers.Count < current.Committee.OneHonest)
            return $"a change is pending only with {current.Committee.OneHonest} approvals";
        var draft = Remember(next.Digest);
        if (draft.IsWithdrawn)
            return "the change was withdrawn: draft a different one";
        if (!draft.Approvers.IsSupersetOf(approvers))
            (draft.Order, draft.Expiry) = (++_order, now + Lifetime);
        draft.Approvers.UnionWith(approvers);
        // A replay of this draft cannot keep followers alive: once they are connected, it begins the epoch.
        if (next.Problem(current) is null)
            (draft.IsApproved, draft.Expiry) = (true, now + Lifetime);

        Expire(now);
        if (now >= draft.Expiry)
            return $"the change expired {Lifetime.Days} days after its last approval: submit it with another approval";
        if (_pending is var (other, _) && (other.IsApproved, other.Order).CompareTo((draft.IsApproved, draft.Order)) > 0)
            return "another change is pending, which is newer or has all approvals: see hotstuff epoch status and hotstuff epoch withdraw";
        if (_pending?.Draft != draft)
            _pending = (draft, next.Configuration);
        return null;
    }

    /// <summary>Records that a change goes to consensus. Returns why it may not; null if it may.</summary>
    public string? Submit(NextEpoch next, TimeSpan now)
    {
        // A change that needs no invitation may begin although another one is pending.
        if (Offer(next, now) is { } why && IsWithdrawn(next.Digest))
            return why;
        var draft = Remember(next.Digest);
        if (draft.Dropped is var (at, pause) && now < at + pause)
            return WhyDropped(pause);
        draft.IsSubmitted = true;
        return null;
    }

    /// <summary>Records that consensus has given a change back. It can then be withdrawn, or submitted again after the pause.</summary>
    public void NoteDropped(Digest digest, TimeSpan pause, TimeSpan now)
    {
        var draft = Remember(digest);
        (draft.IsSubmitted, draft.Dropped) = (false, (now, pause));
    }

    /// <summary>Counts a verified withdrawal. Returns what is missing; null if the draft is withdrawn.</summary>
    public string? Withdraw(Withdrawal withdrawal)
    {
        if (IsWithdrawn(withdrawal.Draft))
            return null;
        if (_drafts.GetValueOrDefault(withdrawal.Draft) is { IsSubmitted: true })
            return "the change was already submitted with all approvals, and can still begin: undo it with a later epoch";
        if (!_withdrawals.TryGetValue(withdrawal.Replica, out var own))
            _withdrawals[withdrawal.Replica] = own = [];
        if (!own.Contains(withdrawal.Draft))
            own.Enqueue(withdrawal.Draft);
        if (own.Count > MaxWithdrawalsPerValidator)
            own.Dequeue();
        var count = _withdrawals.Values.Count(drafts => drafts.Contains(withdrawal.Draft));
        if (count < current.Committee.OneHonest)
            return $"{count} of {current.Committee.OneHonest} required withdrawals: another operator must withdraw it too";

        Remember(withdrawal.Draft).IsWithdrawn = true;
        if (_pending is { Draft.IsWithdrawn: true })
            _pending = null;
        return null;
    }

    public void Expire(TimeSpan now)
    {
        if (now >= _pending?.Draft.Expiry)
            _pending = null;
    }

    private Draft Remember(Digest digest)
    {
        if (_drafts.TryGetValue(digest, out var known))
            return known;
        if (_drafts.Count == MaxDrafts)
            _drafts.Remove(_drafts.Where(old => old.Value != _pending?.Draft).MinBy(old => old.Value.Order).Key);
        return _drafts[digest] = new Draft { Order = ++_order };
    }

    private sealed class Draft
    {
        public HashSet<ReplicaId> Approvers { get; } = [];

        /// <summary>Higher for the draft whose last new approval arrived later.</summary>
        public long Order { get; set; }

        public TimeSpan Expiry { get; set; }

        /// <summary>Whether it was submitted with all approvals that it needs.</summary>
        public bool IsApproved { get; set; }

        public bool IsSubmitted { get; set; }

        public (TimeSpan At, TimeSpan Pause)? Dropped { get; set; }

        public bool IsWithdrawn { get; set; }
    }
}
