using System.CommandLine;
using HotStuff.Client;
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
    private readonly Option<string?> _key = NewOption.OptionalText(
        "--key", "A replica's key file, which proves the right to read everything; with --dir, one of that cluster's", "FILE");

    private readonly Option<string?> _clientKey = NewOption.OptionalText(
        "--client-key", "A client key that a replica lists in hotstuff.backup-keys, instead of --key", "FILE");

    private readonly Option<int?> _from = NewOption.OptionalInteger("--from", "Reads only from this replica", 0, EpochRules.MaxReplica);
    private readonly Option<bool> _force = NewOption.Flag(
        "--force", "Continues if fewer than a quorum of replicas respond; the backup may then lack acknowledged commands");

    private readonly Option<bool> _verify = NewOption.Flag("--verify", "Verifies an existing backup against the genesis file, offline");

    public BackupCommand()
        : base("backup", "Writes a certified backup of a running chain to a file. The file contains no private key.")
    {
        Add(_file);
        _current.AddTo(this);
        Add(_key, _clientKey, _from, _force, _verify);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff backup monday.backup --dir ./local",
        "hotstuff backup monday.backup --genesis genesis.json --key replica-0.key",
        "hotstuff backup monday.backup --genesis genesis.json --verify",
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CommandFiles files, CancellationToken cancellationToken)
    {
        var (path, options) = (arguments.GetRequiredValue(_file), _current.Read(arguments));
        if (arguments.GetValue(_verify))
        {
            path = await files.BackupAsync(path);
            await using var stream = File.OpenRead(path);
            files.Report($"{path} is valid: {Verify(stream, path, options.Genesis, files.Progress)}");
            return ExitCode.Ok;
        }

        if (arguments.GetValue(_key) is not null && arguments.GetValue(_clientKey) is not null)
            throw ProblemException.Usage("--key cannot be combined with --client-key");
        path = await files.OutputAsync(path, isBinary: true);
        using var client = arguments.GetValue(_clientKey) is { } clientFile ? ClientKey.Load(clientFile) : null;
        using var replica = client is null ? await LoadReplicaKeyAsync(arguments, options, cancellationToken) : null;
        var key = replica is not null ? BackupKey.Of(replica) : new BackupKey(client!.PublicKey, statement => client.Sign(statement));
        using var file = new NewFile(path);
        var writer = new BackupWriter(options, key, file.Stream)
        {
            From = arguments.GetValue(_from) is { } index ? new ReplicaId(index) : null,
            AcceptsStale = arguments.GetValue(_force),
            Progress = (bytes, total) =>
            {
                file.FlushIfDue();
                files.Progress.Bytes("written", bytes, total);
            },
        };
        await writer.WriteAsync(cancellationToken);
        var description = Verify(file.Stream, path, options.Genesis, files.Progress);
        file.Complete();
        await files.DeliverAsync();
        files.Report($"{path}: {description}");
        await writer.ReportAsync(cancellationToken);
        return ExitCode.Ok;
    }

    private static string Verify(Stream stream, string path, Genesis genesis, WorkProgress progress)
    {
        var backup = new Backup(stream, path, genesis);
        foreach (var record in backup.ReadState())
            progress.Bytes("verified", record.Next, backup.Length);
        return BackupText.Describe(backup);
    }

    private async Task<ReplicaSigner> LoadReplicaKeyAsync(ParseResult arguments, ClientOptions options, CancellationToken cancellation)
    {
        if (arguments.GetValue(_key) is null && _current.LocalCluster(arguments) is null)
            throw ProblemException.Usage("--key or --client-key is missing; a backup needs the right to read everything");
        // The signature scheme, which a key file depends on, may have changed since genesis.
        var epoch = (await _current.AskAsync(arguments, cancellation)).Configuration;
        var file = arguments.GetValue(_key)
            ?? epoch.Committee.Members.Select(_current.LocalCluster(arguments)!.KeyFile).FirstOrDefault(File.Exists)
            ?? throw ProblemException.Usage("--key or --client-key is missing, and --dir has no key file of a current replica");
        return ReplicaKeyFile.LoadOfAnyEpoch(file, epoch);
    }
}
