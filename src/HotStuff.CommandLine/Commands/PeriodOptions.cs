using System.CommandLine;
using System.Globalization;
using HotStuff.Crypto;
using HotStuff.Offline;

namespace HotStuff.CommandLine;

/// <summary>The options that limit the history of a row to some blocks.</summary>
internal sealed class PeriodOptions
{
    private readonly Option<string?> _since = NewOption.OptionalText(
        "--since", "For the history in an archive: the first height, or a time such as 2026-03-02T14:05:00Z", "BLOCK");

    private readonly Option<string?> _until = NewOption.OptionalText("--until", "The last height or time of that history", "BLOCK");
    private readonly Option<string?> _backups = NewOption.OptionalText(
        "--backups", "A folder of backups: the execution begins at the last of their checkpoints before --since", "DIR");

    public Option[] All => [_since, _until, _backups];

    public (BlockBound? Since, BlockBound? Until) Read(ParseResult arguments, bool hasArchives)
    {
        var (since, until) = (BoundOf(arguments, _since), BoundOf(arguments, _until));
        if (!hasArchives && (since ?? until) is not null)
            throw ProblemException.Usage("--since and --until work only with the view history and an archive");
        return since?.Height > until?.Height || since?.Time > until?.Time
            ? throw ProblemException.Usage("--since is later than --until")
            : (since, until);
    }

    /// <summary>The backup at which to begin, unless the user has named one; null for genesis.</summary>
    public string? FindBackup(ParseResult arguments, string? named, string[] archives, string genesisFile, WorkProgress progress)
    {
        if (arguments.GetValue(_backups) is not { } folder)
            return named;
        if (named is not null || BoundOf(arguments, _since) is not { } since)
            throw ProblemException.Usage("--backups needs --since, and an archive as the first argument");
        if (!Directory.Exists(folder))
            throw ProblemException.Usage($"there is no directory '{folder}'; allowed: a folder with files *.backup or *.backup.gz");
        var nearest = NearestBackup.In(
            folder, since, archives, Genesis.Load(genesisFile), progress, problem => Note($"skipping a file: {problem}"));
        if (nearest is null)
            Note($"no backup in {folder} has a usable checkpoint before --since, so the execution begins at genesis");
        return nearest;

        static void Note(string line) => Console.Error.WriteLine(Printable.Of(line));
    }

    /// <summary>Names the start of a history; null if the user has given none.</summary>
    public string? NameOfStart(ParseResult arguments) =>
        arguments.GetValue(_since) is { } since ? BoundOf(arguments, _since)!.Height is null ? since : $"height {since}" : null;

    private static BlockBound? BoundOf(ParseResult arguments, Option<string?> option) => arguments.GetValue(option) switch
    {
        null => null,
        var text when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var height) => new(Height: height),
        var text => new(Time: LastBlockOptions.TimeOf(text) ?? throw ProblemException.Usage(
            $"{option.Name} is '{text}'; allowed: a height, or a time with its zone, such as 2026-03-02T14:05:00Z")),
    };
}
