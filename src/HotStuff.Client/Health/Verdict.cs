using HotStuff.Consensus;

namespace HotStuff.Client;

/// <summary>Whether a chain can commit commands.</summary>
internal enum VerdictCode
{
    Healthy,
    Degraded,
    NoQuorum,

    /// <summary>A quorum takes part, but commands do not run.</summary>
    Stalled,

    /// <summary>Too few validators answer or make progress, but none reports a problem. The network may be slow.</summary>
    Unknown,
}

/// <summary>A chain's health, from the findings about its validators.</summary>
/// <param name="Code">The summary.</param>
/// <param name="Working">The validators that can be counted on for a quorum.</param>
/// <param name="Tolerates">How many more of them may fail.</param>
/// <param name="Manual">The section of the manual that helps if commands do not commit.</param>
internal sealed record Verdict(VerdictCode Code, int Working, int Tolerates, string Manual)
{
    /// <summary>Whether one replica judges alone. It cannot tell a peer that is down from one that it cannot reach.</summary>
    public bool IsOfOneReplica { get; init; }

    /// <summary>Whether commands commit; null if that is unknown.</summary>
    public bool? Commits => Code == VerdictCode.Unknown ? null : Code <= VerdictCode.Degraded;

    public string Headline => Commits == false ? "Halted" : Code.ToString();

    public string Text => Code switch
    {
        VerdictCode.NoQuorum when IsOfOneReplica => "commands do not commit, unless this replica is merely cut off from the missing ones",
        VerdictCode.NoQuorum => "commands do not commit, because too few replicas are ready",
        VerdictCode.Stalled => "commands do not run, although enough replicas are connected",
        VerdictCode.Unknown when IsOfOneReplica => "this replica cannot tell whether commands commit",
        VerdictCode.Unknown => "too few replicas answer or make progress, but none reports a halt",
        _ when Tolerates == 0 => "commands commit, but one more fault can halt the chain",
        _ => $"commands commit, and the chain tolerates {Tolerates} more {(Tolerates == 1 ? "fault" : "faults")}",
    };

    public string? NextStep => Code switch
    {
        VerdictCode.Healthy => null,
        VerdictCode.Degraded => "tell the members of the faulty replicas, and keep the other replicas running",
        VerdictCode.Unknown when IsOfOneReplica => "run 'hotstuff status', or open another replica's page",
        VerdictCode.Unknown => $"if that lasts, see {Manual}",
        _ => $"see {Manual}",
    };

    /// <summary>Takes the findings about each validator of the committee.</summary>
    public static Verdict Of(Committee committee, IReadOnlyList<IReadOnlyList<Finding>> validators)
    {
        var worst = validators.Select(findings => findings.Select(finding => finding.Impact).DefaultIfEmpty(Impact.Notice).Max()).ToList();
        var (working, quorum) = (UpTo(Impact.Clients), committee.Quorum);
        var trusted = validators.Count(findings => !findings.Any(one => one.PreventsWork || one.Impact == Impact.Distrusted));
        var code = trusted == validators.Count ? VerdictCode.Healthy
            : working >= quorum ? VerdictCode.Degraded
            : UpTo(Impact.Waiting) >= quorum || UpTo(Impact.Unseen) == validators.Count ? VerdictCode.Unknown
            : UpTo(Impact.Waiting) + worst.Count(impact => impact == Impact.Stuck) >= quorum ? VerdictCode.Stalled
            : VerdictCode.NoQuorum;
        // A restore can lose commands, so f liars must not be able to recommend one.
        var manual = HealthTable.Halts
            .Where(halt => validators.Count(findings => findings.Any(finding => finding.Code == halt.Cause)) >= committee.OneHonest)
            .Select(halt => halt.Manual)
            .FirstOrDefault(HealthTable.HaltManual);
        return new Verdict(code, working, Math.Max(0, trusted - quorum), manual);

        int UpTo(Impact limit) => worst.Count(impact => impact <= limit);
    }
}
