using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using static HotStuff.Client.ReplicaCondition;

namespace HotStuff.CommandLine;

/// <summary>Whether a chain can commit commands.</summary>
internal enum ChainVerdict
{
    Healthy,
    Degraded,
    Halted,

    /// <summary>Too few validators answer or make progress, but none reports a problem. The network may be slow.</summary>
    Unknown,
}

/// <summary>A chain's health, from the answers of its validators.</summary>
/// <remarks>
/// An answer counts only for its sender, so f liars leave a quorum ready. They cannot make up a quorum either: it includes an honest
/// replica, which is not ready while it hears from too few peers, or while its commands are not committed. A replica needs half a
/// minute to be sure of that, so one with work must also show progress since the <paramref name="earlier"/> answers.
/// </remarks>
internal sealed class ChainHealth(ChainStatus chain, OwnerNames names, ChainStatus? earlier = null)
{
    private readonly Committee _committee = chain.Configuration.Committee;

    private readonly List<(ReplicaId Replica, ReplicaCondition Condition)> _faults =
    [
        .. chain.Configuration.Validators
            .Zip(chain.Replicas, (one, status) => (one.Replica, Condition: Observe(status, chain, earlier)))
            .Where(one => one.Condition != Ready),
    ];

    public ChainStatus Chain => chain;

    public OwnerNames Names => names;

    /// <summary>This machine's time before the question and after the last answer. A correct clock has answered in between.</summary>
    public (DateTimeOffset From, DateTimeOffset To)? Asked { get; init; }

    public ChainVerdict Verdict => _faults.Count == 0 ? ChainVerdict.Healthy
        : ReadyCount >= _committee.Quorum ? ChainVerdict.Degraded
        : ReadyCount + WaitingCount >= _committee.Quorum ? ChainVerdict.Unknown
        : _faults.TrueForAll(fault => fault.Condition is NoAnswer or NoProgress) ? ChainVerdict.Unknown
        : ChainVerdict.Halted;

    /// <summary>Whether the verdict may improve by itself within seconds.</summary>
    public bool MayImprove => Verdict == ChainVerdict.Halted
        ? _faults.Exists(fault => fault.Condition is Starting or Recovering or Blank)
        : WaitingCount > 0;

    private int WaitingCount => _faults.Count(fault => fault.Condition == NoProgress);

    private int ReadyCount => _committee.Size - _faults.Count;

    /// <summary>A faulty replica can begin an approved epoch before its new validators run. No answer says whether they have.</summary>
    private IEnumerable<ReplicaId> AwaitedNewcomers => ReadyCount < _committee.Quorum && chain.Replicas.Any(status => status is not null)
        && chain.Epochs?.Find(new Epoch(_committee.Epoch.Number - 1)) is { } before
            ? _faults.Where(fault => fault.Condition == NoAnswer).Select(fault => fault.Replica).Except(before.Committee.Validators)
            : [];

    /// <summary>The condition of a validator or observer.</summary>
    public static ReplicaCondition ConditionOf(NodeStatus? status, ChainStatus chain) => status switch
    {
        null => NoAnswer,
        { IsStopping: true } => Stopping,
        _ when status.Epoch < chain.Configuration.Epoch => NotInEpoch,
        { DivergedAt: not null } => Diverged,
        _ => status.Condition,
    };

    /// <summary>The condition of a validator or observer, including a lack of progress.</summary>
    public ReplicaCondition Observe(NodeStatus? status) => Observe(status, chain, earlier);

    /// <summary>Whether f+1 other validators find a member slow, so that an honest one does.</summary>
    public bool IsSlow(ReplicaId member) =>
        chain.Replicas.Count(one => one is not null && one.Replica != member && one.SlowValidators.Contains(member))
            >= _committee.OneHonest;

