using HotStuff.Client;
using HotStuff.Consensus;
using static HotStuff.Client.ReplicaCondition;

namespace HotStuff.Cluster;

/// <summary>A node's health, and the chain's as the node sees it. It uses only the node's observations, which no peer can forge.</summary>
internal sealed class NodeHealth(NodeFacts facts)
{
    /// <summary>Allowed lag of execution behind commits, in blocks, and of commits behind certificates, in views.</summary>
    public const int MaxLag = 100;

    // The host's log has all of them.
    private const int MaxValueProblems = 3;

    /// <summary>Null if the node did not respond.</summary>
    public NodeReport? Report => facts.Report;

    /// <summary>All that is wrong with the node itself. Causes come before their effects.</summary>
    public IReadOnlyList<Finding> Findings { get; } = [.. Find(facts)];

    /// <summary>The findings that fail readiness. Only these are shown to callers without a token.</summary>
    public IEnumerable<Finding> Problems => Findings.Where(finding => finding.FailsReadiness);

    public bool IsReady => !Problems.Any();

    /// <summary>Whether the replica does its part for the chain, even if a client in its process fails.</summary>
    public bool IsWorking => !Findings.Any(finding => finding.PreventsWork);

    /// <summary>The texts of the <see cref="Problems"/> in one line; null if there are none.</summary>
    public string? Reason => IsReady ? null : string.Join("; ", Problems.Select(finding => finding.Text));

    /// <summary>The findings about each validator of the epoch, which for this node include its own.</summary>
    public IReadOnlyList<(ReplicaId Replica, IReadOnlyList<Finding> Findings)> Validators =>
        field ??= [.. facts.Epoch.Committee.Validators.Select(validator => (validator, (IReadOnlyList<Finding>)[.. About(validator)]))];

    public Verdict Verdict => field ??= Judge();

    private int Unheard => facts.Epoch.Committee.Validators.Count(one => one != facts.Self && Report?.Heard.Contains(one) != true);

    /// <summary>Whether the fault may be its own: those that the node does not hear are a quorum, or it has just joined.</summary>
    private bool MayBeCutOff => Unheard >= facts.Epoch.Committee.Quorum || (Unheard > 0 && Report?.HasJustJoined == true);

    public static NodeHealth Of(IOperatedNode node, NodeReport? report) => new(NodeFacts.Of(node, report));

    /// <summary>The status for clients. The node must have responded.</summary>
    public NodeStatus ToStatus() => Report!.Status with { Findings = [.. Findings.Where(finding => finding.IsInStatus)] };

    private static IEnumerable<Finding> Find(NodeFacts facts)
    {
        if (!facts.IsRunning)
            return [new(NotRunning)];
        Finding?[] findings =
        [
            facts.Report?.Status.IsStopping == true ? new(Stopping) : null,
            facts.IsPaused ? new(Paused) : null,
            facts.SignerProblem is { } problem ? new(NoSigner) { Detail = problem } : facts.Report is null ? new(NoAnswer) : null,
            .. facts.Report is { } report ? [.. OfState(report), .. OfPeers(facts, report), .. OfProgress(report)] : (Finding?[])[],
            .. facts.Clients,
            .. facts.Report?.Responses is { } shares ? OfResponses(facts, shares) : [],
            facts.Values is { } values ? OfValues(values) : null,
            facts.FailedTimer is { } timer ? new(TimerFailed, timer.Failures) { Detail = timer.Name } : null,
            facts.LastVoteProblem is { } cause ? new(LastVoteNotNoted) { Detail = cause } : null,
        ];
        return findings.OfType<Finding>();
    }

    private static Finding?[] OfState(NodeReport report) =>
    [
        report.Busy is { Hung: { } request } hang ? new(Hung, Seconds(hang.For)) { Detail = request.ToString() }
            : IsStarting(report) ? new(Starting)
            : null,
        report.Status.DivergedAt is { } diverged ? new(Diverged, diverged.Number) : null,
    ];

