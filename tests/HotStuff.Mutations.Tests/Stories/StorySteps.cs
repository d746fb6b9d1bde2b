using static HotStuff.Mutations.Tests.Story;
using static HotStuff.Mutations.Tests.StorySearch;

namespace HotStuff.Mutations.Tests;

/// <summary>All that can happen next. The hostile member joins every quorum, and members that take no part in a step are unreachable.</summary>
internal sealed class StorySteps(StoryChain chain)
{
    private static readonly int[][] Quorums = [Honest, [0, 1], [0, 2], [1, 2]];
    private static readonly int[][] Groups = [.. Quorums, [0], [1], [2]];

    private readonly StoryOperators _operators = new(chain);
    private readonly Cast _cast = chain.Cast;

    public IEnumerable<Story> From(Story story) => Commands(story).Concat(Restores(story)).Concat(Drafts(story)).Concat(OldDisks(story))
        .Concat(Starts(story).Concat(Cancellations(story)).Concat(Ends(story)).Select(Begin));

    // The founder, with or without the hostile member, and the three others are two quorums, which no rule can keep apart. So there all members act together.
    private static int[][] GroupsAt(Story story, Moment copy) => copy.IsOfFounder || story.Head.IsOfFounder ? [Honest] : Groups;

    private static Bounds AfterMishap(Bounds left) => left with { Mishaps = left.Mishaps - 1 };

    private static Story Advance(Story story, string step, int[] who, Moment head, Bounds left) =>
        story.After(step, who, (_, _) => new Member(head, head)) with { Head = head, Left = left };

    /// <summary>The hostile member shows each replica every end that was ever signed.</summary>
    private IEnumerable<Story> Ends(Story story)
    {
        var openings = story.Past.Where(one => one.Last.IsOpening).Concat(story.Unused).ToList();
        // While the founder is the only honest validator, the others have no replica.
        foreach (var i in story.Who(one => one.Nonce is null).Where(i => i == 0 || !story.Head.IsOfFounder))
        {
            var disk = story.Members[i].Disk;
            var choice = StoryEndings.ChoiceOf(_cast.ReplicasOf(i, disk.Epochs)[0], disk) with { HasVoted = disk.IsCommand };
            foreach (var opening in openings.Where(one => !disk.Includes(one) && disk.Path.Any(own => own.Epochs == one.Path[^2].Epochs)))
            {
                var witnesses = story.WitnessesOf(opening, _cast);
                if (!StoryEndings.Yields(choice, opening, witnesses))
                    continue;
                var isNext = opening.Path[^2].Epochs == disk.Epochs;
                var isInRunningChain = disk == story.Head && _cast.IsQuorum(story.Who(one => one.RunsAt(story.Head)), disk.Epochs);
                Check(story.HasBegun(opening) || (isNext && !disk.IsCommand), "Cancelled", () => $"{opening} takes or stops member {i}");
                Check(!isInRunningChain || !story.HasBegun(opening), "OneHistory", () => $"{opening} takes member {i} out of the true history");
                if (!isNext || !opening.Includes(disk))
                    continue;
                var isOrdinary = opening.Epochs.Latest.Salvage is null;
                // Where f is 0, one peer proves an ordinary end, which all have signed. And one of two validators has only one peer.
                var needsWitnesses = isOrdinary
                    ? !disk.IsCommand && disk.Epochs.Latest is { Committee.MaxFaulty: > 0 } epoch && epoch.Find(choice.Self) is not null
                    : i > 0 || disk.Epochs.Latest.Committee.Size != 2;
                Check(!needsWitnesses || witnesses.Count > 1, "OwnKnowledge", () => $"the hostile member alone takes member {i} to {opening}");
                var last = story.Past.Append(opening).Where(one => one.Epochs == opening.Epochs).MaxBy(one => one.Path.Length)!;
                yield return story.After($"follow {opening}", [i], (_, _) => new Member(last, last));
            }
        }
    }

    private static IEnumerable<Story> Cancellations(Story story) =>
        from who in Groups
        where who.All(i => story.Members[i] is { Moved: not null } one && GroupsAt(story, one.Disk).Contains(who))
        select story.After("cancel the restore", who, (member, _) => new Member(member.Moved!, member.Memory));

    private IEnumerable<Story> OldDisks(Story story)
    {
        if (story.Left.Mishaps == 0)
            yield break;
        // A replica that forgets what it has signed is a fault of its own, so the other honest ones must be up to date.
        foreach (var i in Honest.Where(i => Honest.All(other => other == i || story.Members[other].RunsAt(story.Head))))
        {
            // No rule could keep such a disk of the founder from being a quorum.
            foreach (var old in story.Past.Where(old => old != story.Head && (old == chain.First || !old.IsOfFounder)))
                yield return story.After($"start the disk of {old}", [i], (member, _) => new(old, member.Memory)) with { Left = AfterMishap(story.Left) };
        }
    }

