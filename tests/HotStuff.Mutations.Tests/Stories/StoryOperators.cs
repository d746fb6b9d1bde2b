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
    private readonly Dictionary<Moment, Moment> _rehearsals = [];
    private readonly HashSet<(Moment Copy, Moment Own, EpochChain Memory)> _rehearsed = [];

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

    /// <summary>
    /// The members have once restored a copy at a second site with their real keys, while the chain went on. The hostile member hands in
    /// a backup of that site. The second site influences nothing else, so it is not part of a story's state.
    /// </summary>
    public void CheckRehearsal(Story story, Moment copy)
    {
        var later = story.Head.Path.Where(own => own.Includes(copy) && own.Path.Any(one => one.IsCommand && !copy.Includes(one)));
        foreach (var own in later)
        {
            var rehearsal = _rehearsals.Remember(copy, Rehearse);
            CheckWarnings(story, rehearsal);
            foreach (var memory in story.Members.Select(Remembered).Append(chain.First.Epochs).Where(one => _rehearsed.Add((copy, own, one))))
            {
                var knowledge = new OwnKnowledge { Memory = new("memory", memory.Since(Epoch.Genesis)), Reached = memory };
                var plan = TryPlan([chain.BackupOf(own), chain.BackupOf(rehearsal)], new() { Own = knowledge });
                Check(plan is null || plan.History.Last.Id == own.Last.Id, "OneHistory", () => $"a rehearsal of {copy} replaces {own}");
            }
        }
    }

    /// <summary>The salvages that a member can draft from a copy and any further one, and that two honest members approve.</summary>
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
            var approvers = story.Members.Where((_, i) => SalvageChoice.WhyNotOwnBlock(decision, status, [new(i)]) is null).ToList();
            var isMisled = approvers.Exists(one => one.RestoredAt is not null && one.Disk.Epochs == from.Epochs && one.Disk != from);
            Check(!isMisled, "Told", () => $"a member approves {from}, although it has restored another block");
            if (SalvageChoice.WhyNotApprove(draft, now, status) is null && followers > 1 && approvers.Count > 1)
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
        HighestCertified = member.Disk.Certificate,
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
            var plan = TryPlan(copies, new() { ToHeight = copy.Last.Height, Own = own });
            return plan?.History.Last.Id == copy.Last.Id ? plan.Carried : null;
        });

    private RestorePlan? TryPlan(ChainCopy[] copies, RestoreOptions options)
    {
        try
        {
            return new RestorePlan(chain.Genesis, copies, options, WorkProgress.None);
        }
        catch (StoreException)
        {
            return null;
        }
    }

    private Moment Rehearse(Moment copy)
    {
        var (current, view) = (copy.Epochs.Latest, Salvage.ViewAt(DateTimeOffset.UnixEpoch.AddYears(55)));
        var decision = new Salvage(view.Plus(Salvage.Views), copy.Certificate) { IsExact = true, Restores = new([view]) };
        var draft = new CarriedKeys(current, current, []).Draft(decision, new ValidatorChanges().Make(current), new(), []);
        return chain.Write(chain.Salvage(copy, draft), revokes: false);
    }
}
