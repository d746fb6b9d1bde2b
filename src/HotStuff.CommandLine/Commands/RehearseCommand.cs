using System.CommandLine;
using HotStuff.Offline;
using HotStuff.Storage;

namespace HotStuff.CommandLine;

/// <summary>
/// <c>hotstuff rehearse</c>: an upgrade replay test, which compares two binaries on the blocks of a chain. Each binary runs in its own
/// process.
/// </summary>
internal sealed class RehearseCommand : FileCommand
{
    private readonly Argument<string> _old = new("OLD") { Description = "The binary that runs now: a .dll or an executable" };
    private readonly Argument<string> _new = new("NEW") { Description = "The binary to install; repeat OLD to test its determinism" };
    private readonly Option<string> _data = NewOption.Text("--data", "A copy of a stopped replica's data directory", "data", "DIR");
    private readonly Option<string> _genesis = NewOption.Text("--genesis", "The genesis file of the chain", "genesis.json", "FILE");
    private readonly Option<string?> _settings = ServiceProgram.SettingsOption();
    private readonly Option<bool> _skipReads = NewOption.Flag("--skip-reads", "Does not run and compare ordered reads");
    private readonly Option<double?> _timeout = NewOption.OptionalSeconds(
        "--request-timeout", "Fails at a request that runs this long; by default it is only named", 1, 86_400);

    public RehearseCommand()
        : base(
            "rehearse",
            "Tests an upgrade: replays stored blocks with the old and the new binary, and reports the first command on which they differ. "
            + "Then begins the new version of the rules, and prints its cost.")
    {
        Arguments.Add(_old);
        Arguments.Add(_new);
        Add(_data, _genesis, _settings, _skipReads, _timeout);
    }

    public override IReadOnlyList<string> Examples => ["hotstuff rehearse old/Shop.dll new/Shop.dll --data copy --genesis genesis.json"];

    protected override async Task<int> RunAsync(ParseResult arguments, CommandFiles files, CancellationToken cancellationToken)
    {
        TimeSpan? timeout = arguments.GetValue(_timeout) is { } seconds ? TimeSpan.FromSeconds(seconds) : null;
        var settings = ServiceProgram.ReadSettings(arguments.GetValue(_settings));
        var programs = Array.ConvertAll(
            [_old, _new], path => new ServiceProgram(arguments.GetRequiredValue(path)) { Timeout = timeout, Settings = settings });
        var genesis = files.GenesisFile(arguments.GetRequiredValue(_genesis));
        var data = Path.GetFullPath(arguments.GetRequiredValue(_data));
        if (!OfflineState.HasStore(data))
            throw ProblemException.Usage($"--data is '{data}'; allowed: a copy of a replica's data directory, which this user can read");

        using var folder = ScratchDirectory.Create();
        var plans = Array.ConvertAll(
            ["old", "new"], name => new RehearsalPlan(genesis, data, folder.PathOf(name)) { SkipsReads = arguments.GetValue(_skipReads) });
        plans[1] = plans[1] with { BeginsVersions = true };
        foreach (var (program, plan) in programs.Zip(plans))
            await RunAsync(program, plan, folder.Path, cancellationToken);
        var old = File.ReadLines(plans[0].TranscriptFile).Select((line, index) =>
        {
            files.Progress.Count("compared", "results", index);
            return line;
        });
        var (isSame, verdict) = Transcript.Compare(old, File.ReadLines(plans[1].TranscriptFile));
        Console.Out.WriteLine(isSame ? verdict : throw new ProblemException(verdict));
        return ExitCode.Ok;
    }

    private static async Task RunAsync(ServiceProgram program, RehearsalPlan plan, string folder, CancellationToken cancellation)
    {
        var planFile = Path.Combine(folder, "plan.json");
        plan.Save(planFile);
        var (exitCode, lines, unfinished) = await program.RunAsync(RehearsalPlan.Variable, planFile, plan.GenesisFile, cancellation);
        if (unfinished is var (mark, problem))
        {
            await File.AppendAllLinesAsync(plan.TranscriptFile, [Transcript.FailureAt(mark, problem)], cancellation);
            return;
        }

        if (exitCode == 0 && File.Exists(plan.TranscriptFile))
            return;
        throw new ProblemException(
            $"{program.FullPath} failed to replay the blocks (exit code {exitCode}): {Printable.Of(string.Join(' ', lines.Take(2)))}");
    }
}