    /// <summary>The verdict, and a line for each kind of fault.</summary>
    public IEnumerable<string> Lines()
    {
        var verb = Verdict == ChainVerdict.Unknown && WaitingCount == 0 ? "answer" : "are ready";
        yield return $"{Verdict}: {ReadyCount} of {_committee.Size} replicas {verb}, and a commit needs {_committee.Quorum}.";
        foreach (var same in _faults.GroupBy(fault => Describe(fault.Replica, fault.Condition), fault => fault.Replica))
            yield return $"  {names.Labels(same)}: {same.Key}";
        // Replicas compare their clocks only through proposals, which are rare while the chain is halted.
        if (DescribeClocks("ahead of", one => one.Clock - Asked?.To) is { } ahead)
            yield return ahead;
        if (DescribeClocks("behind", one => Asked?.From - one.Clock) is { } behind)
            yield return behind;
        foreach (var awaited in AwaitedNewcomers)
        {
            yield return $"  {names.Label(awaited)} is a new validator in epoch {_committee.Epoch.Number}: "
                + "if it has never run, start it with that epoch's file";
        }

        if (names.Labels(_committee.Validators.Where(IsSlow)) is { Length: > 0 } slow)
            yield return $"  {slow}: slow as a leader; see \"A replica is slow\" in docs/operate/troubleshooting.md";
    }

    /// <summary>Why <c>status</c> fails, in one line; null if it succeeds.</summary>
    public string? Failure()
    {
        if (chain.Replicas.OfType<NodeStatus>().Where(status => status.DivergedAt is not null).ToList() is [_, ..] diverged)
        {
            return string.Join(", ", diverged.Select(one => $"{names.Label(one.Replica)} diverged at block {one.DivergedAt!.Value.Number}"))
                + ": see \"The state machine is not deterministic\" in docs/operate/troubleshooting.md";
        }

        var unanswered = _faults.Count(fault => fault.Condition == NoAnswer);
        return Verdict == ChainVerdict.Halted ? $"the chain is halted: see {Advice()}"
            : unanswered > 0 ? $"{unanswered} of {_committee.Size} replicas do not answer"
            : Verdict == ChainVerdict.Unknown ? $"the chain makes no progress: if that lasts, see {Advice()}"
            : null;
    }

    // A restore can lose commands, so liars must not be able to recommend one.
    private string Advice() => IsConfirmed(Blank) ? Cluster.BlankAdvice.Manual
        : IsConfirmed(Hung) ? NamedRequest.Manual
        : IsConfirmed(LostVotes) ? "\"Power failure\" in docs/operate/troubleshooting.md"
        : "\"Nothing is committed\" in docs/operate/troubleshooting.md";

    private bool IsConfirmed(ReplicaCondition condition) => _faults.Count(fault => fault.Condition == condition) >= _committee.OneHonest;

    private string Describe(ReplicaId replica, ReplicaCondition condition) =>
        (condition, chain.Replicas.FirstOrDefault(one => one?.Replica == replica)) switch
        {
            (NoAnswer, null) => FaultWords.Of(chain.LinkFailures.GetValueOrDefault(replica)),
            (Hung, { Hung: { } request }) => $"{request} does not return",
            // A quorum runs, so the network is at fault. The count singles out a replica that is cut off.
            (TooFewPeers, { } status) when chain.Replicas.Count(one => one is not null) >= _committee.Quorum =>
                $"{FaultWords.Of(condition)} ({status.PeersProven} of {_committee.Size - 1}); {FaultWords.CheckPeers}",
            _ => FaultWords.Of(condition),
        };

    private string? DescribeClocks(string direction, Func<NodeStatus, TimeSpan?> offset) =>
        chain.Replicas.OfType<NodeStatus>().Where(one => offset(one) > ReplicaOptions.DefaultClockTolerance).ToList() is [_, ..] wrong
            ? $"  {names.Labels(wrong.Select(one => one.Replica))}: the clock is at least {(long?)wrong.Min(offset)?.TotalSeconds} s "
                + $"{direction} this machine's; {FaultWords.SynchronizeClocks}"
            : null;

    private static ReplicaCondition Observe(NodeStatus? status, ChainStatus now, ChainStatus? earlier)
    {
        var before = earlier?.Replicas.FirstOrDefault(one => one?.Replica == status?.Replica);
        var isStuck = HasWork(status) && HasWork(before) && ProgressOf(status!) == ProgressOf(before!);
        return ConditionOf(status, now) is var own && own == Ready && isStuck ? NoProgress : own;

        // Empty blocks do not help a command that waits.
        (Epoch, long) ProgressOf(NodeStatus one) =>
            (one.Epoch, before!.PendingCommands > 0 ? one.CommandsExecuted + one.Duplicates : one.Executed.Number);

        bool HasWork(NodeStatus? one) =>
            one is not null && (one.PendingCommands > 0 || one.Committed > one.Executed || one.Epoch > now.Configuration.Epoch);
    }
}
