using System.CommandLine;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Offline;
using HotStuff.Storage;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff backup</c>: writes a backup of a running chain, or verifies one.</summary>
internal sealed class BackupCommand : FileCommand
{
    private readonly Argument<string> _file = new("FILE") { Description = "The backup to write, which must not exist; - for a pipe" };
    private readonly CurrentReplicas _current = new();
    private readonly BackupKeyOptions _key = new();
    private readonly Option<int?> _from = NewOption.OptionalInteger("--from", "Reads only from this replica", 0, EpochRules.MaxReplica);
    private readonly Option<bool> _force = NewOption.Flag(
        "--force", "Continues if fewer than a quorum of replicas respond; the backup may then lack acknowledged commands");

    private readonly Option<bool> _compress = NewOption.Flag("--compress", "Writes a gzip file, which all commands read directly");
    private readonly Option<bool> _verify = NewOption.Flag("--verify", "Verifies an existing backup, offline");

    public BackupCommand()
        : base("backup", "Writes a certified backup of a running chain to a file. The file contains no private key.")
    {
        Add(_file);
        _current.AddTo(this);
        _key.AddTo(this);
        Add(_from, _force, _compress, _verify);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff backup monday.backup --dir ./local",
        "hotstuff backup monday.backup.gz --compress --genesis genesis.json --key replica-0.key",
        "hotstuff backup monday.backup --genesis genesis.json --verify",
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CommandFiles files, CancellationToken cancellationToken)
    {
        var (path, options) = (arguments.GetRequiredValue(_file), _current.Read(arguments));
        if (arguments.GetValue(_verify))
        {
            path = await files.PlainBackupAsync(path, options.Genesis);
            await using var stream = File.OpenRead(path);
            var existing = Verify(stream, path, options.Genesis, files.Progress);
            Confirm(existing, path, options.Genesis);
            if (existing.HasUnconfirmedState)
            {
                throw new ProblemException(
                    $"{path} is not confirmed: only retired keys certify its state, so it could be forged. "
                    + "Take another backup once the chain has a checkpoint in its current epoch");
            }

            files.Report($"{path} is valid: {BackupText.Describe(existing)}");
            return ExitCode.Ok;
        }

        path = await files.OutputAsync(path, isBinary: true);
        var (key, secret) = await _key.LoadAsync(arguments, options, _current.LocalCluster(arguments), cancellationToken);
        using var loaded = secret;
        using var file = new NewFile(path);
        // Downloading and verifying both seek. This file is never completed, and the temporary directory may be too small for it.
        using var uncompressed = arguments.GetValue(_compress) ? new NewFile($"{path}.uncompressed") : null;
        var download = uncompressed ?? file;
        var writer = new BackupWriter(options, key, download.Stream)
        {
            From = arguments.GetValue(_from) is { } index ? new ReplicaId(index) : null,
            AcceptsStale = arguments.GetValue(_force),
            Progress = (bytes, total) =>
            {
                download.FlushIfDue();
                files.Progress.Bytes("written", bytes, total);
            },
        };
        await writer.WriteAsync(cancellationToken);
        var backup = Verify(download.Stream, path, options.Genesis, files.Progress);
        var description = BackupText.Describe(backup);
        if (uncompressed is not null)
        {
            CompressedBackup.Compress(uncompressed.Stream, file, files.Progress);
            description += $"{Environment.NewLine}Compressed to {WorkProgress.Size(file.Stream.Length)}.";
        }

        file.Complete();
        await files.DeliverAsync();
        files.Report($"{path}: {description}");
        // The file is kept, because an epoch change during the download can cause this too.
        Confirm(backup, path, options.Genesis);
        await writer.ReportAsync(cancellationToken);
        return ExitCode.Ok;
    }

    private static Backup Verify(Stream stream, string path, Genesis genesis, WorkProgress progress)
    {
        var backup = new Backup(stream, path, genesis, progress);
        foreach (var record in backup.ReadState())
            progress.Bytes("verified", record.Next, backup.Length);
        return backup;
    }

    private static void Confirm(Backup backup, string path, Genesis genesis) =>
        RememberedEpochs.Confirm(path, genesis, later => backup.WhyNotIn(EpochChain.TrustedBy(later)));
}
