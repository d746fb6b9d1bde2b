using System.CommandLine;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.Offline;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff restore</c>: fills a replica's empty data directory from a backup.</summary>
internal sealed class RestoreCommand : HostCommand
{
    private readonly Argument<string> _file = new("FILE") { Description = "The backup" };
    private readonly Option<string?> _data = NewOption.OptionalText("--data", "The replica's data directory, which must be empty", "DIR");
    private readonly Option<string?> _machine = BuiltInMachines.Option("The built-in state machine that the chain runs, if not kv");
    private readonly CurrentReplicas _current = new();
    private readonly Option<bool> _lostChain = NewOption.Flag(
        "--lost-chain", "All replicas have lost their data: prepares to restart the chain from the backup, which the owners must approve");

    public RestoreCommand()
        : base("restore", "Fills a replica's empty data directory from a backup, to join a running chain or to restart a lost one.")
    {
        Add(_file);
        Add(_data, _machine, _lostChain);
        _current.AddTo(this);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff restore monday.backup --genesis genesis.json --data ./data",
        "hotstuff restore monday.backup --genesis genesis.json --data ./data --lost-chain",
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var (path, isLost) = (arguments.GetRequiredValue(_file), arguments.GetValue(_lostChain));
        var data = arguments.GetValue(_data) ?? throw ProblemException.Usage("--data is missing; allowed: the replica's data directory");
        var options = _current.Read(arguments);
        await using var stream = File.OpenRead(path);
        var backup = new Backup(stream, path, options.Genesis);
        var status = await CurrentReplicas.AskAsync(
            options with { KnownEpoch = backup.Epochs.Latest }, includeEvidence: false, cancellationToken);
        var whyNot = isLost
            ? RestoreChecks.WhyNotLost(backup, status) ?? WhyLaterEpoch(arguments, options, backup)
            : RestoreChecks.WhyNotRunning(backup, status);
        if (whyNot is not null)
            throw new ProblemException(whyNot);

        var text = new BackupText("restored");
        new Restoration(backup)
        {
            ChainLostAt = isLost ? TimeProvider.System.GetUtcNow() : null,
            Progress = bytes =>
            {
                cancellationToken.ThrowIfCancellationRequested();
                text.ShowProgress(bytes, backup.Length);
            },
        }.Into(data, options.Genesis);
        BuiltInMachines.Remember(data, arguments.GetValue(_machine));
        Console.Out.WriteLine($"{data}: {BackupText.Describe(backup)}");
        Terminal.Lines(isLost ? Consequences(backup) : ["Start the replica. It fetches the later blocks from the others."]);
        return ExitCode.Ok;
    }

    private static IEnumerable<string> Consequences(Backup backup) =>
    [
        $"The chain will continue from block {backup.Certificate.Block.Hash} of view {backup.Certificate.View.Number}.",
        $"All commands up to {BackupText.LastBlockOf(backup)} are kept. Every later one is lost, even if it was acknowledged.",
        "Idempotency keys and revocations of lost commands are forgotten, and timers that fired since then fire again.",
        $"Continue only if epoch {backup.Epochs.Latest.Epoch.Number} is the last epoch that began.",
        "The replica will not vote until the owners approve. Restore and start all replicas, and then draft the next epoch with:",
        "  hotstuff epoch salvage --backup FILE",
    ];

    /// <summary>Epoch files are the only trace of a later epoch that the loss of all data directories leaves.</summary>
    private string? WhyLaterEpoch(ParseResult arguments, ClientOptions options, Backup backup)
    {
        var epoch = backup.Epochs.Latest;
        var files = Directory.EnumerateFiles(Path.GetDirectoryName(_current.GenesisFile(arguments))!, "*.json");
        return files.Order(StringComparer.Ordinal).Prepend(options.EpochFile).OfType<string>().FirstOrDefault(IsLater) is { } later
            ? $"the backup is of epoch {epoch.Epoch.Number}, but {later} describes a later epoch. If that epoch began, the replicas would "
                + "contradict their signatures: use a newer backup. If it never began, remove the file"
            : null;

        bool IsLater(string file)
        {
            try
            {
                return NextEpoch.Load(file).Configuration is var next && next.ChainId == epoch.ChainId && next.Epoch > epoch.Epoch;
            }
            catch (ConfigurationProblemException)
            {
                return false;
            }
        }
    }
}
