using System.CommandLine;
using System.CommandLine.Parsing;

namespace HotStuff.CommandLine;

/// <summary>An argument for which <c>@FILE</c> and <c>-</c> stand for the bytes of a file and of standard input.</summary>
internal sealed class ValueArgument(string name) : Argument<string>(name)
{
    // Hides a path from the parser, which would split the file into arguments. No argument of a process can contain it.
    private const char PathMark = '\0';
    private const int MaxAmbiguousFiles = 8;
    private const int MaxArgumentFiles = 256;

    /// <summary>Parses a command line. A file in a value's place still holds arguments if the line is valid only that way.</summary>
    public static ParseResult Parse(string[] arguments, ArgumentFiles files, Func<string[], ParseResult> parse)
    {
        ParseResult? preferred = null;
        for (int split = 0, choices = 1; split < choices; split++)
        {
            var parsed = parse(MarkPaths(arguments, split, files, parse, out var ambiguous));
            if (parsed.Errors.Count == 0)
                return parsed;
            preferred ??= parsed;
            choices = Math.Max(choices, 1 << Math.Min(ambiguous, MaxAmbiguousFiles));
        }

        return preferred!;
    }

    /// <summary>Reads the file that the argument names; null if the argument is the value itself. It may block.</summary>
    public byte[]? ReadFile(ParseResult arguments, int maxBytes)
    {
        if (arguments.GetRequiredValue(this) is not [PathMark, .. var path])
            return null;
        var (source, literal) = path == "-" ? ("standard input", "put -- before it") : (path, $"write '@@{path}'");
        try
        {
            var pipe = Pipe.Open(path, FileAccess.Read);
            using var input = pipe ?? new Pipe(File.OpenRead(path));
            if (input.IsTerminal)
                throw Problem("is a terminal");
            using var bytes = new MemoryStream();
            var buffer = new byte[64 * 1024];
            while (bytes.Length <= maxBytes && input.Read(buffer) is > 0 and var count)
                bytes.Write(buffer, 0, count);
            // A command that has failed leaves its pipe empty, and must not erase a value.
            if (bytes.Length == 0 && pipe is not null && path != "/dev/null")
                throw Problem("is empty; for an empty value write ''");
            return bytes.Length <= maxBytes
                ? bytes.ToArray()
                : throw ProblemException.Usage($"{source} has more than {maxBytes} bytes, which is too large for any chain");
        }
        catch (Exception problem) when (FileErrors.Is(problem))
        {
            throw Problem($"cannot be read: {FileErrors.CauseOf(path, problem)}");
        }

        ProblemException Problem(string cause) =>
            ProblemException.Usage($"{Name} comes from {source}, which {cause}; for the text itself {literal}");
    }

    // Expands the files of arguments, since they may name a value's file too. Each file in a value's place is ambiguous, and has a bit in
    // split that says whether it holds arguments.
    private static string[] MarkPaths(
        string[] arguments, int split, ArgumentFiles files, Func<string[], ParseResult> parse, out int ambiguous)
    {
        string[] marked = [.. arguments];
        ambiguous = 0;
        for (int i = 0, expanded = 0; i < marked.Length && marked[i] != "--"; i++)
        {
            if (marked[i] is not (("-" or ['@', not '@', ..]) and var given))
                continue;
            var path = PathMark + given.TrimStart('@');
            // The later arguments are left out, because parsing them would read their files.
            var isValue = PathsIn(parse([.. marked[..i], path])) > marked.Count(word => word is [PathMark, ..]);
            if (isValue && (given == "-" || (split & (1 << ambiguous++)) == 0))
            {
                marked[i] = path;
            }
            else if (given != "-" && expanded++ < MaxArgumentFiles && files.TryReplace(given[1..], out var words, out _))
            {
                marked = [.. marked[..i], .. words!, .. marked[(i + 1)..]];
                i--;
            }
        }

        return marked;
    }

    private static int PathsIn(ParseResult parsed) => parsed.CommandResult.Children
        .Count(child => child is ArgumentResult { Argument: ValueArgument, Tokens: [{ Value: [PathMark, ..] }] });
}