    private IEnumerable<Story> Commands(Story story)
    {
        var (head, left) = (story.Head, story.Left);
        var running = story.Who(one => one.RunsIn(head.Epochs) && one.Disk != chain.First);
        if (!_cast.IsQuorum(running, head.Epochs))
            yield break;
        if (left.Writes > 0)
            yield return Advance(story, "write", running, chain.Write(head, revokes: false), left with { Writes = left.Writes - 1 });
        if (left.Revocations > 0 && !head.IsOfFounder)
            yield return Advance(story, "revoke", running, chain.Write(head, revokes: true), left with { Revocations = left.Revocations - 1 });
        if (left.Changes == 0 || chain.Change(head) is not { } changed)
            yield break;
        foreach (var who in head.IsOfFounder ? [Honest] : Quorums.Where(who => who.All(running.Contains) && _cast.IsQuorum(who, head.Epochs)))
            yield return Advance(story, "change the validators", who, changed, left with { Changes = left.Changes - 1 });
    }

    private IEnumerable<Story> Restores(Story story)
    {
        if (story.Left.Restores == 0)
            yield break;
        // The members of one step share a nonce, as if each draft named all of theirs.
        var (nonce, left) = (story.Left.Restores, story.Left with { Restores = story.Left.Restores - 1 });
        _operators.CheckLostCopies(story);
        foreach (var copy in story.Past.Where(copy => copy != chain.First))
        {
            _operators.CheckWarnings(story, copy);
            _operators.CheckRehearsal(story, copy);
            foreach (var who in GroupsAt(story, copy).Intersect(Quorums).Where(who => _cast.IsQuorum(who, copy.Epochs)))
            {
                if (who.All(i => _operators.Restores(story.Members[i], copy)))
                {
                    var restored = story.After($"restore {copy}", who, (one, _) => new(copy, one.Memory, nonce, one.Nonce is null ? one.Disk : one.Moved));
                    yield return restored with { Left = left };
                }

                if (left.Mishaps > 0 && who.Any(i => story.Members[i].Memory.Epochs != chain.First.Epochs))
                    yield return story.After($"lose the machine, and restore {copy}", who, (_, _) => new(copy, copy, nonce)) with { Left = AfterMishap(left) };
            }
        }
    }

    /// <summary>A restored member drafts, or the hostile one, which names any block. A draft that no quorum approves changes nothing.</summary>
    private IEnumerable<Story> Drafts(Story story)
    {
        var restored = story.Members.Where(one => one.Nonce is not null).ToList();
        if (story.Left.Drafts == 0 || restored.Count < 2)
            yield break;
        var drafters = restored.Concat(story.Past.Where(block => block != chain.First).Select(block => new Member(block, block)));
        foreach (var (salvage, opening) in drafters.SelectMany(drafter => _operators.Drafts(story, drafter)).Distinct())
        {
            var (from, approvers) = (opening.Path[^2], story.Who(one => _operators.Accepts(one, salvage)));
            Check(approvers.All(i => story.Members[i].Disk == from), "Told", () => $"a member approves {from}, although it has restored another block");
            if (!_cast.IsQuorum(approvers, from.Epochs) || Array.Exists(story.Files, file => file.Opening == opening))
                continue;
            yield return story.After($"approve {opening}", approvers, (one, _) => one) with
            {
                Files = [.. story.Files, new SalvageFile(salvage, opening, story.Head)],
                Left = story.Left with { Drafts = story.Left.Drafts - 1 },
            };
        }
    }

    /// <summary>Any members give any file to <c>restore --salvage</c>, however old it is.</summary>
    private IEnumerable<Story> Starts(Story story)
    {
        foreach (var (salvage, opening, _) in story.Files)
        {
            foreach (var who in GroupsAt(story, opening).Where(who => who.All(i => _operators.Accepts(story.Members[i], salvage))))
            {
                Check(!story.HasBegun(opening) || !_cast.IsQuorum(who, opening.Epochs), "OneHistory", () => $"{opening} begins again");
                yield return story.After($"start {opening}", who, (_, i) => opening.IsOfFounder && i > 0 ? new(chain.First, chain.First) : new(opening, opening));
            }
        }
    }

    /// <summary>A salvage begins when a quorum runs in its epoch.</summary>
    private Story Begin(Story story)
    {
        if (Array.Find(story.Files, file => !story.HasBegun(file.Opening) && _cast.IsQuorum(story.Who(one => one.RunsAt(file.Opening)), file.Opening.Epochs))
            is not var (_, opening, approvedAt))
        {
            return story;
        }

        var id = opening.Epochs.Latest.Limits.HistoryId;
        Check(story.Past.All(one => one.Epochs.Latest.Limits.HistoryId != id), "OneHistory", () => $"{opening} begins a history again");
        var lost = story.Head.Path.Where(one => one.IsCommand && !opening.Includes(one));
        Check(lost.All(approvedAt.Includes), "Told", () => $"{opening} loses commands of which its approvers did not know");
        _operators.CheckWarnings(story, opening.Path[^2]);
        return story with { Head = opening, FormerHeads = [.. story.FormerHeads, story.Head] };
    }
}
