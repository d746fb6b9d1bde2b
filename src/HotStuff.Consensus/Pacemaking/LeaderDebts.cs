namespace HotStuff.Consensus;

/// <summary>
/// The time that this replica has lost to each leader, by its own clock (docs/internals/protocol.md, "Slow leaders"). Debts are counted in
/// base view timeouts.
/// </summary>
/// <remarks>
/// A late block is the fault of its leader, or of the previous leader, which may have delayed the parent. So the two owe the delay as a
/// pair, and a validator's f worst pairs do not count, because those partners may be faulty. A leader alone owes only what is too long for
/// a withheld parent to explain (<see cref="ProposalRelay"/>).
/// </remarks>
internal sealed class LeaderDebts(Committee committee, IProtocolRules rules)
{
    /// <summary>A validator is slow if it owes this much more than twice the debt of the quorum's worst validator.</summary>
    public const double Limit = 2;

    // A pair may take this multiple of the mean wait between other leaders.
    private const double Tolerance = 1.3;

    // The longest relay of a withheld block, in waits like that for the block itself, and in mean waits.
    private const int TransfersInRelay = 2;
    private const double WaitsInRelay = 2.5;

    // A relay needs two timers, which may be coarser than a view. So it may always take this part of a timeout.
    private const double MinRelay = 1.0 / 16;

    // A block that takes this part of a timeout may leave the next leader too little time to collect its votes.
    private const double LastMoment = 0.75;

    // Debts halve in this many timeouts per validator. A validator of a large committee has few turns, so its debts must last longer.
    private const int HalfLife = 16;

    // No wait counts for more timeouts. This is below the limit, so that a single pause makes nobody slow.
    private const double MaxWait = 1.75;

    private const int DebtOfEquivocation = 64;
    private const int MinSamples = 3;
    private const int MaxSamples = 32;

    private readonly Account[] _accounts = [.. committee.Validators.Select(_ => new Account(committee.Size))];
    private readonly Committee _committee = committee;
    private (Block Block, ReplicaId Next, TimeSpan Wait, bool IsPostdated)? _last;
    private TimeSpan _waited;
    private TimeSpan _timeout;
    private TimeSpan _decayedAt;

    /// <summary>The monotonic time of the current event.</summary>
    public TimeSpan Now { get; private set; }

    /// <summary>The view of the newest proposal that has entered the tree.</summary>
    public View LastView => _last?.Block.View ?? View.Genesis;

    /// <summary>The mean wait between two blocks, without the slowest leader; null without enough samples.</summary>
    public TimeSpan? Pace { get; private set; }

    /// <summary>Advances the clock. The elapsed time counts only if the leader had a reason to propose.</summary>
    public void Tick(TimeSpan now, TimeSpan timeout, bool wasWaiting)
    {
        if (wasWaiting)
            _waited += now - Now;
        (Now, _timeout) = (now, timeout);
    }

    /// <summary>Keeps the debts of the validators that remain in a new epoch.</summary>
    public void TakeOver(LeaderDebts earlier)
    {
        (Now, Pace, _decayedAt) = (earlier.Now, earlier.Pace, earlier._decayedAt);
        var remaining = _committee.Validators.Where(earlier._committee.Contains).ToList();
        foreach (var validator in remaining)
        {
            var (account, old) = (AccountOf(validator), earlier.AccountOf(validator));
            (account.Alone, account.Others, account.Samples) = (old.Alone, old.Others, old.Samples);
            foreach (var partner in remaining)
                account.Pairs[_committee.PositionOf(partner)] = old.Pairs[earlier._committee.PositionOf(partner)];
        }
    }

    /// <summary>Charges the wait for a proposed block, and starts the wait for its child, which <paramref name="next"/> owes.</summary>
    public void OnBlock(Block block, ReplicaId next, bool isPostdated)
    {
        if (block.View <= LastView)
            return;
        Decay();
        var wait = _waited < MaxWait * _timeout ? _waited : MaxWait * _timeout;
        if (_last is var (parent, due, before, wasPostdated) && parent.Id == block.Parent && wait > TimeSpan.Zero)
        {
            // A block that arrives promptly can still delay the votes with its date.
            if (wasPostdated)
                AccountOf(parent.Proposer).Alone += Math.Max(0, (wait - (Tolerance * (Pace ?? wait))) / _timeout);
            else
                Charge(parent.Proposer, due, wait, before);
            if (block.Proposer != due && before > LastMoment * _timeout)
                AccountOf(parent.Proposer).Alone += Limit;
            Sample(parent.Proposer, due, wait);
        }

        // The wait for a deputy includes the timeout of the leader that it replaces.
        (_last, _waited) = ((block, next, block.Proposer == _last?.Next ? wait : TimeSpan.Zero, isPostdated), TimeSpan.Zero);
    }

