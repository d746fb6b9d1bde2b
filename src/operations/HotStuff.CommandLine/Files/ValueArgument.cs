using System.CommandLine;
using System.CommandLine.Parsing;

namespace HotStuff.CommandLine;

/// <summary>An argument for which <c>@FILE</c> and <c>-</c> stand for the bytes of a file and of standard input.</summary>
internal sealed class ValueArgument(string name) : Argument<string>(name)
{
    // Hides a path from the parser, which would split the file into arguments. No argument of a process can contain it.
    private const char PathMark = '\0';

    /// <summary>Parses a command line. A file in a value's place still holds arguments if the line is valid only that way.</summary>
    public static ParseResult Parse(string[] arguments, Func<string[], ParseResult> parse)
    {
        ParseResult? preferred = null;
        for (var start = 0; ;)
        {
            var marked = MarkPaths(arguments, start, parse);
            var parsed = parse(marked);
            if (parsed.Errors.Count == 0)
                return parsed;
            preferred ??= parsed;
            if (Array.FindIndex(marked, start, word => word is [PathMark, ..]) is not (>= 0 and var first))
                return preferred;
            start = first + 1;
        }
    }

    /// <summary>Reads the file that the argument names; null if the argument is the value itself. It may block.</summary>
    public byte[]? ReadFile(ParseResult arguments, int maxBytes)
    {
        if (arguments.GetRequiredValue(this) is not [PathMark, .. var path])
            return null;
        var (source, literal) = path == "-" ? ("standard input", "put -- before it") : (path, $"write '@@{path}'");
        try
        {
            using var input = Pipe.Open(path, FileAccess.Read) ?? new Pipe(File.OpenRead(path));
            if (input.IsTerminal)
                throw Problem("is a terminal");
            using var bytes = new MemoryStream();
            var buffer = new byte[64 * 1024];
            while (bytes.Length <= maxBytes && input.Read(buffer) is > 0 and var count)
                bytes.Write(buffer, 0, count);
            // A command that has failed leaves its pipe empty, and must not erase a value.
            if (bytes.Length == 0 && path == "-")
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

    private static string[] MarkPaths(string[] arguments, int start, Func<string[], ParseResult> parse)
    {
        string[] marked = [.. arguments];
        for (var i = start; i < marked.Length && marked[i] != "--"; i++)
        {
            if (marked[i] is not ("-" or ['@', not '@', ..]))
                continue;
            var path = PathMark + marked[i].TrimStart('@');
            // The later arguments are left out, because parsing them would read their files.
            if (PathsIn(parse([.. marked[..i], path])) > marked.Count(word => word is [PathMark, ..]))
                marked[i] = path;
        }

        return marked;
    }

    private static int PathsIn(ParseResult parsed) => parsed.CommandResult.Children
        .Count(child => child is ArgumentResult { Argument: ValueArgument, Tokens: [{ Value: [PathMark, ..] }] });
}
