using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Offline;

/// <summary>
/// A text that records the effects of each command on a state machine. Each line has tab-separated fields: the command's position, the
/// command, the result, the result's digest, the first changed entries, and the digest of all changes.
/// </summary>
internal sealed class Transcript(TextWriter lines, IStateMachine machine) : IExecutionObserver
{
    private const string Start = "start";
    private const string Finish = "end";
    private const string Failure = "failure";
    private const string Cost = "cost";

    private EntryDifference? _difference;
    private string _running = "the start\tthe snapshot";

    /// <summary>Compares two transcripts. The verdict is one line. If they are the same, a line for each new version follows.</summary>
    public static (bool IsSame, string Verdict) Compare(IEnumerable<string> oldLines, IEnumerable<string> newLines)
    {
        using var rest = newLines.GetEnumerator();
        var (isSame, verdict) = CompareReplays(oldLines, Remaining());
        while (isSame && rest.MoveNext())
        {
            (isSame, verdict) = rest.Current.Split('\t') switch
            {
                [Cost, var cost] => (true, verdict + Environment.NewLine + cost),
                [Failure, var place, var command, var problem] => (false, $"{place}, {command}: the new program fails: {problem}"),
                _ => (true, verdict),
            };
        }

        return (isSame, verdict);

        IEnumerable<string> Remaining()
        {
            while (rest.MoveNext())
                yield return rest.Current;
        }
    }

    /// <summary>The last line for a program that could not write it, because it did not return from a request.</summary>
    public static string FailureAt(RequestMark mark, string problem) =>
        $"{Failure}\t{mark.Request}\t{(mark.Arguments.Length > 0 ? mark.Arguments : "without arguments")}\t{problem}";

    private static (bool IsSame, string Verdict) CompareReplays(IEnumerable<string> oldLines, IEnumerable<string> newLines)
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
                    return (false, $"{place}, {command}: the old program fails: {problem}");
                case (_, [Failure, var place, var command, var problem]):
                    return (false, $"{place}, {command}: the new program fails: {problem}");
                case ([Finish, var height, var digest], [Finish, _, var other]):
                    return digest == other
                        ? (true, $"{commands} commands between heights {start} and {height} produce the same results and states"
                            + (strange == 0 ? "" : $"; neither program understands {strange} of them"))
                        : (false, $"{commands} commands produce the same results, but the states at height {height} differ");
                case ([var place, var command, var answer, var digest, var rows, var changes], [var same, _, _, _, _, _])
                    when place == same:
                    if (digest != next[3])
                        return (false, $"{place}, {command}: the old result is {answer}, the new result is {next[2]}");
                    if (changes != next[5] && changes.Length > 0 && next[5].Length > 0)
                        return (false, $"{place}, {command}: the results are the same, but {Difference(rows, next[4])}");
                    strange += answer == "NotUnderstood" ? 1 : 0;
                    commands++;
                    break;
                default:
                    return (false, $"after {commands} commands only one of the programs denies a command");
            }
        }

        return (false, $"one of the programs exited after {commands} commands");

        static string Difference(string old, string next) =>
            old == next
                ? "the programs differ in their timers, in the retention of responses, or in rows beyond the first few"
                : $"the old program wrote {old}, and the new one wrote {next}";
    }

    /// <summary>Records the commands that a state of the machine executes from now on.</summary>
    public void Begin(ReplicatedState state)
    {
        state.Observer = this;
        _difference = machine is IStoredMachine stored ? new EntryDifference(stored.Store) : null;
        lines.WriteLine($"{Start}\t{state.Height.Number}");
    }

    public void End(Height height, Digest state) => lines.WriteLine($"{Finish}\t{height.Number}\t{state}");

    /// <summary>After <see cref="End"/>, begins the machine's later versions in the chain's typed format.</summary>
    public void BeginVersions(OfflineState offline, TimeProvider time)
    {
        if (machine is not IVersionedMachine versioned)
            return;
        _difference?.Detach();
        var state = offline.State;
        var context = state.Rules.ForCommand(block: default, state.Height, state.Last?.Time);
        while (context.Version < machine.LatestVersion)
        {
            context = context with { Version = context.Version + 1 };
            _running = $"after block {state.Height.Number}\tthe start of version {context.Version}";
            lines.WriteLine($"{Cost}\t{VersionCost.Measure(versioned, ref context, time, offline)}");
        }
    }

    /// <summary>Ends the transcript after a block that has produced something else than its stored checksum says.</summary>
    public void Differ(Height height) => lines.WriteLine(
        $"{Failure}\tblock {height.Number}\tcompared with its checksum\tit has other results or rows than on the replica. "
        + $"To compare only the programs, delete the folder {ChecksumFolder.FolderName} in the copy");

    public void Fail(Exception exception) =>
        lines.WriteLine($"{Failure}\t{_running}\t{PlainText.Of($"{exception.GetType().Name}: {exception.Message}")}");

    public void Begin(in CommandContext context, long sequence, ReadOnlySpan<byte> command)
    {
        _running = $"block {context.Height.Number}, command {context.Position}\t{Explanations.OfCommand(machine, command)}";
        if (context.Version > machine.LatestVersion)
            throw new NotSupportedException(
                $"it supports rules up to version {machine.LatestVersion}, but the block uses version {context.Version}");
    }

    public void Executed(in CommandContext context, ReadOnlySpan<byte> command, ReadOnlySpan<byte> result) =>
        Write(Explanations.OfResult(machine, command, result), Digest.Of(result));

    public void Skipped(in CommandContext context, ReadOnlySpan<byte> read) => Write("skipped", digest: null);

    private void Write(string answer, Digest? digest)
    {
        var (rows, changes) = _difference?.Take(showsOwn: machine is not IExplainedMachine) ?? default;
        lines.WriteLine($"{_running}\t{answer}\t{digest}\t{rows}\t{changes}");
    }
}
