using HotStuff.Client;
using HotStuff.Configuration;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Offline;
using HotStuff.Storage;
using static HotStuff.Mutations.Tests.StorySearch;

namespace HotStuff.Mutations.Tests;

/// <summary>Runs the decisions of <c>restore</c>, <c>epoch salvage</c> and <c>epoch approve</c>, and checks what they tell a member.</summary>
internal sealed class StoryOperators(StoryChain chain)
{
    private readonly Dictionary<(Moment, Moment?, EpochChain, EpochChain), CarriedKeys?> _plans = [];
    private readonly Dictionary<(Moment, string, Salvage), NextEpoch> _drafts = [];
    private readonly HashSet<(Moment, Moment)> _compared = [];

    public bool Restores(Member member, Moment copy)
    {
        var succeeds = Plan(member, copy, further: null) is not null;
        var isContradicted = Remembered(member).ForkWith(copy.Epochs) is not null;
        Check(!(succeeds && isContradicted), "OwnKnowledge", () => $"a member that remembers {member.Memory} restores {copy}");
        Check(succeeds || isContradicted, "Restores", () => $"{copy} cannot be restored");
        return succeeds;
    }

    /// <summary>Whatever copy a member has, <c>restore</c> and <c>epoch approve</c> warn if continuing from a moment loses its commands.</summary>
    public void CheckWarnings(Story story, Moment from)
    {
        foreach (var own in story.Head.Path.Where(own => own.Path.Any(one => one.IsCommand && !from.Includes(one))))
        {
            if (!_compared.Add((from, own)))
                continue;
            var warnings = new OwnKnowledge { Copies = [chain.BackupOf(own)] }.Losses(chain.Genesis, from.Epochs, from.Certificate, WorkProgress.None);
            Check(warnings.Any(line => line.Contains("will be lost", StringComparison.Ordinal)), "Told", () => $"{from} loses {own} in silence");
        }
    }

    /// <summary>The salvages that a restored member can draft from its copy and any further one, and that the others approve.</summary>
    public IEnumerable<NextEpoch> Drafts(Story story, Member drafter, DateTimeOffset now, TimeSpan clockError)
    {
        var from = drafter.Disk;
        var status = new ChainStatus(from.Epochs.Latest, [.. story.Members.Select((member, i) => Report(member, i, from)), null]);
        var view = SalvageChoice.ViewFor(status, now + clockError);
        var decision = SalvageChoice.Decide(view, from.Certificate, isRestore: true, SalvageChoice.ReportsOf(status));
        foreach (var further in story.Past.Where(other => HasLaterKeys(other, from)).Prepend(null))
        {
            if (Plan(drafter, from, further) is not { } carried)
                continue;
            var draft = _drafts.Remember(
                (from, string.Concat(carried.Describe()), decision), _ => carried.Draft(decision, new ValidatorChanges().Make(from.Epochs.Latest), new(), []));
            var next = draft.Configuration;
            var isRevoked = from.HasRevocation || !next.Limits.Revoked.All.IsEmpty;
            Check(isRevoked || further?.HasRevocation != true, "StaysRevoked", () => $"{from} revives the client key that {further} has revoked");
            foreach (var shown in new[] { further, drafter.Memory }.OfType<Moment>().Where(one => one.Epochs.ForkWith(from.Epochs) is null))
            {
                var isRevived = chain.HasReplacedAuthority(shown.Epochs.Latest) && !chain.HasReplacedAuthority(next);
                var isTold = further?.Epochs.ForkWith(shown.Epochs) is not null
                    && carried.Describe().Any(line => line.Contains("is valid again", StringComparison.Ordinal));
                Check(!isRevived || isTold, "StaysRevoked", () => $"{from} revives the authority key that {shown} has replaced");
            }

            foreach (var memory in story.Members.Select(approver => approver.Memory.Epochs).Distinct())
            {
                var isRevived = chain.HasReplacedAuthority(memory.Latest) && !chain.HasReplacedAuthority(next);
                Check(!isRevived || RestoreChoice.Revived(next, memory).Any(), "StaysRevoked", () => $"{from} revives a key, and its approver is not told");
            }

            // A file that too few replicas can follow changes nothing.
            var followers = story.Members.Count(one => one.Disk.Epochs == from.Epochs
                && decision.MayBeFollowed(one.RestoredAt, next.Committee, next.Committee.OneHonest, one.Disk.Certificate.View));
            if (SalvageChoice.WhyNotApprove(draft, now, status) is null && followers > 1)
                yield return draft;
        }
    }

    // A restore moves the epochs that it gives up out of the memory.
    private static EpochChain Remembered(Member member) => member.RestoredAt is null
        ? member.Memory.Epochs
        : member.Memory.Path.Last(member.Disk.Includes).Epochs;

    private static NodeStatus? Report(Member member, int index, Moment from) => member.Disk.Epochs != from.Epochs ? null : new NodeStatus
    {
        Replica = new(index),
        Epoch = from.Last.Epoch,
        View = member.Disk.Last.View.Next,
        Floor = member.RestoredAt,
        Leader = default,
        Committed = default,
        Executed = default,
    };

    private bool HasLaterKeys(Moment other, Moment from) => (other.HasRevocation && !from.HasRevocation)
        || (chain.HasReplacedAuthority(other.Epochs.Latest) && !chain.HasReplacedAuthority(from.Epochs.Latest));

    /// <summary>Null if the command fails, or arrives at another block.</summary>
    private CarriedKeys? Plan(Member member, Moment copy, Moment? further) =>
        _plans.Remember((copy, further, Remembered(member), member.Memory.Epochs), key =>
        {
            var own = new OwnKnowledge { Memory = new("memory", key.Item3.Since(Epoch.Genesis)), Reached = key.Item4 };
            ChainCopy[] copies = further is null ? [chain.BackupOf(copy)] : [chain.BackupOf(copy), chain.BackupOf(further)];
            try
            {
                var plan = new RestorePlan(chain.Genesis, copies, new() { ToHeight = copy.Last.Height, Own = own }, WorkProgress.None);
                return plan.History.Last.Id == copy.Last.Id ? plan.Carried : null;
            }
            catch (StoreException)
            {
                return null;
            }
        });
}
