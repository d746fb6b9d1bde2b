using HotStuff.Consensus;
using HotStuff.Crypto;
using static HotStuff.Mutations.Tests.StorySearch;

namespace HotStuff.Mutations.Tests;

/// <summary>All that can happen next. The hostile member joins every quorum, and members that take no part in a step are unreachable.</summary>
internal sealed class StorySteps(StoryChain chain)
{
    private static readonly int[] All = [0, 1, 2];
    private static readonly int[][] Quorums = [All, [0, 1], [0, 2], [1, 2]];
    private static readonly int[][] Groups = [.. Quorums, [0], [1], [2]];
    private static readonly TimeSpan ClockError = TimeSpan.FromHours(2);

    private readonly StoryOperators _operators = new(chain);

    public IEnumerable<Story> From(Story story) =>
        Commands(story).Concat(Restores(story)).Concat(Drafts(story)).Concat(Submissions(story)).Concat(Ends(story)).Concat(OldDisks(story));

    // Ten minutes pass with each restore, and one with each draft.
    private static DateTimeOffset Now(Bounds left) => DateTimeOffset.UnixEpoch.AddYears(56).AddMinutes((-10 * left.Restores) - left.Drafts);

    private static IEnumerable<(TimeSpan Error, Bounds Left)> Clocks(Bounds left) => left.Mishaps == 0
        ? [(TimeSpan.Zero, left)]
        : [(TimeSpan.Zero, left), (ClockError, AfterMishap(left)), (-ClockError, AfterMishap(left))];

    /// <summary>The restored members, and the hostile one, which names any block of their epochs.</summary>
    private static IEnumerable<Member> Drafters(Story story)
    {
        var restored = story.Members.Where(one => one.RestoredAt is not null).Distinct().ToList();
        var others = story.Past.Where(block => block.Path.Length > 1
            && restored.Exists(one => one.Disk.Epochs == block.Epochs) && !restored.Exists(one => one.Disk == block));
        return restored.Concat(others.Select(block => new Member(block, block)));
    }

    private static Bounds AfterMishap(Bounds left) => left with { Mishaps = left.Mishaps - 1 };

    private static Story Advance(Story story, string step, int[] who, Moment head, Bounds left) =>
        story.After(step, who, _ => new Member(head, head)) with { Head = head, Left = left };

    /// <summary>The hostile member shows each replica every end that was ever signed. Honest replicas show those that they followed.</summary>
    private static IEnumerable<Story> Ends(Story story)
    {
        foreach (var (i, member) in story.Members.Index())
        {
            var (known, choice) = (member.Disk.Epochs, StoryEndings.ChoiceOf(member, i));
            foreach (var opening in story.Past.Where(one => one.Last.IsOpening && !member.Disk.Includes(one)))
            {
                var ended = opening.Path[^2].Epochs;
                if (!member.Disk.Path.Any(one => one.Epochs == ended))
                    continue;
                var end = opening.Epochs.HandoverOf(ended.Latest.Epoch)!;
                List<ReplicaId> witnesses = [new(3), .. All.Where(other => story.Members[other].Disk.Includes(opening)).Select(one => new ReplicaId(one))];
                if (ended != known)
                {
                    var stops = choice.Judge(end, witnesses) == SecondEnd.Prevails;
                    var isInRunningChain = member.RunsAt(story.Head) && story.Members.Count(one => one.RunsAt(story.Head)) > 1;
                    Check(!(stops && isInRunningChain), "OneHistory", () => $"{opening} stops member {i}, which is in the true history");
                }
                else if (choice.Follows(end, witnesses) && opening.Includes(member.Disk))
                {
                    Check(member.HasVoted || witnesses.Count > 1, "OwnKnowledge", () => $"the hostile member alone takes member {i} to {opening}");
                    var forgets = member.RestoredAt is { } floor && opening.Epochs.Latest.Salvage?.Names(floor) != true;
                    if (forgets && !AreOthersUpToDate(story, i))
                        continue;
                    var last = story.Past.Where(one => one.Epochs == opening.Epochs).MaxBy(one => one.Path.Length)!;
                    yield return story.After($"follow {opening}", [i], _ => new Member(last, last, HasVoted: last == story.Head));
                }
            }
        }
    }

    /// <summary>A replica that forgets what it has signed is a fault of its own, so the other honest ones must be up to date.</summary>
    private static bool AreOthersUpToDate(Story story, int member) => All.All(other => other == member || story.Members[other].RunsAt(story.Head));

