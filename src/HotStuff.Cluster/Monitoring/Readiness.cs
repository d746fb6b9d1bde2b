using System.Globalization;
using HotStuff.Client;
using static HotStuff.Client.ReplicaCondition;

namespace HotStuff.Cluster;

/// <summary>A replica's own view of its readiness.</summary>
/// <param name="Problem">Why it is not ready, in one line; null if it is.</param>
/// <param name="Condition">The same as a code, for clients.</param>
internal sealed record Readiness(FormattableString? Problem, ReplicaCondition Condition = NotReady)
{
    /// <summary>Allowed lag of execution behind commits, in blocks, and of commits behind certificates, in views.</summary>
    public const int MaxLag = 100;

    public static Readiness Ready { get; } = new(Problem: null, ReplicaCondition.Ready);

    public bool IsReady => Problem is null;

    public string? Reason => Problem?.ToString(CultureInfo.InvariantCulture);

    /// <summary>The reason without the numbers in it, which keep changing.</summary>
    public string? Kind => Problem?.Format;

    /// <summary>Assesses a node. A null report means that the node did not respond.</summary>
    public static Readiness Of(IOperatedNode node, NodeReport? report)
    {
        if (node.IsPaused)
            return new($"an operator paused it", Paused);
        if (node.SignerProblem is { } problem)
            return new($"{problem}", NoSigner);
        if (report is null)
            return new($"it does not answer", NoAnswer);
        if (report.Busy is { Hung: { } request } hang)
            return new($"{request} has been running for {hang.For.TotalSeconds:0} s", Hung);
        if (report.Protocol is not { } protocol || report.Busy is { IsStarting: true })
            return new($"it is starting", Starting);

        var status = report.Status;
        if (status.DivergedAt is { } diverged)
            return new($"it diverged from other replicas at block {diverged.Number}", Diverged);
        if (protocol.Dispute is { } dispute)
            return new($"{dispute}");
        var committee = node.Configuration.Committee;
        var isObserver = node.Configuration.FindObserver(node.Self) is not null;
        if (node is IEpochNode { IsRemoved: true })
            return new($"it was removed from the chain, and receives no more blocks", NotInEpoch);
        if (!committee.Contains(node.Self) && !isObserver)
            return new($"it is no validator of epoch {committee.Epoch.Number}, and only follows the chain", NotInEpoch);
        // An observer needs only one honest source.
        var needed = isObserver ? committee.OneHonest : committee.Quorum - 1;
        if (status.PeersProven < needed)
        {
            return new(
                $"{status.PeersProven} peers have proven who they are, {needed} are needed; check that they run and can dial this node",
                TooFewPeers);
        }

        if (protocol.IsBlank)
            return new($"it started without data, and too few replicas have theirs: {BlankAdvice.For(protocol.MayFound)}", Blank);
        if (protocol.IsRemembering)
            return new($"it asks the others what it signed before, and votes for nothing until they have answered", Recovering);
        if (protocol.Floor is { } floor)
            return new($"it has forgotten votes, and votes again when there is a certificate above view {floor.Number}", LostVotes);
        if (protocol.ClockDifference is { } others && others > TimeSpan.Zero)
            return new($"its clock is {others.TotalSeconds:0} s behind those of the others", WrongClock);
        if (protocol.ClockDifference is { } own)
            return new($"its clock is {-own.TotalSeconds:0} s ahead of those of the others", WrongClock);
        var unexecuted = status.Committed.Number - status.Executed.Number;
        if (unexecuted > MaxLag)
            return new($"{unexecuted} committed blocks are not executed", Behind);
        var behind = status.HighQcView.Number - protocol.CommittedView.Number;
        if (behind > MaxLag)
            return new($"the last committed block is {behind} views behind the highest certificate", Behind);
        if (report.Busy is { } busy && busy.For >= StateMachine.HangDetector.Threshold)
            return new($"its state machine has been busy for {busy.For.TotalSeconds:0} s", NoProgress);
        if (report.Stalled is { } stalled)
            return new($"commands have waited for {stalled.TotalSeconds:0} s, and nothing was committed", Stalled);
        return Ready;
    }

    /// <summary>The condition for clients. It includes silent peers, which may tell the same client that they are ready.</summary>
    public static ReplicaCondition ConditionOf(IOperatedNode node, NodeReport report)
    {
        var committee = node.Configuration.Committee;
        var heard = committee.Validators.Count(id => id == node.Self || report.Hears(id));
        var own = Of(node, report);
        return own.IsReady && committee.Contains(node.Self) && heard < committee.Quorum ? SilentPeers : own.Condition;
    }
}
