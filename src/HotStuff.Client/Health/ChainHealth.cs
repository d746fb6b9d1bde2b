using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using static HotStuff.Client.ReplicaCondition;

namespace HotStuff.Client;

/// <summary>What <c>hotstuff status</c> shows: the findings that the replicas report, and those that only their caller can make.</summary>
/// <remarks>
/// An answer counts only for its sender, so f liars leave a quorum ready. They cannot make up a quorum either: it includes an honest
/// replica, which is not ready while it hears from too few peers, or while its commands are not committed. A replica needs half a
/// minute to be sure of that, so one with work must also show progress since the <paramref name="earlier"/> answers.
/// </remarks>
internal sealed class ChainHealth(ChainStatus chain, OwnerNames names, ChainStatus? earlier = null)
{
    private readonly Committee _committee = chain.Configuration.Committee;

    public ChainStatus Chain => chain;

    public OwnerNames Names => names;

    /// <summary>This machine's time before the question and after the last answer. A correct clock has answered in between.</summary>
    public (DateTimeOffset From, DateTimeOffset To)? Asked { get; init; }

    public Verdict Verdict => field ??= Verdict.Of(_committee, [.. Validators.Select(one => one.Findings)]);

    /// <summary>Whether the verdict may improve by itself within seconds.</summary>
    public bool MayImprove => Verdict.Commits == false ? With(Starting, Recovering, Blank).Any() : With(NoProgress).Any();

    private List<(ReplicaId Replica, IReadOnlyList<Finding> Findings)> Validators =>
        field ??= [.. _committee.Validators.Zip(chain.Replicas, (replica, status) => (replica, FindingsOf(replica, status)))];

    /// <summary>The findings about a validator or an observer. Those that fail readiness come first.</summary>
    public IReadOnlyList<Finding> FindingsOf(ReplicaId replica, NodeStatus? status) =>
        [.. (status is null ? Unanswered(replica) : Answered(status)).Concat(Accusations(replica)).OrderBy(one => !one.FailsReadiness)];

    /// <summary>The verdict, and a line for each finding with the replicas that have it.</summary>
    public IEnumerable<string> Lines()
    {
        var verb = Verdict.Commits is null && !With(NoProgress).Any() ? "answer"
            : Validators.Count(one => !one.Findings.Any(finding => finding.FailsReadiness)) < Verdict.Working ? "vote"
            : "are ready";
        yield return $"{Verdict.Headline}: {Verdict.Working} of {_committee.Size} replicas {verb}, and a commit needs {_committee.Quorum}.";
        // The verdict does not depend on observers, but a member without a vote holds private values too.
        var notices = chain.Observers.Select(one => one.Status).OfType<NodeStatus>()
            .SelectMany(one => one.Findings.Where(finding => !finding.FailsReadiness).Select(finding => (one.Replica, Finding: finding)));
        var all = Validators.SelectMany(one => one.Findings.Select(finding => (one.Replica, Finding: finding))).Concat(notices);
        foreach (var same in all.OrderBy(one => !one.Finding.FailsReadiness).GroupBy(one => one.Finding.ToString(), one => one.Replica))
            yield return $"  {names.Labels(same)}: {same.Key}";
    }

    /// <summary>Why <c>status</c> fails, in one line; null if it succeeds.</summary>
    public string? Failure()
    {
        if (Verdict.Commits == false)
            return $"the chain is halted: {Verdict.NextStep}";
        if (With(Diverged, OtherHistory).ToList() is [_, ..] apart)
            return string.Join("; ", apart.Select(one => $"{names.Label(one.Replica)}: {one.Finding.Text}"));
        var unanswered = Validators.Zip(chain.Replicas).Count(one => one.Second is null || one.Second.Has(NoAnswer));
        return unanswered > 0 ? $"{unanswered} of {_committee.Size} replicas do not answer"
            : Verdict.Commits is null ? $"the chain makes no progress: {Verdict.NextStep}"
            : null;
    }

    private IEnumerable<(ReplicaId Replica, Finding Finding)> With(params ReplicaCondition[] codes) =>
        Validators.SelectMany(one => one.Findings.Where(finding => codes.Contains(finding.Code)).Select(finding => (one.Replica, finding)));

    private IEnumerable<Finding> Unanswered(ReplicaId replica)
    {
        yield return chain.LinkFailures.GetValueOrDefault(replica) switch
        {
            _ when chain.InOtherHistory.Contains(replica) => new(OtherHistory),
            { Refusal.Text: RefusalTexts.NoSigner } => new(NoSigner),
            { Refusal: { } refusal } => new(NoAnswer, (long)refusal.Reason),
            var failure => new(NoAnswer) { Detail = failure?.NetworkError },
        };

        // A faulty replica can begin an approved epoch before its new validators run. No answer says whether they have.
        if (chain.Replicas.Count(status => status?.Findings.Any(one => one.FailsReadiness) == false) < _committee.Quorum
            && chain.Replicas.Any(status => status is not null)
            && _committee.Contains(replica)
            && chain.Epochs?.Find(new Epoch(_committee.Epoch.Number - 1))?.Committee.Contains(replica) == false)
            yield return new(NewValidator, _committee.Epoch.Number);
    }

    private IEnumerable<Finding> Answered(NodeStatus status)
    {
        var own = status.Findings.ToList();
        if (chain.InOtherHistory.Contains(status.Replica))
            own.Insert(0, new(OtherHistory));
        else if (status.Epoch < chain.Configuration.Epoch && !status.Has(OtherHistory))
            own.Insert(0, new(NotInEpoch));
        if (!own.Exists(finding => finding.PreventsWork) && IsStuck(status))
            own.Insert(0, new(NoProgress));
        // Replicas compare their clocks only through proposals, which are rare while the chain is halted.
        if (status.Clock - Asked?.To is { } ahead && ahead > ReplicaOptions.DefaultClockTolerance)
            own.Add(new(ClockDiffers, (long)ahead.TotalSeconds));
        if (Asked?.From - status.Clock is { } behind && behind > ReplicaOptions.DefaultClockTolerance)
            own.Add(new(ClockDiffers, -(long)behind.TotalSeconds));
        return own.DistinctBy(finding => finding.Code);
    }

    /// <summary>What f+1 other validators say, so that an honest one does.</summary>
    private IEnumerable<Finding> Accusations(ReplicaId replica)
    {
        var others = chain.Replicas.OfType<NodeStatus>().Where(one => one.Replica != replica && _committee.Contains(replica)).ToList();
        if (others.Count(one => one.Equivocators.Contains(replica)) >= _committee.OneHonest)
            yield return new(Equivocated);
        if (others.Count(one => one.SlowValidators.Contains(replica)) >= _committee.OneHonest)
            yield return new(Slow);
    }

    private bool IsStuck(NodeStatus status)
    {
        return earlier?.Replicas.FirstOrDefault(one => one?.Replica == status.Replica) is { } before
            && HasWork(status) && HasWork(before) && ProgressOf(status, before) == ProgressOf(before, before);

        // Empty blocks do not help a command that waits.
        static (Epoch, long) ProgressOf(NodeStatus one, NodeStatus before) =>
            (one.Epoch, before.PendingCommands > 0 ? one.CommandsExecuted + one.Duplicates : one.Executed.Number);

        bool HasWork(NodeStatus one) => one.PendingCommands > 0 || one.Committed > one.Executed || one.Epoch > chain.Configuration.Epoch;
    }
}
