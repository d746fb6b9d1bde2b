using System.CommandLine;
using System.Text.Json.Nodes;
using HotStuff.Cluster;
using HotStuff.Offline;
using HotStuff.Operator;
using HotStuff.StateMachine;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff inspect</c>: the views of <c>pbm inspect</c> on a backup, and their export.</summary>
internal sealed class InspectCommand : HostCommand
{
    private readonly Argument<string> _backup = new("BACKUP") { Description = "A file that 'hotstuff backup' has written" };

    // A variadic argument captures unknown options, so the view's options pass through.
    private readonly Argument<string[]> _view = new("VIEW")
    {
        Arity = ArgumentArity.ZeroOrMore,
        Description = "tables, rows TABLE, timers, changes, block HEIGHT or refusals, with the options of 'hotstuff pbm help inspect'",
    };

    private readonly Option<string> _genesis = NewOption.Text("--genesis", "Your own copy of the genesis file", "genesis.json", "FILE");
    private readonly Option<string?> _program = NewOption.OptionalText(
        "--program", "The program of the chain's service, a .dll or an executable", "FILE");

    private readonly Option<bool> _keyValue = NewOption.Flag("--key-value", "The chain runs the built-in key-value store");
    private readonly Option<string?> _machine = BuiltInMachines.Option("The built-in state machine that the chain runs");
    private readonly Option<bool> _json = NewOption.Flag("--json", "Writes the page as JSON");
    private readonly Option<string?> _export = NewOption.OptionalText(
        "--export", "Writes all pages of the view to a new file, as JSON Lines; without a view, the rows of all tables", "FILE");

    public InspectCommand()
        : base("inspect", "Verifies a backup offline, and lists or exports its tables, timers, changes, blocks and refusals.")
    {
        Arguments.Add(_backup);
        Arguments.Add(_view);
        Add(_genesis, _program, _keyValue, _machine, _json, _export);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff inspect shop.backup --program Shop.dll tables",
        "hotstuff inspect shop.backup --program Shop.dll --export rows.jsonl",
        "hotstuff inspect store.backup --key-value rows entries -k greeting",
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var program = arguments.GetValue(_program) is { } path ? new ServiceProgram(path) : null;
        var machine = BuiltInMachines.Named(arguments.GetValue(_machine), arguments.GetValue(_keyValue));
        if (program is null == machine is null)
            throw ProblemException.Usage("name the chain's state machine with either --program FILE, --key-value or --machine NAME");
        var backup = arguments.GetRequiredValue(_backup);
        if (!File.Exists(backup))
            throw ProblemException.Usage($"there is no backup file '{backup}'; to inspect a running replica, use 'hotstuff pbm inspect'");
        var (genesis, words) = (Path.GetFullPath(arguments.GetRequiredValue(_genesis)), arguments.GetValue(_view) ?? []);
        Crypto.Genesis.Load(genesis);

        if (arguments.GetValue(_export) is { } export)
        {
            var plan = new ExportPlan(genesis, Path.GetFullPath(backup), words is [] ? null : RequestOf(words), Path.GetFullPath(export));
            Console.Out.WriteLine(await RunAsync(plan, program, machine, cancellationToken));
            return ExitCode.Ok;
        }

        var request = RequestOf(words);
        var report = await RunAsync(new InspectionPlan(genesis, Path.GetFullPath(backup), request), program, machine, cancellationToken);
        var page = JsonNode.Parse(report, documentOptions: new() { MaxDepth = Shown.MaxDepth })!;
        OperatorSession.Write(Console.Out, InspectPalette.ResultOf(request, page), arguments.GetValue(_json));
        return ExitCode.Ok;
    }

    private static ViewRequest RequestOf(string[] words)
    {
        try
        {
            var (command, arguments) = OperatorPalettes.Catalog.Find(["inspect", .. words]);
            return InspectPalette.RequestOf(command.Name, arguments);
        }
        catch (CommandProblemException problem)
        {
            throw ProblemException.Usage(problem.Message);
        }
    }

    private static Task<string> RunAsync(OfflinePlan plan, ServiceProgram? program, string? machine, CancellationToken cancellation) =>
        program?.RunAsync(plan, cancellation)
        ?? Task.Run(() => plan.Run(BuiltInMachines.Create(machine)), cancellation).WaitAsync(cancellation);
}
