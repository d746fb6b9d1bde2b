using System.Globalization;
using HotStuff.Consensus;

namespace HotStuff.Offline;

/// <summary>Tells the owners what each copy proves, and what a restore keeps and loses.</summary>
internal sealed class RestoreReport(RestorePlan plan)
{
    public static string Position(Height height, DateTimeOffset? time) => $"height {height.Number}"
        + (time is { } known ? string.Create(CultureInfo.InvariantCulture, $" ({known.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC)") : "");

    /// <summary>A line for each copy, one for the state, and the warnings.</summary>
    public IEnumerable<string> Findings() =>
    [
        .. plan.Copies.Select(Describe),
        plan.Start.Copy is { } source
            ? $"The state comes from the checkpoint at height {plan.Start.Height.Number} in {source.Name}, and from the later blocks."
            : "The state comes from executing all blocks since height 1.",
        .. plan.Copies.Select(copy => copy.Problem).Concat(Doubts()).OfType<string>().Select(problem => $"warning: {problem}"),
    ];

    /// <summary>What it means to continue a lost chain. The review of the salvage names the same block.</summary>
    public IEnumerable<string> Consequences()
    {
        var (head, last, top) = (plan.History.Head, plan.History.Last, plan.Descent.Top);
        yield return $"The chain will continue from block {last.Id.Hash} of view {last.View.Number}, at height {last.Height.Number}.";
        yield return $"All commands up to {Position(head.Height, head.Time)} are kept. "
            + "Every later one is lost, even if it was acknowledged.";
        yield return top.Height > last.Height
            ? $"This gives up {plan.Descent.DroppedCommands} commands that the copies have, up to {Position(top.Height, top.Time)}."
            : "No copy can show that the chain ended there, so name the copies of all members.";
        if (plan.WhyNotNewest is not null)
            yield return "The commands of the newer copy that cannot be restored are lost too.";
        yield return "Idempotency keys of lost commands are free again, and timers that fired since then fire again.";
        // Only the service's program knows whether it has private values.
        if (plan.History.Epochs.Latest.Limits is { Authorities: not null, TypedFormat: >= 5 } limits
            && !MachineNames.IsBuiltIn(limits.StateMachine ?? ""))
            yield return "If the service has private values, keep data-private: no copy has them. Those of lost commands are set aside.";
        if (last.Epoch < plan.Epochs.Latest.Epoch)
        {
            yield return $"warning: this gives up all epochs after epoch {last.Epoch.Number}, and the chain had reached "
                + $"{plan.Epochs.Latest.Epoch.Number}. Members must approve with the keys that they had then, and reset their signers";
        }

        foreach (var line in plan.Losses.Concat(plan.Carried.Describe()))
            yield return line;
    }

    private string Describe(ChainCopy copy)
    {
        if (plan.HeadOf(copy) is not { } head)
            return $"{copy.Name}: proves no block";
        var top = plan.Descent.Top;
        var verdict = head.Id == top.Id ? (plan.WhyNotNewest is null ? "the newest" : "the newest that can be restored")
            : plan.Descent.Passes(head.Id) ? $"older by {top.Height.Number - head.Height.Number} blocks"
            : plan.WhyNotHead(head) is { } why ? $"its end is not used, because {why}"
            : head.Rank.CompareTo(top.Rank) > 0 ? "newer, but not usable with these copies, so keep it"
            : head.Height < plan.Descent.Bottom ? "older, and not connected to the newest"
            : "ends in a fork that was not committed";
        return $"{copy.Name}: epoch {head.Epoch.Number}, view {head.Certificate.View.Number}, "
            + $"{Position(head.Height, head.Time)}: {verdict}";
    }

    private IEnumerable<string?> Doubts()
    {
        yield return plan.WhyNotNewest;
        yield return plan.Contradiction;
        foreach (var copy in plan.Copies.Where(copy => copy.LostRevocations > plan.LostRevocations))
            yield return $"{copy.Name} claims {copy.LostRevocations} lost revocations, but proves none: add the copies that it came from";
        if (plan.History.HasUnconfirmedState)
            yield return $"only retired keys certify the state in {plan.Start.Copy!.Name}, so use it only if you trust its source";
        if (plan.Descent.Closing is { } closing)
            yield return $"block {closing.Height.Number} was to end the epoch. If the next one began, the chain gets two histories";
        if (plan.Archived?.Next is { } missing && missing < plan.Start.Height)
            yield return $"these archives lack the blocks {missing.Number} to {plan.Start.Height.Number - 1}, which an audit needs";
    }
}
