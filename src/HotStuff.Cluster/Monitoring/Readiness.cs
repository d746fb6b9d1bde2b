using System.Globalization;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>A replica's own view of its readiness.</summary>
/// <param name="Problem">Why it is not ready, in one line; null if it is.</param>
internal sealed record Readiness(FormattableString? Problem)
{
    /// <summary>Allowed lag of execution behind commits, in blocks, and of commits behind certificates, in views.</summary>
    public const int MaxLag = 100;

    public static Readiness Ready { get; } = new(Problem: null);

    public bool IsReady => Problem is null;

    public string? Reason => Problem?.ToString(CultureInfo.InvariantCulture);

    /// <summary>The reason without the numbers in it, which keep changing.</summary>
    public string? Kind => Problem?.Format;

    /// <summary>Assesses a node. A null report means that the node did not respond.</summary>
    public static Readiness Of(IOperatedNode node, NodeReport? report) => new(ProblemOf(node, report));

    private static FormattableString? ProblemOf(IOperatedNode node, NodeReport? report)
    {
        if (node.IsPaused)
            return $"an operator paused it";
        if (node.SignerProblem is { } problem)
            return $"{problem}";
        if (report is null)
            return $"it does not answer";
        if (report.Protocol is not { } protocol)
            return $"it is starting";

        var status = report.Status;
        if (status.DivergedAt is { } diverged)
            return $"it diverged from other replicas at block {diverged.Number}";
        var committee = node.Configuration.Committee;
        var isObserver = node.Configuration.FindObserver(node.Self) is not null;
        if (node is IEpochNode { IsRemovedObserver: true })
            return $"it was removed as an observer, and receives no more blocks";
        if (!committee.Contains(node.Self) && !isObserver)
            return $"it is no validator of epoch {committee.Epoch.Number}, and only follows the chain";
        // An observer needs only one honest source.
        var needed = isObserver ? committee.OneHonest : committee.Quorum - 1;
        if (status.PeersProven < needed)
            return $"{status.PeersProven} peers have proven who they are, {needed} are needed";
        if (protocol.IsRemembering)
            return $"it asks the others what it signed before, and votes for nothing until they have answered";
        if (protocol.Floor >= Salvage.FirstView)
            return $"it was restored with the whole chain, and waits for the owners to approve a salvage";
        if (protocol.Floor is { } floor)
            return $"it has forgotten votes, and votes again when there is a certificate above view {floor.Number}";
        if (protocol.ClockDifference is { } others && others > TimeSpan.Zero)
            return $"its clock is {others.TotalSeconds:0} s behind those of the others";
        if (protocol.ClockDifference is { } own)
            return $"its clock is {-own.TotalSeconds:0} s ahead of those of the others";
        var unexecuted = status.Committed.Number - status.Executed.Number;
        if (unexecuted > MaxLag)
            return $"{unexecuted} committed blocks are not executed";
        var behind = status.HighQcView.Number - protocol.CommittedView.Number;
        if (behind > MaxLag)
            return $"the last committed block is {behind} views behind the highest certificate";
        if (report.Stalled is { } stalled)
            return $"commands have waited for {stalled.TotalSeconds:0} s, and nothing was committed";
        return null;
    }
}
