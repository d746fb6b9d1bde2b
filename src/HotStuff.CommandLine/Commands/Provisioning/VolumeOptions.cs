using System.CommandLine;

namespace HotStuff.CommandLine;

/// <summary>The options of <c>provision</c> for the volumes that hold a replica's archive and its backups.</summary>
internal sealed class VolumeOptions
{
    private readonly Option<string?> _archive = NewOption.OptionalText(
        "--archive", "Keeps all blocks, for audits and restores, on the volume that is mounted at this absolute path", "DIR");

    private readonly Option<string?> _backups = NewOption.OptionalText(
        "--backups", "Writes a compressed daily backup to the volume that is mounted at this absolute path", "DIR");

    private readonly Option<int> _kept = NewOption.Integer(
        "--keep-backups", "The number of daily backups to keep", BackupJob.DefaultKept, 1, 1000);

    public IReadOnlyList<Option> All => [_archive, _backups, _kept];

    public (string? Archive, string? Backups, int Kept) Read(ParseResult arguments)
    {
        var (archive, backups) = (PathOf(arguments, _archive), PathOf(arguments, _backups));
        if (backups is null && arguments.IsGiven(_kept))
            throw ProblemException.Usage($"{_kept.Name} needs {_backups.Name}");
        return archive is not null && archive == backups
            ? throw ProblemException.Usage($"{_archive.Name} and {_backups.Name} are both '{archive}'; allowed: different directories")
            : (archive, backups, arguments.GetValue(_kept));
    }

    private static string? PathOf(ParseResult arguments, Option<string?> option) => arguments.GetValue(option) switch
    {
        null => null,
        var given when given.TrimEnd('/') is var path && ReplicaMachine.IsPlainPath(path) => path,
        var given => throw ProblemException.Usage(
            $"{option.Name} is '{given}'; allowed: an absolute path made of letters, digits and / . _ -"),
    };
}
