using System.CommandLine;
using HotStuff.Cluster;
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
        var copy = TryCopy(data, folder.PathOf("data"), files.Progress);
        var plans = Array.ConvertAll(["old", "new"], name =>
            new RehearsalPlan(genesis, data, Path.Combine(Directory.CreateDirectory(folder.PathOf(name)).FullName, "transcript"))
            {
                SkipsReads = arguments.GetValue(_skipReads),
                IsBrief = true,
            });
        plans[1] = plans[1] with { BeginsVersions = true, DataDirectory = copy ?? data };
        var verdict = await CompareAsync(programs, plans, cancellationToken);
        for (var i = 0; i < programs.Length; i++)
        {
            if (verdict.UndescribedBlockOf(i) is not { } block)
                continue;
            await RunAsync(programs[i], plans[i] with { DescribedBlock = block }, cancellationToken);
            verdict = verdict.WithDescription(i, File.ReadLines(plans[i].TranscriptFile));
        }

        Console.Out.WriteLine(verdict.IsSame ? verdict.Text : throw new ProblemException(verdict.Text));
        return ExitCode.Ok;
    }

    /// <summary>Only one process can open a store. The entries and the checksums are only read, so the copy links to them.</summary>
    /// <returns>Null if there is no room, or if this user may not create links, as on Windows.</returns>
    private static string? TryCopy(string data, string copy, WorkProgress progress)
    {
        try
        {
            Directory.CreateDirectory(copy);
            foreach (var name in ((string[])["state", ChecksumFolder.FolderName]).Where(name => Directory.Exists(Path.Combine(data, name))))
                Directory.CreateSymbolicLink(Path.Combine(copy, name), Path.Combine(data, name));
            StoreFiles.Duplicate(data, copy, bytes => progress.Bytes("copied", bytes));
            return OfflineState.HasStore(copy) ? copy : null;
        }
        catch (Exception problem) when (FileErrors.Is(problem))
        {
            WorkLock.TryCleanUp(() => Directory.Delete(copy, recursive: true));
            return null;
        }
    }

    /// <summary>Compares while the programs run, and ends them at the first difference, after which one of them may well hang.</summary>
    private static async Task<RehearsalVerdict> CompareAsync(
        ServiceProgram[] programs, RehearsalPlan[] plans, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var old = RunAsync(programs[0], plans[0], stop.Token);
        var next = RunNewAsync();
        try
        {
            var verdict = await Task.Factory.StartNew(
                () => RehearsalVerdict.Of(
                    GrowingFile.LinesOf(plans[0].TranscriptFile, old), GrowingFile.LinesOf(plans[1].TranscriptFile, next)),
                cancellation,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default);
            if (verdict.IsSame)
                await old;
            return verdict;
        }
        finally
        {
            // Their files can be opened again, or removed, only after they have exited.
            await stop.CancelAsync();
            await Task.WhenAll(old, next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task RunNewAsync()
        {
            if (plans[0].DataDirectory == plans[1].DataDirectory)
                await old;
            await RunAsync(programs[1], plans[1], stop.Token);
        }
    }

    private static async Task RunAsync(ServiceProgram program, RehearsalPlan plan, CancellationToken cancellation)
    {
        var planFile = Path.Combine(Path.GetDirectoryName(plan.TranscriptFile)!, "plan.json");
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
