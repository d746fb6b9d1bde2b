using System.Collections.Immutable;
using System.Globalization;
using static HotStuff.Offline.Transcript;

namespace HotStuff.Offline;

/// <summary>The result of comparing the <see cref="Transcript"/>s of two programs.</summary>
internal sealed record RehearsalVerdict(bool IsSame, string Text)
{
    // The fields of the two lines that differ, if a command does.
    private ImmutableArray<string[]> Lines { get; init; } = [];

    /// <summary>Compares two transcripts. The verdict is one line. If they are the same, a line for each new version follows.</summary>
    public static RehearsalVerdict Of(IEnumerable<string> oldLines, IEnumerable<string> newLines)
    {
        using var rest = newLines.GetEnumerator();
        var verdict = CompareReplays(oldLines, Remaining());
        while (verdict.IsSame && rest.MoveNext())
        {
            verdict = rest.Current.Split('\t') switch
            {
                [Cost, var cost] => new(true, verdict.Text + Environment.NewLine + cost),
                [Failure, var place, var command, var problem] => new(false, $"{place}, {command}: the new program fails: {problem}"),
                _ => verdict,
            };
        }

        return verdict;

        IEnumerable<string> Remaining()
        {
            while (rest.MoveNext())
                yield return rest.Current;
        }
    }

    /// <summary>The block whose description a program still has to provide; null if none. The old program is 0, the new one 1.</summary>
    public long? UndescribedBlockOf(int program) => Lines is not [] && Lines[program] is [var place, "", ..]
        ? long.Parse(place.Split(' ', ',')[1], CultureInfo.InvariantCulture)
        : null;

    /// <summary>Takes a program's description of the differing command from its second transcript.</summary>
    public RehearsalVerdict WithDescription(int program, IEnumerable<string> transcript)
    {
        var place = Lines[program][0];
        var line = transcript.FirstOrDefault(one => one.StartsWith(place + '\t', StringComparison.Ordinal))?.Split('\t');
        var lines = line is [_, _, _, _, _, _] ? Lines.SetItem(program, line) : [];
        return lines is [var old, var next] && DifferenceOf(old, next) is { } difference
            ? new(false, difference) { Lines = lines }
            : new(false, $"{place}, {line?[1]}: the programs differ, but not in a second run, so one is not deterministic");
    }

    private static RehearsalVerdict CompareReplays(IEnumerable<string> oldLines, IEnumerable<string> newLines)
    {
        var (commands, strange, start) = (0L, 0L, "");
        foreach (var (old, next) in oldLines.Zip(newLines, (a, b) => (a.Split('\t'), b.Split('\t'))))
        {
            switch (old, next)
            {
                case ([Start, var height], [Start, _]):
                    start = height;
                    break;
                case ([Failure, var place, var command, var problem], _):
                    return new(false, $"{place}, {command}: the old program fails: {problem}");
                case (_, [Failure, var place, var command, var problem]):
                    return new(false, $"{place}, {command}: the new program fails: {problem}");
                case ([Finish, var height, var digest], [Finish, _, var other]):
                    return digest == other
                        ? new(true, $"{commands} commands between heights {start} and {height} produce the same results and states"
                            + (strange == 0 ? "" : $"; neither program understands {strange} of them"))
                        : new(false, $"{commands} commands produce the same results, but the states at height {height} differ");
                case ([var place, _, var answer, _, _, _], [var same, _, _, _, _, _]) when place == same:
                    if (DifferenceOf(old, next) is { } difference)
                        return new(false, difference) { Lines = [old, next] };
                    strange += answer == "NotUnderstood" ? 1 : 0;
                    commands++;
                    break;
                default:
                    return new(false, $"after {commands} commands only one of the programs denies a command");
            }
        }

        return new(false, $"one of the programs exited after {commands} commands");
    }

    private static string? DifferenceOf(string[] old, string[] next)
    {
        if (old[3] != next[3])
            return $"{old[0]}, {old[1]}: the old result is {old[2]}, the new result is {next[2]}";
        if (old[5] == next[5] || old[5].Length == 0 || next[5].Length == 0)
            return null;
        return $"{old[0]}, {old[1]}: the results are the same, but " + (old[4] == next[4]
            ? "the programs differ in their timers, in the retention of responses, or in rows beyond the first few"
            : $"the old program wrote {old[4]}, and the new one wrote {next[4]}");
    }
}
