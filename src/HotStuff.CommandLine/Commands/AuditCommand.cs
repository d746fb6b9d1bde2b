using System.CommandLine;
using HotStuff.Crypto;
using HotStuff.Offline;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff audit</c>: verifies archives offline, and optionally executes their commands again.</summary>
internal sealed class AuditCommand : FileCommand
{
    private readonly Argument<string[]> _archives = new("DIR")
    {
        Description = "The archive; further archives before it supply the blocks that it lacks",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly Option<string> _genesis = NewOption.Text("--genesis", "Your own copy of the genesis file", "genesis.json", "FILE");
    private readonly Option<string?> _program = NewOption.OptionalText(
        "--program", "Executes the commands with the service's program, a .dll or an executable, and compares the checkpoints", "FILE");

    private readonly Option<string?> _settings = ServiceProgram.SettingsOption();
    private readonly Option<bool> _ignoreChecksums = ServiceProgram.IgnoreChecksumsOption();
    private readonly Option<bool> _keyValue = NewOption.Flag("--key-value", "Executes the commands with the built-in key-value store");
    private readonly Option<string?> _machine = BuiltInMachines.Option("Executes the commands with this built-in state machine");
    private readonly Option<string?> _export = NewOption.FileOrPipe(
        "--export", "Writes each command with time, caller and result to a new file, as JSON Lines; - for standard output");

    private readonly Option<bool> _clientsOnly = NewOption.Flag("--clients-only", "Leaves timers and starts of versions out of --export");
    private readonly Option<bool> _skipReads = NewOption.Flag("--skip-reads", "Lists ordered reads in --export without running them");

    private readonly Option<string?> _backup = NewOption.FileOrPipe(
        "--backup", "Begins at this backup instead of at genesis; - for standard input");

    private readonly Option<long?> _minHeight = NewOption.OptionalHeight("--min-height", "Fails unless the archive reaches this height");

    public AuditCommand()
        : base("audit", "Verifies an archive of blocks against the genesis file, and names the first missing or altered block.")
    {
        Add(_archives);
        Add(_genesis, _program, _settings, _keyValue, _machine, _export, _clientsOnly, _skipReads, _backup, _minHeight, _ignoreChecksums);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff audit ./archive --genesis genesis.json",
        "hotstuff audit ./cold ./archive --genesis genesis.json --program Shop.dll --export commands.jsonl",
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CommandFiles files, CancellationToken cancellationToken)
    {
        var program = ServiceProgram.Of(arguments.GetValue(_program), arguments.GetValue(_settings));
        var machine = BuiltInMachines.Named(arguments.GetValue(_machine), arguments.GetValue(_keyValue));
        if (program is not null && machine is not null)
            throw ProblemException.Usage("--program cannot be combined with --key-value or --machine");
        var export = arguments.GetValue(_export) is { } given ? Path.GetFullPath(await files.OutputAsync(given, isBinary: false)) : null;
        var archives = arguments.GetRequiredValue(_archives);
        if (Array.Find(archives, archive => !Directory.Exists(archive)) is { } missing)
            throw ProblemException.Usage($"there is no directory '{missing}'; allowed: a replica's hotstuff.archive-directory, or a copy");
        var genesis = files.GenesisFile(arguments.GetRequiredValue(_genesis));
        if (program is null && (machine ?? export) is not null)
        {
            machine = BuiltInMachines.Choose(machine, genesis)
                ?? throw ProblemException.Usage("--export needs --program, --key-value or --machine, because results come from execution");
        }

        using var filter = arguments.GetValue(_clientsOnly)
            ? new ClientExport(export ?? throw ProblemException.Usage("--clients-only needs --export"))
            : null;
        var plan = new AuditPlan(genesis, Array.ConvertAll(archives, Path.GetFullPath))
        {
            ExportFile = filter?.FullFile ?? export,
            BackupFile = arguments.GetValue(_backup) is { } backup
                ? Path.GetFullPath(await files.PlainBackupAsync(backup, Genesis.Load(genesis)))
                : null,
            SkipsReads = arguments.GetValue(_skipReads),
            IgnoresChecksums = arguments.GetValue(_ignoreChecksums),
            MinHeight = arguments.GetValue(_minHeight) ?? 0,
            Progress = files.Progress,
        };
        var report = program is not null ? await program.RunAsync(plan, cancellationToken)
            : machine is not null ? plan.Run(BuiltInMachines.Create(machine))
            : plan.Verify();
        filter?.Complete(cancellationToken);
        await files.DeliverAsync();
        files.Report(report.TrimEnd());
        return ExitCode.Ok;
    }
}