    /// <summary>A leader that proposes two blocks splits the votes, which makes the next leader look slow.</summary>
    public void OnEquivocation(ReplicaId leader) => AccountOf(leader).Alone = Math.Max(AccountOf(leader).Alone, DebtOfEquivocation);

    /// <summary>
    /// Whether a validator owes <paramref name="limit"/> more than twice the debt of each validator of some quorum. So at most f validators
    /// do, and none does if all suffer alike. A validator for which <paramref name="isAbsent"/> holds is in no quorum.
    /// </summary>
    public bool Exceeds(ReplicaId validator, double limit, Func<ReplicaId, bool> isAbsent) =>
        DebtOf(validator) - limit is > 0 and var excess
        && _committee.Validators.Count(other => isAbsent(other) || 2 * DebtOf(other) >= excess) <= _committee.MaxFaulty;

    private double DebtOf(ReplicaId validator)
    {
        var account = AccountOf(validator);
        Span<double> pairs = stackalloc double[account.Pairs.Length];
        account.Pairs.CopyTo(pairs);
        pairs.Sort();
        // Each of the f worst pairs counts only as much as the next one.
        var (sum, max) = (0.0, pairs[^_committee.OneHonest]);
        foreach (var debt in pairs)
            sum += Math.Min(debt, max);
        return Math.Max(sum, account.Alone);
    }

    private void Charge(ReplicaId previous, ReplicaId due, TimeSpan wait, TimeSpan before)
    {
        var (first, second) = (AccountOf(previous), AccountOf(due));
        if (Math.Min(first.Samples, second.Samples) < MinSamples)
            return;
        var mean = first.Others < second.Others ? first.Others : second.Others;
        // Both orders of a pair share one debt, so that this replica's distances from the two cancel out. A short wait may therefore leave
        // a little credit.
        ref var pair = ref first.Pairs[_committee.PositionOf(due)];
        second.Pairs[_committee.PositionOf(previous)] = pair = Math.Max(-mean / _timeout, pair + ((wait - (Tolerance * mean)) / _timeout));

        // In a view of several phases, the previous leader can cause any delay.
        if (rules.PhaseAfter(rules.Phases[0]) is not null)
            return;
        var relay = (TransfersInRelay * (before > mean ? before : mean)) + (WaitsInRelay * mean);
        second.Alone += Math.Max(0, (wait / _timeout) - Math.Max(MinRelay, relay / _timeout));
    }

    private void Sample(ReplicaId previous, ReplicaId due, TimeSpan wait)
    {
        var (first, second) = (AccountOf(previous), AccountOf(due));
        Pace = null;
        foreach (var account in _accounts)
        {
            if (account != first && account != second)
            {
                account.Samples = Math.Min(account.Samples + 1, MaxSamples);
                account.Others += (wait - account.Others) / account.Samples;
            }

            if (account.Samples >= MinSamples && (Pace is null || account.Others < Pace))
                Pace = account.Others;
        }
    }

    // At most once per timeout, because there are n² pairs.
    private void Decay()
    {
        if (Now - _decayedAt <= _timeout)
            return;
        var kept = Math.Pow(0.5, (Now - _decayedAt) / _timeout / (HalfLife * _committee.Size));
        _decayedAt = Now;
        foreach (var account in _accounts)
        {
            account.Alone *= kept;
            foreach (ref var pair in account.Pairs.AsSpan())
                pair *= kept;
        }
    }

    private Account AccountOf(ReplicaId validator) => _accounts[_committee.PositionOf(validator)];

    private sealed class Account(int validators)
    {
        /// <summary>The debt shared with each other validator, by committee position.</summary>
        public double[] Pairs { get; } = new double[validators];

        public double Alone { get; set; }

        /// <summary>The moving mean of the waits in which this validator had no part.</summary>
        public TimeSpan Others { get; set; }

        public int Samples { get; set; }
    }
}