    private static IEnumerable<Story> OldDisks(Story story)
    {
        if (story.Left.Mishaps == 0)
            yield break;
        var (head, spent) = (story.Head, story with { Left = AfterMishap(story.Left) });
        if (Array.FindAll(All, i => story.Members[i] is { RestoredAt: not null } one && one.Memory.Epochs == head.Epochs) is [_, ..] waiting)
            yield return spent.After("withdraw the restore", waiting, _ => new Member(head, head));
        foreach (var i in All.Where(i => AreOthersUpToDate(story, i)))
        {
            // The disk of the first moment is an empty one.
            foreach (var old in story.Past.Where(old => old != head))
                yield return spent.After($"start the disk of {old}", [i], member => new Member(old, member.Memory, HasVoted: old.IsCommand));
        }
    }

    private IEnumerable<Story> Commands(Story story)
    {
        var (head, left) = (story.Head, story.Left);
        var running = Array.FindAll(All, i => story.Members[i] is { RestoredAt: null } one && one.Disk.Epochs == head.Epochs);
        if (running.Length < 2)
            yield break;
        if (left.Writes > 0)
            yield return Advance(story, "write", running, chain.Write(head, revokes: false), left with { Writes = left.Writes - 1 });
        if (left.Revocations > 0)
            yield return Advance(story, "revoke", running, chain.Write(head, revokes: true), left with { Revocations = left.Revocations - 1 });
        foreach (var who in Quorums.Where(who => left.Changes > 0 && who.All(running.Contains)))
            yield return Advance(story, "change the epoch", who, chain.Change(head), left with { Changes = left.Changes - 1 });
    }

    private IEnumerable<Story> Restores(Story story)
    {
        if (story.Left.Restores == 0)
            yield break;
        var fewer = story.Left with { Restores = story.Left.Restores - 1 };
        foreach (var copy in story.Past.Where(copy => copy != chain.First))
        {
            _operators.CheckWarnings(story, copy);
            _operators.CheckRehearsal(story, copy);
            foreach (var (who, (error, left)) in Groups.SelectMany(_ => Clocks(fewer), (who, clock) => (who, clock)))
            {
                var (step, floor) = ($"restore {copy} with a clock error of {error}", Salvage.ViewAt(Now(left) + error));
                if (who.All(i => _operators.Restores(story.Members[i], copy)))
                    yield return story.After(step, who, member => new Member(copy, member.Memory, floor, HasVoted: false)) with { Left = left };
                if (left.Mishaps > 0 && who.Any(i => story.Members[i].Memory.Epochs != chain.First.Epochs))
                    yield return story.After($"lose the machine, and {step}", who, _ => new Member(copy, copy, floor, false)) with { Left = AfterMishap(left) };
            }
        }
    }

    private IEnumerable<Story> Drafts(Story story) =>
        from drafter in story.Left.Drafts > 0 ? Drafters(story) : []
        from clock in Clocks(story.Left with { Drafts = story.Left.Drafts - 1 })
        from draft in _operators.Drafts(story, drafter, Now(clock.Left), clock.Error).Distinct()
        select story.After($"draft file {story.Files.Length} from {drafter.Disk} with a clock error of {clock.Error}, and approve", [], one => one) with
        {
            Files = [.. story.Files, new SalvageFile(drafter.Disk, draft, story.Head)],
            Left = clock.Left,
        };

    private IEnumerable<Story> Submissions(Story story)
    {
        foreach (var (number, (from, draft, approvedAt)) in story.Files.Index())
        {
            foreach (var who in Quorums.Where(who => who.All(Follows)))
            {
                var id = draft.Configuration.Limits.HistoryId;
                Check(story.Past.All(one => one.Epochs.Latest.Limits.HistoryId != id), "OneHistory", () => $"file {number} begins its history again");
                var lost = story.Head.Path.Where(one => one.IsCommand && !from.Includes(one));
                Check(lost.All(approvedAt.Includes), "Told", () => $"file {number} loses commands of which its approvers did not know");
                _operators.CheckWarnings(story, from);
                yield return Advance(story, $"submit file {number}", who, chain.Salvage(from, draft), story.Left) with
                {
                    FormerHeads = [.. story.FormerHeads, story.Head],
                };
            }

            bool Follows(int i) => FollowsAfter(i, others: 1 + All.Count(other => FollowsAfter(other, others: 1)));

            bool FollowsAfter(int i, int others) => story.Members[i] is var member && member.Disk.Epochs == from.Epochs
                && draft.Configuration.Salvage!.MayBeFollowed(member.RestoredAt, from.Epochs.Latest.Committee, others, member.Disk.Certificate.View);
        }
    }
}
