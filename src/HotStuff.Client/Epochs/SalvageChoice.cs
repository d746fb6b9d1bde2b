using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client;

/// <summary>The operators' decisions about a salvage: its block, its view, and whether to approve that view.</summary>
internal static class SalvageChoice
{
    private static readonly TimeSpan MaxAhead = TimeSpan.FromDays(1);
    private static readonly TimeSpan MaxAge = TimeSpan.FromDays(30);

    /// <summary>The reports of the validators that are in the current epoch.</summary>
    public static List<NodeStatus> ReportsOf(ChainStatus status) =>
        [.. status.Replicas.OfType<NodeStatus>().Where(replica => replica.Epoch == status.Configuration.Epoch)];

    /// <summary>Why no salvage can be drafted from these reports; null if one can.</summary>
    public static string? WhyNot(ChainStatus status)
    {
        var (count, committee) = (ReportsOf(status).Count, status.Configuration.Committee);
        return count >= committee.Quorum
            ? null
            : $"{count} of {committee.Size} replicas respond, "
                + $"but {committee.Quorum} are needed to find the highest surviving block: start the others";
    }

    /// <summary>The highest certificate that is valid in the current epoch; null if none is.</summary>
    public static QuorumCertificate? Highest(ChainStatus status, IEnumerable<QuorumCertificate?> offered) => offered
        .OfType<QuorumCertificate>()
        .OrderByDescending(certificate => certificate.Step)
        .FirstOrDefault(certificate => status.Epochs?.History.Latest.Verify(new Unverified<QuorumCertificate>(certificate)).Value != null);

    /// <summary>The reports of the replicas that wait after a restore, if f+1 do; otherwise null.</summary>
    public static List<NodeStatus>? Restored(List<NodeStatus> reports, Committee committee) =>
        reports.FindAll(IsRestored) is var restored && restored.Count >= committee.OneHonest ? restored : null;

    /// <summary>The replicas that report a block, if they may all be faulty; otherwise null.</summary>
    public static List<ReplicaId>? OnlyHolders(List<NodeStatus> reports, BlockId block, Committee committee) =>
        reports.FindAll(replica => replica.HighestCertified?.Block == block) is var holders && holders.Count < committee.OneHonest
            ? holders.ConvertAll(replica => replica.Replica)
            : null;

    /// <summary>After a restore the decision is exact, so that no old disk can extend the history.</summary>
    /// <remarks>It names the restores that the replicas report, so that it cannot be used after a later one.</remarks>
    public static Salvage Decide(View view, QuorumCertificate from, bool isRestore, IEnumerable<NodeStatus>? reports = null) =>
        new(view, from) { IsExact = isRestore, Restores = new((reports ?? []).Where(IsRestored).Select(report => report.Floor!.Value)) };

    /// <summary>The replicas that a decision is for, according to their reports.</summary>
    public static IEnumerable<ReplicaId> Followers(Salvage decision, ChainStatus status)
    {
        return After(After(others: 0).Count());

        IEnumerable<ReplicaId> After(int others) =>
            from report in ReportsOf(status)
            let reached = report.HighestCertified is { } highest && highest.Statement.Epoch == report.Epoch ? highest.View : View.Genesis
            where decision.MayBeFollowed(IsRestored(report) ? report.Floor : null, status.Configuration.Committee, others, reached)
            select report.Replica;
    }

    /// <summary>Why a member must not approve a salvage, given the blocks that it has restored; null if it may.</summary>
    /// <remarks>A restored replica would fetch the blocks up to a later one, including those that its member meant to undo.</remarks>
    public static string? WhyNotOwnBlock(Salvage decision, ChainStatus status, IEnumerable<ReplicaId> own) => (
        from report in status.Replicas.OfType<NodeStatus>()
        where own.Contains(report.Replica) && IsRestored(report)
            && report.HighestCertified is { } restored && restored.View < Salvage.FirstView && restored.Block != decision.From.Block
        select $"this salvage continues from another block than the one to which you have restored {report.Replica}, so nothing "
            + "was signed: have it drafted from the copies and the height on which the members agree, or restore again from those")
        .FirstOrDefault();

    /// <summary>Warns an approver of what its own replicas have beyond the block of a salvage.</summary>
    public static IEnumerable<string> LossesOf(Salvage decision, ChainStatus status, IEnumerable<ReplicaId> own) =>
        from report in ReportsOf(status)
        let view = report.HighestCertified?.View
        where own.Contains(report.Replica) && report.Epoch == decision.From.Statement.Epoch
            && view > decision.From.View && view < Salvage.FirstView && decision.IsExact
        select $"warning: your replica {report.Replica} has later blocks, up to view {view.GetValueOrDefault().Number}, which will be lost";

    /// <summary>The time as a view, unless a wrong clock has taken f+1 replicas beyond it in a restore or an earlier salvage.</summary>
    public static View ViewFor(ChainStatus status, DateTimeOffset now) =>
        new(Math.Max(Salvage.ViewAt(now).Number, Reached(status) + Salvage.Views));

    /// <summary>
    /// Why an operator must not approve a salvage's view; null if it may, or for another change. With a <paramref name="status"/>, a view
    /// in the future is accepted if the replicas need it.
    /// </summary>
    public static string? WhyNotApprove(NextEpoch next, DateTimeOffset now, ChainStatus? status)
    {
        if (next.Configuration.Salvage is not { View: var view })
            return null;
        var needed = status is null ? Salvage.ViewAt(now) : ViewFor(status, now);
        var distance = view.Number > needed.Number + (long)MaxAhead.TotalMicroseconds ? "more than a day ahead of"
            : view < Salvage.ViewAt(now - MaxAge) ? $"more than {MaxAge.Days} days behind"
            : null;
        return distance is null
            ? null
            : $"its salvage resumes in view {PlainTerms.AsTime(view)}, {distance} this machine's clock, so nothing was signed: "
                + "check the clock, or draft again with hotstuff epoch salvage";
    }

    /// <summary>Like <see cref="WhyNotApprove"/>. It asks the replicas only if the clock alone does not justify the view.</summary>
    public static async Task<string?> WhyNotApproveAsync(
        NextEpoch next, DateTimeOffset now, IEpochReplicas? replicas, CancellationToken cancellation)
    {
        var reason = WhyNotApprove(next, now, status: null);
        return reason is null || replicas is null ? reason : WhyNotApprove(next, now, await replicas.AskAsync(next: null, cancellation));
    }

    // A restore sets the floor far above the view, and a salvage that does not begin skips far beyond the floor. Votes that were lost
    // during a salvage set a floor near the view instead.
    public static bool IsRestored(NodeStatus replica) => replica.Floor is { } floor && floor >= Salvage.FirstView
        && (replica.View < Salvage.FirstView || replica.View.Number - floor.Number > Salvage.Views / 2);

    private static long Reached(ChainStatus status) => ReportsOf(status)
        .Select(replica => Math.Min(Math.Max(replica.View.Number, replica.Floor?.Number ?? 0), EpochRules.LastSalvageView.Number))
        .OrderDescending()
        .ElementAtOrDefault(status.Configuration.Committee.MaxFaulty);
}
