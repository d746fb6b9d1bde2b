namespace HotStuff.Client;

/// <summary>One thing that is wrong with a replica. Every output renders findings through <see cref="HealthTable"/>.</summary>
/// <param name="Code">What is wrong.</param>
/// <param name="Value">What was measured. A faulty replica may leave it out.</param>
/// <param name="Limit">What the value is compared with.</param>
internal sealed record Finding(ReplicaCondition Code, long? Value = null, long? Limit = null)
{
    /// <summary>A name or a cause that this process has worded. It never goes over the wire.</summary>
    public string? Detail { get; init; }

    public Impact Impact => HealthTable.RowOf(this).Impact;

    public bool FailsReadiness => Impact >= Impact.Clients;

    /// <summary>Whether the replica cannot be counted on for a quorum.</summary>
    public bool PreventsWork => Impact > Impact.Clients;

    /// <summary>Whether a replica tells its clients of it.</summary>
    public bool IsInStatus => FailsReadiness || Code is ReplicaCondition.PrivateValuesDegraded or ReplicaCondition.TimerFailed;

    public string Text => HealthTable.RowOf(this).Text;

    public string? NextStep => HealthTable.RowOf(this).NextStep;

    /// <summary>The text and the next step, in one line.</summary>
    public override string ToString() => NextStep is { } step ? $"{Text}; {step}" : Text;
}

/// <summary>What a finding means for its replica and for the chain, from the mildest to the worst.</summary>
internal enum Impact
{
    /// <summary>The replica is ready.</summary>
    Notice,

    /// <summary>The replica is ready and votes, but uses up one of the faults that the chain tolerates.</summary>
    Distrusted,

    /// <summary>The replica votes, but cannot serve some of its clients. This and all later impacts fail readiness.</summary>
    Clients,

    /// <summary>The replica may be merely slow.</summary>
    Waiting,

    /// <summary>The replica may be working, and the fault may be with whoever looks at it.</summary>
    Unseen,

    /// <summary>The replica takes part in consensus, but commands do not run.</summary>
    Stuck,

    /// <summary>The replica cannot take part.</summary>
    Out,
}
