using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using HotStuff.Crypto;
using HotStuff.Hosting;
using HotStuff.Offline;
using HotStuff.Storage;

namespace HotStuff.CommandLine;

/// <summary>A service's own program, in a separate process. With a plan, it runs its state machine without starting its replica.</summary>
internal sealed class ServiceProgram
{
    private const int MaxLines = 1000;

    // The serializer's words when a program crashes on a kind of plan that it lacks.
    private const string UnknownPlan = "unrecognized type discriminator id";

    private static readonly TimeSpan DescriptionBound = TimeSpan.FromSeconds(60);

    /// <exception cref="ProblemException">There is no such file.</exception>
    public ServiceProgram(string path) => FullPath = File.Exists(path)
        ? Path.GetFullPath(path)
        : throw ProblemException.Usage($"there is no program '{path}'; pass the path of its .dll or executable");

    public string FullPath { get; }

    /// <summary>How long one request of a plan may run; null for no limit.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>What overrides the published settings while the program carries out a plan.</summary>
    public IReadOnlyDictionary<string, string?> Settings { get; init; } = ReadSettings(null);

    private string Folder => Path.GetDirectoryName(FullPath)!;

    public static Option<string?> SettingsOption() => NewOption.OptionalText(
        "--settings", "A JSON file, such as a node's appsettings.json, with settings that the program needs to start", "FILE");

    public static Option<bool> IgnoreChecksumsOption() =>
        NewOption.Flag("--ignore-checksums", "Accepts other results of blocks than the unsigned checksums in the copies say");

    public static Dictionary<string, string?> ReadSettings(string? file) => AppSettings.Read(file is null ? [] : [file]);

    /// <summary>The program of the options <c>--program</c> and <c>--settings</c>; null if there is none.</summary>
    public static ServiceProgram? Of(string? path, string? settingsFile) =>
        path is not null ? new ServiceProgram(path) { Settings = ReadSettings(settingsFile) }
        : settingsFile is null ? null
        : throw ProblemException.Usage("--settings needs --program");

    /// <summary>Asks the program what a new chain must know about its state machine.</summary>
    /// <exception cref="ProblemException">The program failed, or started no replica.</exception>
    public async Task<MachineDescription> DescribeAsync(PortPlan ports, CancellationToken cancellation)
    {
        // A program may resolve its client before it starts its host, which takes some genesis file.
        using var folder = ScratchDirectory.Create();
        var genesisFile = folder.PathOf("genesis.json");
        KeyGenerator.Create("trial", replicas: 1, address: ports.Local).Genesis.Save(genesisFile);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(DescriptionBound);
        try
        {
            return DescriptionPlan.Read(await RunAsync(new DescriptionPlan(genesisFile), timeout.Token));
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new ProblemException(
                $"{FullPath} has started no host with AddTypedReplica or AddHotStuffReplica after {DescriptionBound.TotalSeconds:0} s");
        }
    }

    /// <summary>Has the program carry out a plan, whose paths must be absolute. Returns the plan's report.</summary>
    /// <exception cref="ProblemException">The program failed.</exception>
    public async Task<string> RunAsync(OfflinePlan plan, CancellationToken cancellation)
    {
        using var folder = ScratchDirectory.Create();
        var planFile = folder.PathOf("plan.json");
        plan.Save(planFile);
        var (exitCode, lines, unfinished) = await RunAsync(OfflinePlan.Variable, planFile, plan.GenesisFile, cancellation);
        if (unfinished is var (mark, problem))
            throw new ProblemException($"the program fails in {mark}: {problem}");
        if (exitCode == 0 && File.Exists(OfflinePlan.ReportFileOf(planFile)))
            return await File.ReadAllTextAsync(OfflinePlan.ReportFileOf(planFile), cancellation);
        throw new ProblemException(exitCode == 0
            ? $"{FullPath} cannot run offline: name the service's program, built with HotStuff.Hosting"
            : Printable.Of(exitCode == 1 && lines is [var reason, ..] ? reason : Failure()));

        string Failure() => Array.Exists(lines, line => line.Contains(UnknownPlan, StringComparison.Ordinal))
            ? $"{FullPath} has an older version of HotStuff.Hosting, which cannot do this: name a newer build"
            : $"{FullPath} failed (exit code {exitCode}): {string.Join(' ', lines.Take(2))}"
                + (plan is DescriptionPlan || Settings.Count > 0 || File.Exists(OfflinePlan.BegunFileOf(planFile))
                    ? ""
                    : "; if its Program.cs needs the node's settings, pass --settings FILE");
    }

