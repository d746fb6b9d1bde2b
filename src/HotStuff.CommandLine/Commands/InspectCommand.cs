using System.CommandLine;
using System.Text.Json.Nodes;
using HotStuff.Cluster;
using HotStuff.Crypto;
using HotStuff.Offline;
using HotStuff.Operator;
using HotStuff.StateMachine;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff inspect</c>: the views of <c>pbm inspect</c> on a backup, and their export.</summary>
internal sealed class InspectCommand : FileCommand
{
    private const string NameOneMachine = "name the chain's state machine with either --program FILE, --key-value or --machine NAME";

    private readonly Argument<string> _backup = new("BACKUP")
    {
        Description = "A file from 'hotstuff backup'; - for standard input. For history, also the directory of an archive",
    };

    // A variadic argument captures unknown options, so the view's options pass through.
    private readonly Argument<string[]> _view = new("VIEW")
    {
        Arity = ArgumentArity.ZeroOrMore,
        Description =
            "tables, rows TABLE, history TABLE, timers, changes, storage, block HEIGHT, refusals or unmigrated, "
                + "with the options of 'hotstuff pbm help inspect'",
    };

    private readonly Option<string> _genesis = NewOption.Text("--genesis", "Your own copy of the genesis file", "genesis.json", "FILE");
    private readonly Option<string?> _program = NewOption.OptionalText(
        "--program", "The program of the chain's service, a .dll or an executable", "FILE");

    private readonly Option<string?> _settings = ServiceProgram.SettingsOption();
    private readonly Option<bool> _ignoreChecksums = ServiceProgram.IgnoreChecksumsOption();
    private readonly Option<bool> _keyValue = NewOption.Flag("--key-value", "The chain runs the built-in key-value store");
    private readonly Option<string?> _machine = BuiltInMachines.Option("The built-in state machine of a chain that names none");
    private readonly Option<bool> _json = NewOption.Flag("--json", "Writes the page as JSON");
    private readonly Option<string?> _export = NewOption.FileOrPipe(
        "--export", "Writes the whole view, or the rows of all tables, to a new file as JSON Lines; - for standard output");

    private readonly Option<string[]> _archives = NewOption.RepeatableText(
        "--archive", "For history: an archive that continues the backup or the first archive; repeatable", "DIR");

    private readonly PeriodOptions _period = new();

    public InspectCommand()
        : base("inspect", "Verifies a backup offline, and lists or exports its tables, timers, changes, blocks and refusals.")
    {
        Arguments.Add(_backup);
        Arguments.Add(_view);
        Add([_genesis, _program, _settings, _keyValue, _machine, _json, _export, _archives, .. _period.All, _ignoreChecksums]);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff inspect shop.backup --program Shop.dll tables",
        "hotstuff inspect shop.backup --program Shop.dll --export rows.jsonl",
        "hotstuff inspect ./archive --program Shop.dll history orders -k 17",
        "hotstuff inspect ./archive --program Shop.dll --backups ./backups --since 2026-03-02T00:00:00Z history orders -k 17",
        "hotstuff inspect store.backup --key-value rows entries -k greeting",
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CommandFiles files, CancellationToken cancellationToken)
    {
        var program = ServiceProgram.Of(arguments.GetValue(_program), arguments.GetValue(_settings));
        var machine = BuiltInMachines.Named(arguments.GetValue(_machine), arguments.GetValue(_keyValue));
        if (program is not null && machine is not null)
            throw ProblemException.Usage(NameOneMachine);
        var backup = arguments.GetRequiredValue(_backup);
        if (backup != "-" && !Path.Exists(backup))
            throw ProblemException.Usage($"there is no backup file '{backup}'; to inspect a running replica, use 'hotstuff pbm inspect'");
        var words = arguments.GetValue(_view) ?? [];
        var request = words is [] && arguments.IsGiven(_export) ? null : RequestOf(words);
        var isArchive = request is { View: InspectedView.History } && Directory.Exists(backup);
        var archives = ArchivesOf(isArchive ? backup : null, arguments.GetValue(_archives) ?? [], request);
        var (since, until) = _period.Read(arguments, hasArchives: archives is not []);
        var export = arguments.GetValue(_export) is { } given ? Path.GetFullPath(await files.OutputAsync(given, isBinary: false)) : null;
        var genesis = files.GenesisFile(arguments.GetRequiredValue(_genesis));
        if (program is null)
            machine = BuiltInMachines.Choose(machine, genesis) ?? throw ProblemException.Usage(NameOneMachine);
        var start = _period.FindBackup(arguments, isArchive ? null : backup, archives, genesis, files.Progress);
        var file = start is null ? null : Path.GetFullPath(await files.PlainBackupAsync(start, Genesis.Load(genesis)));
        OfflinePlan plan = (since ?? until) is not null ? new PartialRowHistoryPlan(genesis, file, archives, request!, export, since, until)
            : request is { View: InspectedView.History } ? new RowHistoryPlan(genesis, file, archives, request, export)
            : export is null ? new InspectionPlan(genesis, file!, request!)
            : new ExportPlan(genesis, file!, request, export);
        plan = plan with { Progress = files.Progress, IgnoresChecksums = arguments.GetValue(_ignoreChecksums) };
        var report = program is not null ? await program.RunAsync(plan, cancellationToken) : plan.Run(BuiltInMachines.Create(machine));
        if (export is not null)
        {
            await files.DeliverAsync();
            files.Report(report);
            return ExitCode.Ok;
        }

        var page = JsonNode.Parse(report, documentOptions: new() { MaxDepth = Shown.MaxDepth })!;
        var auditedFrom = archives is [] ? null : _period.NameOfStart(arguments) ?? (file is null ? "genesis" : "the backup");
        OperatorSession.Write(Console.Out, InspectPalette.ResultOf(request!, page, auditedFrom), arguments.GetValue(_json));
        return ExitCode.Ok;
    }

    private static string[] ArchivesOf(string? first, string[] others, ViewRequest? request)
    {
        var archives = first is null ? others : [first, .. others];
        if (Array.Find(archives, archive => !Directory.Exists(archive)) is { } missing)
            throw ProblemException.Usage($"there is no directory '{missing}'; allowed: a replica's hotstuff.archive-directory, or a copy");
        return archives is [] || request is { View: InspectedView.History }
            ? Array.ConvertAll(archives, Path.GetFullPath)
            : throw ProblemException.Usage("--archive works only with the view history");
    }

    private static ViewRequest RequestOf(string[] words)
    {
        try
        {
            var (command, arguments) = OperatorPalettes.Catalog.Find(["inspect", .. words]);
            return InspectPalette.RequestOf(command.Name, arguments) is { View: not InspectedView.Values } request
                ? request
                : throw ProblemException.Usage("a backup has no private values: use 'hotstuff pbm inspect values', or 'hotstuff drill'");
        }
        catch (CommandProblemException problem)
        {
            throw ProblemException.Usage(problem.Message);
        }
    }
}