    private static Finding?[] OfPeers(NodeFacts facts, NodeReport report)
    {
        var committee = facts.Epoch.Committee;
        var isValidator = committee.Contains(facts.Self);
        // An observer needs only one honest source.
        var needed = isValidator ? committee.Quorum - 1 : committee.OneHonest;
        var heard = committee.Validators.Count(report.Heard.Contains);
        return
        [
            committee.Validators.Count(report.Foreign.Contains) >= committee.OneHonest ? new(OtherHistory)
                : facts.IsRemoved ? new(Removed)
                : !isValidator && facts.Epoch.FindObserver(facts.Self) is null ? new(NotInEpoch, committee.Epoch.Number)
                : report.Status.PeersProven < needed ? new(TooFewPeers, report.Status.PeersProven, needed)
                : isValidator && heard < needed && !IsStarting(report) ? new(SilentPeers, heard, needed)
                : null,
        ];
    }

    private static Finding?[] OfProgress(NodeReport report)
    {
        if (report.Protocol is not { } protocol || IsStarting(report) || report.Busy?.Hung is not null)
            return [];
        var status = report.Status;
        var lag = Math.Max(status.Committed.Number - status.Executed.Number, status.HighQcView.Number - protocol.CommittedView.Number);
        return
        [
            protocol.IsBlank ? new(Blank, protocol.MayFound ? 1 : 0) : protocol.IsRemembering ? new(Recovering) : null,
            protocol.Floor is { } floor ? new(LostVotes, floor.Number) : null,
            protocol.ClockDifference is { } others ? new(WrongClock, -Seconds(others)) : null,
            lag > MaxLag ? new(Behind, lag) : null,
            report.Busy is { } busy && busy.For >= StateMachine.HangDetector.Threshold ? new(NoProgress, Seconds(busy.For)) : null,
            report.Stalled is { } stalled ? new(Stalled, Seconds(stalled)) : null,
        ];
    }

    /// <summary>If the replica's owner is a member, only its share counts. Otherwise one member could degrade the hosts of all.</summary>
    private static Finding?[] OfResponses(NodeFacts facts, IReadOnlyList<StateMachine.ResponseShare> shares)
    {
        var owner = facts.Epoch.Limits.Owners.Of(facts.Self)?.Id;
        var isMember = shares.Any(share => share.Owner == owner);
        return
        [
            facts.WouldMoveToDisk ? new(StateInMemory) : null,
            shares.Where(share => share.IsNearlyFull && (!isMember || share.Owner == owner)).ToList() is [var full, ..]
                ? new(ResponsesNearlyFull, full.Used, full.Limit)
                {
                    Detail = $"{facts.Names.Of(full.Owner) ?? full.Owner} (commands: {full.Commands})",
                }
                : null,
        ];
    }

    private static Finding? OfValues(ValueReport values) => values.Problems.Count > 0
        ? new(PrivateValuesDegraded, values.Missing) { Detail = string.Join("; ", values.Problems.Take(MaxValueProblems)) }
        : values.Missing > 0 ? new(PrivateValuesDegraded, values.Missing) : null;

    private static bool IsStarting(NodeReport report) => report.Protocol is null || report.Busy is { IsStarting: true };

    private static long Seconds(TimeSpan span) => (long)Math.Round(span.TotalSeconds);

    private Verdict Judge()
    {
        // All replicas run the same commands, so those that are stuck here count as stuck everywhere.
        var stuck = Findings.Where(own => own.Impact == Impact.Stuck).ToList();
        var seen = Verdict.Of(facts.Epoch.Committee, [.. Validators.Select(one => (IReadOnlyList<Finding>)[.. one.Findings, .. stuck])]);
        return seen with { Code = MayBeCutOff || facts.IsRemoved ? VerdictCode.Unknown : seen.Code, IsOfOneReplica = true };
    }

    private IEnumerable<Finding> About(ReplicaId validator)
    {
        Finding?[] findings =
        [
            .. validator == facts.Self ? Findings : [],
            validator == facts.Self || Report?.Heard.Contains(validator) == true ? null
                : Report?.Foreign.Contains(validator) == true ? new(OtherHistory)
                : new(Report?.Connected.Contains(validator) == true ? Silent : Disconnected, MayBeCutOff ? Unheard : null),
            Report?.Status.Equivocators.Contains(validator) == true ? new(Equivocated) : null,
            Report?.Status.SlowValidators.Contains(validator) == true ? new(Slow) : null,
        ];
        return findings.OfType<Finding>();
    }
}