    /// <summary>Runs the program in the folder of the plan. Returns the lines of its standard error, then those of its output.</summary>
    public async Task<(int ExitCode, string[] Lines, UnfinishedRequest? Unfinished)> RunAsync(
        string variable, string planFile, string genesisFile, CancellationToken cancellation)
    {
        var start = StartInfo(Path.GetDirectoryName(planFile)!);
        Pass(Settings, prefix: "", start);
        start.Environment[variable] = planFile;
        // An application may resolve its client before it starts the host, and the client reads this file.
        start.Environment["HOTSTUFF__GENESIS_FILE"] = genesisFile;
        start.Environment["DOTNET_CONTENTROOT"] = Folder;
        // The caller removes this folder, even if it has killed the program while that had a backup unpacked.
        start.Environment["TMPDIR"] = start.Environment["TMP"] = start.WorkingDirectory;
        // Profiling doubles the time until the code is optimized, which a run of minutes does not regain.
        start.Environment.TryAdd("DOTNET_TieredPGO", "0");
        // .NET optimizes nothing until it has met no new method for 100 ms, or on one core for a second. There that doubles a replay.
        start.Environment.TryAdd("DOTNET_TC_CallCountingDelayMs", "1");
        using var watch = new ProgramWatch(start);
        using var process = Start(start);
        await using var stop = cancellation.Register(() => process.Kill(entireProcessTree: true));
        var (output, errors) = (ReadAsync(process.StandardOutput, cancellation), ReadAsync(process.StandardError, cancellation));
        // Its files can be removed only after it has exited.
        var unfinished = await watch.WaitAsync(process, Timeout);
        cancellation.ThrowIfCancellationRequested();
        // The runtime's last words, such as "Stack overflow.", begin the standard error.
        if (unfinished is not null && await errors is [var first, ..])
            unfinished = unfinished with { Problem = $"{unfinished.Problem}; it printed: {Printable.Of(first)}" };
        return (process.ExitCode, [.. await errors, .. await output], unfinished);
    }

    /// <summary>Shows the progress, and returns the first other lines. The reason for a failure comes before them.</summary>
    private static async Task<List<string>> ReadAsync(StreamReader reader, CancellationToken cancellation)
    {
        List<string> lines = [];
        string? failure = null;
        while (await reader.ReadLineAsync(cancellation) is { } line)
        {
            if (ProgramChannel.After(ProgramChannel.Progress, line) is { } progress)
                Terminal.Progress(Printable.Of(progress));
            else if (ProgramChannel.After(ProgramChannel.Failure, line) is { } reason)
                failure = reason;
            else if (lines.Count < MaxLines && !string.IsNullOrWhiteSpace(line))
                lines.Add(line.Trim());
        }

        return failure is null ? lines : [failure, .. lines];
    }

    /// <summary>Describes a start in a node's folder of a local consortium, by default in the environment Development.</summary>
    public ProcessStartInfo StartInfoOfNode(string folder)
    {
        var start = StartInfo(folder);
        var environment = Environment.GetEnvironmentVariable("DOTNET_ENVIRONMENT")
            ?? Environment.GetEnvironmentVariable("ASPNETCORE_ENVIRONMENT") ?? "Development";
        start.Environment["DOTNET_ENVIRONMENT"] = start.Environment["ASPNETCORE_ENVIRONMENT"] = environment;
        // With this prefix, the node's file takes precedence. Unlike PublishedFiles, it works with every builder.
        Pass(AppSettings.PublishedIn(Folder, environment), "DOTNET_", start);
        return start;
    }

    public Process Start(ProcessStartInfo start)
    {
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception problem)
        {
            throw new ProblemException($"{FullPath} cannot be started: {problem.Message}", problem);
        }
    }

    /// <summary>Describes a start in a folder, with pipes for the standard streams.</summary>
    private ProcessStartInfo StartInfo(string folder)
    {
        var start = FullPath.EndsWith(".dll", StringComparison.OrdinalIgnoreCase)
            ? new ProcessStartInfo("dotnet", [FullPath])
            : new ProcessStartInfo(FullPath);
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        (start.WorkingDirectory, start.StandardErrorEncoding) = (folder, StandardStreams.Utf8);
        return start;
    }

    private static void Pass(IReadOnlyDictionary<string, string?> settings, string prefix, ProcessStartInfo start)
    {
        // The user's own variables win, in any case of letters.
        var taken = start.Environment.Keys.ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var (key, value) in settings)
        {
            if (prefix + key.Replace(":", "__", StringComparison.Ordinal) is var name && !taken.Contains(name))
                start.Environment[name] = value;
        }
    }
}
