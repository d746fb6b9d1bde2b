using HotStuff.Consensus;

namespace HotStuff.Cluster.Gateway;

/// <summary>The member that pays: the owner of a grant, or else an address. The default value stands for all unknown senders.</summary>
internal readonly record struct Payer(string? Owner, CallerAddress Address = default);

/// <summary>One member's costs of about the last second. All times are seconds, so these sums are also rates.</summary>
internal sealed class Account
{
    // A debt is bounded, because a pause of the process looks like an expensive command.
    private const double MaxOwed = 10;

    /// <summary>The part of the time in which the member had commands in flight.</summary>
    public double Activity { get; private set; }

    public double Executed { get; set; }

    /// <summary>The part of <see cref="Executed"/> that this gateway has admitted.</summary>
    public double ExecutedHere { get; set; }

    /// <summary>The part of <see cref="Executed"/> that was known before execution.</summary>
    public double Ordered { get; set; }

    /// <summary>The estimate for the whole chain, at the last update.</summary>
    public double Cost { get; set; }

    /// <summary>The part of <see cref="Cost"/> that other replicas have admitted.</summary>
    public double CostElsewhere { get; set; }

    /// <summary>What this gateway has added for <see cref="Price.FullBatch"/>.</summary>
    public double Surcharges { get; set; }

    public double Overhead { get; set; }

    /// <summary>When the overhead that was charged so far will be paid off.</summary>
    public double OverheadPaidAt { get; set; }

    /// <summary>The cost of the queries that this replica has answered.</summary>
    public double Queries { get; set; }

    public double QueriesPaidAt { get; set; }

    public (long Block, double Time) ActiveUntil { get; set; }

    /// <summary>The member's batches in the <see cref="BatchQueue"/>.</summary>
    public (int Waiting, int InFlight) Batches { get; set; }

    public Credit OfGateway { get; } = new(MaxOwed);

    /// <summary>Separate for each peer, so that a faulty peer cannot use up the credit of a member that it does not serve.</summary>
    public Dictionary<ReplicaId, Credit> OfPeers { get; } = [];

    public double CreditUsedAt { get; set; }

    /// <summary>Whether a new account would be the same.</summary>
    public bool IsIdle(double now) => Activity + Executed + Overhead + Queries < 1e-6 && now - CreditUsedAt > MaxOwed;

    public void Age(double kept, bool isActive)
    {
        Activity = (kept * Activity) + (isActive ? 1 - kept : 0);
        (Executed, ExecutedHere, Ordered) = (kept * Executed, kept * ExecutedHere, kept * Ordered);
        (Surcharges, Overhead, Queries) = (kept * Surcharges, kept * Overhead, kept * Queries);
    }

    /// <summary>A token bucket whose rate may change. It starts full, and may be overdrawn by some seconds at that rate.</summary>
    internal sealed class Credit(double maxOwed)
    {
        private const double MaxSaved = 0.5;

        private double _balance = double.MaxValue;
        private double _refilledAt;

        public bool IsLeft(double rate, double now)
        {
            _balance = Math.Min(Math.Max(_balance, -maxOwed * rate) + ((now - _refilledAt) * rate), MaxSaved * rate);
            _refilledAt = now;
            return _balance > 0;
        }

        public void Charge(double cost) => _balance -= cost;
    }
}
