using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Gateway;

/// <summary>
/// Gives every active member an equal share of the chain's capacity (docs/internals/commands-and-blocks.md, "Fair shares"). The client
/// port, the gateway actor and the crypto actor charge the same accounts. This is local policy, on which replicas need not agree.
/// Thread-safe.
/// </summary>
internal sealed class Accounts(TimeProvider time, int cores = 2)
{
    /// <summary>While a member has this many waiting batches, its connections are read only up to this many commands each.</summary>
    public const int MaxBacklog = 64;

    // However many light members there are, a heavy one may use a quarter of the capacity that they leave.
    private const double MaxLightMembers = 3;

    // Seconds of work per second and core. This holds even for replicas that share their machine.
    private const double MinCapacity = 0.15;

    // A client that waits for each result has a batch in one of this many blocks.
    private const int BlocksInRoundTrip = 10;
    private const double MaxRoundTrip = 3;

    // Honest clients connect to every replica, so few of their batches are unknown.
    private const double PartOfUnknown = 1 / 2.0;

    private const double PartOfDropped = 1 / 8.0;
    private const double UpdateInterval = 0.02;
    private const double MaxPause = 2;
    internal const int MaxAccounts = 8192;

    private readonly Lock _lock = new();
    private readonly long _start = time.GetTimestamp();
    private readonly Dictionary<Payer, Account> _accounts = [];
    private readonly Account _unknown = new();
    private volatile NetworkWait _network = new(time);
    private (double Activity, double Cost, double Queries, int Debtors, int OwnersInDebt) _all;
    private double _now;
    private double _updatedAt;
    private long _blocks;
    private double _blocksPerSecond;

    /// <summary>The number of validators, each of which is a gateway.</summary>
    public int Gateways { get => Commands.Gateways; set => Commands.Gateways = value; }

    public CommandBudget Commands { get; } = new(time);

    /// <summary>The sessions that this gateway knows. Only the gateway actor changes them.</summary>
    public ConcurrentDictionary<ClientId, Session> Sessions { get; } = [];

    /// <summary>The overhead that all members together may cause in a second.</summary>
    public double MaxOverhead { get; init; } = 1000 * Price.Request;

    /// <summary>Starts the measurement for an epoch, whose validators may be at other sites.</summary>
    public NetworkWait MeasureNetworkAgain() => _network = new(time);

    public Payer PayerOf(ClientId session) => Sessions.GetValueOrDefault(session).Payer;

    /// <summary>Whether this gateway may admit another batch of the member.</summary>
    public bool HasCredit(Payer member)
    {
        lock (_lock)
        {
            var account = Of(member);
            var share = ShareOf(account);
            share = Math.Max(share / 2, share - account.Overhead - Math.Max(0, account.Queries - QueriesOfOthers(account)));
            return IsLeft(account, account.OfGateway, Math.Max(share / Gateways, share - account.CostElsewhere));
        }
    }

    /// <summary>Charges a batch whose session has <paramref name="unanswered"/> batches at this gateway.</summary>
    public void ChargeAdmission(Payer member, double cost, int unanswered = 1)
    {
        lock (_lock)
        {
            var account = Of(member);
            var couldBeFull = Math.Min(account.Batches.Waiting, unanswered) >= MaxBacklog / 2;
            var surcharge = couldBeFull ? Math.Max(0, Price.FullBatch - cost) : 0;
            account.OfGateway.Charge(cost + surcharge);
            account.Surcharges += surcharge;
        }
    }

    /// <summary>Charges a batch that a peer has sent; false if it must be dropped unverified. Its gateway still has it.</summary>
    public bool TryAccept(ReplicaId peer, BatchKey batch, double cost)
    {
        var member = Sessions.TryGetValue(batch.Client, out var session) && batch.FirstSequence > session.Settled
            ? session.Payer
            : default;
        lock (_lock)
        {
            var account = Of(member);
            var share = ShareOf(account);
            // This allows more than an honest gateway admits, whose figures differ a little.
            var rate = account == _unknown ? PartOfUnknown * share / Gateways : Math.Max(share / Gateways, (2 * share) - account.Cost);
            var credit = CollectionsMarshal.GetValueRefOrAddDefault(account.OfPeers, peer, out _) ??= new(maxOwed: 2);
            var isAccepted = IsLeft(account, credit, rate);
            var withExecution = (account.Executed + cost) / (account.Ordered + cost);
            // Receiving a dropped batch has cost something too, so a large flood gets nothing through.
            credit.Charge(cost * (isAccepted ? withExecution : PartOfDropped));
            return isAccepted;
        }
    }

    /// <summary>Applies the command quota to a peer's verified batch. One that may be a replay never counts against its member.</summary>
    public bool TryAcceptIntoHistory(ReplicaId peer, CommandBatch batch)
    {
        var isNew = Sessions.TryGetValue(batch.Client, out var session) && batch.FirstSequence > Math.Max(session.Settled, session.Ordered);
        return Commands.TryAccept(peer, isNew ? session.Payer.Owner : null, batch);
    }

    /// <summary>Charges a request that orders no commands. Returns how long its connection must pause.</summary>
    public TimeSpan ChargeOverhead(Payer member, double cost)
    {
        lock (_lock)
        {
            var account = Of(member);
            // Beside an owner, all addresses count as one.
            var debtors = member.Owner is null ? _all.Debtors : Math.Min(_all.Debtors, _all.OwnersInDebt + 1);
            var rate = Math.Min(MaxOverhead, ShareOf(account) / 2) / Math.Max(1, debtors);
            account.Overhead += cost;
            account.OverheadPaidAt = PaidAt(account.OverheadPaidAt, cost / rate);
            return PauseUntil(account.OverheadPaidAt);
        }
    }

