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
    private readonly Dictionary<(Moment, string, RestoreList, bool), (VerifiedSalvage, Moment)> _drafts = [];
    private readonly Dictionary<(Moment, long?, VerifiedSalvage), bool> _accepted = [];
    private readonly HashSet<(Moment, Moment?, Moment, EpochChain, Moment)> _carried = [];
    private readonly HashSet<(Moment, Moment)> _compared = [];
    private readonly HashSet<(Moment First, Moment Second, EpochChain Memory)> _combined = [];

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
    /// The members have once approved a salvage with their real keys, while the chain continued. The hostile member hands in a backup of
    /// its first block, or of a second site that has rehearsed it. That influences nothing else, so it is not part of a story's state.
    /// </summary>
    public void CheckRehearsal(Story story, Moment copy)
    {
        foreach (var own in story.Head.Path.Where(own => own.Includes(copy) && own.Path.Any(one => one.IsCommand && !copy.Includes(one))))
        {
            var opening = Draft(copy, new(copy.Epochs.Latest, copy.Epochs.Latest, []), new([-1]), isCorrected: false).Opening;
            foreach (var rehearsal in new[] { opening, chain.Write(opening, revokes: false) })
            {
                CheckWarnings(story, rehearsal);
                CheckCombination(story, own, rehearsal);
            }
        }
    }

    /// <summary>The opposite: the salvage has begun, and the hostile member hands in what it gave up.</summary>
    public void CheckLostCopies(Story story)
    {
        foreach (var lost in story.FormerHeads.Where(lost => lost.Path.Any(one => one.IsCommand && !story.Head.Includes(one))))
            CheckCombination(story, story.Head, lost);
    }

    /// <summary>Whether a member approves a salvage, and whether its directory takes it.</summary>
    public bool Accepts(Member member, VerifiedSalvage salvage) =>
        member.Nonce is not null && _accepted.Remember((member.Disk, member.Nonce, salvage), _ => salvage.WhyNotFor(member.Id!.Value) is null);

    /// <summary>The salvages for all waiting directories that a member can draft from its block and any further copy.</summary>
    public IEnumerable<(VerifiedSalvage Salvage, Moment Opening)> Drafts(Story story, Member drafter)
    {
        var (from, nonces) = (drafter.Disk, new RestoreList(story.Members.Select(one => one.Nonce).OfType<long>()));
        foreach (var further in story.Past.Where(other => HasLaterKeys(other, from)).Prepend(null))
        {
            if (Plan(drafter, from, further) is not { } carried)
                continue;
            var draft = Draft(from, carried, nonces, isCorrected: false);
            foreach (var approver in story.Members.Where(one => _carried.Add((from, further, drafter.Memory, Remembered(drafter), one.Memory))))
                CheckKeys(draft.Opening, carried, further, drafter.Memory, approver.Memory);
            yield return Array.Exists(story.Files, file => file.Opening == draft.Opening) ? Draft(from, carried, nonces, isCorrected: true) : draft;
        }
    }

    // A restore moves the epochs that it gives up out of the memory.
    private static EpochChain Remembered(Member member) => member.Nonce is null
        ? member.Memory.Epochs
        : member.Memory.Path.Last(member.Disk.Includes).Epochs;

    private void CheckCombination(Story story, Moment own, Moment hostile)
    {
        var memories = story.Members.Select(Remembered).Append(chain.First.Epochs).Where(memory => own.Path.Any(one => one.Epochs == memory));
        foreach (var memory in memories.Where(one => _combined.Add((own, hostile, one))))
        {
            var knowledge = new OwnKnowledge { Memory = new("memory", memory.Since(Epoch.Genesis)), Reached = memory };
            var plan = TryPlan([chain.BackupOf(own), chain.BackupOf(hostile)], new() { Own = knowledge });
            Check(plan is null || plan.History.Last.Id == own.Last.Id, "OneHistory", () => $"a copy of {hostile} replaces {own}");
        }
    }

    private void CheckKeys(Moment opening, CarriedKeys carried, Moment? further, Moment drafter, Moment approver)
    {
        var (from, next) = (opening.Path[^2], opening.Epochs.Latest);
        // Retired keys could forge a revocation.
        var isProven = further is { HasRevocation: true } && !from.Epochs.History.HasRetiredKeys(further.Last.Epoch);
        Check(opening.HasRevocation || !isProven, "StaysRevoked", () => $"{from} revives the client key that {further} has revoked");
        foreach (var shown in new[] { further, drafter }.OfType<Moment>().Where(one => one.Epochs.ForkWith(from.Epochs) is null))
        {
            var isTold = further?.Epochs.ForkWith(shown.Epochs) is not null
                && carried.Describe().Any(line => line.Contains("is valid again", StringComparison.Ordinal));
            Check(!Revives(shown) || isTold, "StaysRevoked", () => $"{from} revives the authority key that {shown} has replaced");
        }

        Check(!Revives(approver) || RestoreChoice.Revived(next, approver.Epochs).Any(), "StaysRevoked", () => $"{from} revives a key, and its approver is not told");

        bool Revives(Moment known) => chain.HasReplacedAuthority(known.Epochs.Latest) && !chain.HasReplacedAuthority(next);
    }

    /// <summary>A corrected draft is for the same restores, and differs in a limit.</summary>
    private (VerifiedSalvage Salvage, Moment Opening) Draft(Moment from, CarriedKeys carried, RestoreList nonces, bool isCorrected) =>
        _drafts.Remember((from, string.Concat(carried.Describe()), nonces, isCorrected), _ =>
        {
            var current = from.Epochs.Latest;
            var terms = carried.Draft(Salvage.Of(from.Certificate, nonces), new ValidatorChanges().Make(current), new(), []).Configuration.Terms;
            var limits = terms.Limits with { MaxSessions = terms.Limits.MaxSessions + (isCorrected ? 1 : 0) };
            var salvage = VerifiedSalvage.Of(from.Epochs, from.Last, NextEpoch.After(current, terms with { Limits = limits }));
            return (salvage, chain.Salvage(from, salvage));
        });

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
}