    /// <summary>Charges an answered query. Returns how long the member's next one must wait.</summary>
    public TimeSpan ChargeQuery(Payer member, double cost)
    {
        lock (_lock)
        {
            var account = Of(member);
            var share = ShareOf(account);
            var rate = Math.Max(share / 2, share - account.Cost) + QueriesOfOthers(account);
            account.Queries += cost;
            account.QueriesPaidAt = PaidAt(account.QueriesPaidAt, cost / rate);
            return PauseUntil(account.QueriesPaidAt);
        }
    }

    public void ChargeBlocks(int blocks)
    {
        lock (_lock)
        {
            Update();
            _blocks += blocks;
            _blocksPerSecond += blocks;
        }
    }

    /// <summary>Charges a committed batch, whichever replica has admitted it.</summary>
    public void Charge(Payer member, Bill bill, bool wasAdmittedHere)
    {
        lock (_lock)
        {
            var (account, cost) = (Of(member), bill.Ordering + bill.Execution);
            account.Executed += cost;
            account.Ordered += bill.Ordering;
            account.ActiveUntil = (_blocks + BlocksInRoundTrip, _now + MaxRoundTrip);
            if (!wasAdmittedHere)
                return;
            account.ExecutedHere += cost;
            account.OfGateway.Charge(bill.Execution);
        }
    }

    public void SetBatches(Payer member, int waiting, int inFlight)
    {
        lock (_lock)
            Of(member).Batches = (waiting, inFlight);
    }

    public bool HasBacklog(Payer member)
    {
        lock (_lock)
            return _accounts.GetValueOrDefault(member)?.Batches.Waiting >= MaxBacklog;
    }

    /// <summary>Whether another member has submitted commands in the last few seconds.</summary>
    public bool HasRivals(Payer member)
    {
        lock (_lock)
            return Of(member).Activity + 1e-3 < _all.Activity;
    }

    /// <summary>
    /// A member may spend what the other active members do on average. Spare capacity counts as theirs, because it keeps their latency
    /// low, but the time in which the chain only waits for the network is free. Without others, the share is practically unlimited.
    /// </summary>
    private double ShareOf(Account account)
    {
        var others = Math.Max(1e-6, _all.Activity - account.Activity);
        // On a fast network, spare capacity shows as frequent, nearly empty blocks.
        var spare = Math.Max(Math.Max(1, _blocksPerSecond) * Price.Block, (MinCapacity * cores) - _all.Cost);
        var free = Math.Max(0, _network.PartOfTime(_blocksPerSecond) - _all.Cost);
        return ((_all.Cost - account.Cost) / others) + (spare / Math.Min(others, MaxLightMembers)) + free;
    }

    /// <summary>The mean of the other active members. Queries alone make nobody active, or each subscriber would reserve a share.</summary>
    private double QueriesOfOthers(Account account) =>
        Math.Max(0, _all.Queries - (account.Activity * account.Queries)) / Math.Max(1, _all.Activity - account.Activity);

    // One second's worth is free. The pause is bounded, because honest clients may share the account with a hostile one.
    private double PaidAt(double earlier, double seconds) => Math.Min(Math.Max(earlier, _now) + seconds, _now + 1 + MaxPause);

    private TimeSpan PauseUntil(double paidAt) => TimeSpan.FromSeconds(Math.Max(0, paidAt - _now - 1));

    private bool IsLeft(Account account, Account.Credit credit, double rate)
    {
        account.CreditUsedAt = _now;
        return credit.IsLeft(rate, _now);
    }

    private Account Of(Payer member)
    {
        Update();
        if (_accounts.TryGetValue(member, out var account))
            return account;
        return member == default || (member.Owner is null && _accounts.Count >= MaxAccounts) ? _unknown : _accounts[member] = new();
    }

    private void Update()
    {
        _now = time.GetElapsedTime(_start).TotalSeconds;
        if (_now - _updatedAt < UpdateInterval)
            return;
        var kept = Math.Exp(_updatedAt - _now);
        _blocksPerSecond *= kept;
        (_updatedAt, _all) = (_now, default);
        _unknown.Age(kept, isActive: false);
        foreach (var (member, account) in _accounts)
        {
            account.Age(kept, account.Batches != default || (_blocks < account.ActiveUntil.Block && _now < account.ActiveUntil.Time));
            // An address may do the same at every other gateway, with sessions of which this one knows nothing.
            var unseen = member.Owner is null ? (Gateways * account.ExecutedHere) - account.Executed : 0;
            var executed = account.Executed + Math.Clamp(unseen, 0, _unknown.Executed);
            var gatewaysInUse = Math.Clamp(executed / (account.ExecutedHere + 1e-9), 1, Gateways);
            account.Cost = executed + (gatewaysInUse * account.Surcharges);
            account.CostElsewhere = account.Cost - account.ExecutedHere - account.Surcharges;
            _all.Activity += account.Activity;
            _all.Cost += account.Cost;
            _all.Queries += account.Activity * account.Queries;
            _all.Debtors += account.OverheadPaidAt > _now ? 1 : 0;
            _all.OwnersInDebt += account.OverheadPaidAt > _now && member.Owner is not null ? 1 : 0;
            if (account.IsIdle(_now))
                _accounts.Remove(member);
        }
    }

    /// <summary>Who pays for a session, and a sequence number that ran a while ago. Batches up to it are probably replays.</summary>
    public readonly record struct Session(Payer Payer, long Settled)
    {
        /// <summary>The highest sequence number in a block, whether it ran or not. It is kept only under a command quota.</summary>
        public long Ordered { get; init; }
    }
}
