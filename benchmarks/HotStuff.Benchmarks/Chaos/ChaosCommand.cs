using System.CommandLine;
using HotStuff.Crypto;
using HotStuff.Simulation;

namespace HotStuff.Benchmarks;

/// <summary><c>benchmarks/run.sh chaos</c>: injects seeded faults into real replica processes.</summary>
internal sealed class ChaosCommand : HostCommand
{
    // These values give snapshots within a few rounds, and view changes that are faster than a process startup.
    private const int SnapshotBlocks = 64;
    private const int TimeoutMs = 200;

    private readonly ClusterOptions _cluster =
        new(ChainOptions.Default.Limits with { SnapshotBlocks = SnapshotBlocks }, ChaosCluster.Alternating);

    private readonly Option<int> _rounds = NewOption.Integer("--rounds", "The number of rounds", 50, 1, 1_000_000);
    private readonly Option<int> _seed = NewOption.Integer(
        "--seed", "The random seed that determines the faults in each round", 1, 0, int.MaxValue);
    private readonly Option<int> _checkEvery = NewOption.Integer(
        "--check-every", "Lets the cluster settle and compares all replicas each time this many rounds have passed", 10, 1, 1000);
    private readonly Option<string[]> _faults = NewOption.Several(
        "--faults", "The faults to inject; by default all", [.. ChaosSchedule.Kinds]);

    private readonly Option<int> _clients = NewOption.Integer("--clients", "The number of client sessions", 4, 1, 100);
    private readonly Option<int> _payload = NewOption.Bytes(
        "--payload", "Adds commands of this size to the load; 65536 makes replicas write block files", 0, 0, 64 * 1024);

    private readonly Option<string?> _directory = NewOption.OptionalText(
        "--dir",
        "A new directory in which to keep keys, data, logs and failure details; by default a temporary one, kept only after a failure",
        "DIR");

    private readonly Option<string?> _misbehave = ClusterOptions.Misbehave();
    private readonly Option<string?> _json = CommonOptions.Json();

    public ChaosCommand()
        : base(
            "chaos",
            "Kills, freezes and damages replicas under load, in rounds that a seed determines, "
            + "and checks that no command is lost or executed twice and that all replicas agree.") =>
        Add([_rounds, _seed, _faults, _checkEvery, _clients, _payload, _misbehave, _directory, .. _cluster.All, _json]);

    public override IReadOnlyList<string> Examples =>
    [
        "benchmarks/run.sh chaos",
        "benchmarks/run.sh chaos --rounds 1000 --seed 7 --dir ./chaos --json chaos.json",
        "benchmarks/run.sh chaos --faults die,damage --seed 3",
        "benchmarks/run.sh chaos --state alternating",
        "benchmarks/run.sh chaos --misbehave rewrite-commands",
        "benchmarks/run.sh chaos --replicas 7 --protocol hotstuff2 --signatures bls --durability os",
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        // Turn off the management cluster. It would double the startup cost, and no round tests it.
        var spec = _cluster.Read(arguments);
        spec = spec with { Operators = false, TimeoutMs = spec.TimeoutMs ?? TimeoutMs };
        Check(arguments, spec);
        CommonOptions.RequireWritable(arguments, _json);

        await using var cluster = new ChaosCluster(spec, arguments.GetValue(_directory))
        {
            Misbehaviour = arguments.GetValue(_misbehave),
            KeepFiles = arguments.GetValue(_directory) is not null,
        };
        await cluster.StartAsync(cancellationToken);
        Terminal.Line(
            $"{spec.Replicas} replicas run ({spec.Protocol}, {spec.Signatures}, {spec.Durability}, "
            + $"{cluster.ProcessIds}); files in {cluster.Directory.Root}");

        var seed = (ulong)arguments.GetValue(_seed);
        await using var load = new ChaosLoad(
            await Sessions.ConnectAsync(arguments.GetValue(_clients), _ => ChaosLoad.Options(cluster.Genesis), cancellationToken), seed)
        {
            Payload = arguments.GetValue(_payload),
        };
        var schedule = new ChaosSchedule(seed, cluster.Genesis.Committee, Faults(arguments, spec))
        {
            HasDatabases = spec.State == "disk" || spec.Limits.PagedCheckpoints,
        };
        var run = new ChaosRun(cluster, load, schedule, cancellationToken);
        string? failure = null;
        try
        {
            await run.RunAsync(arguments.GetValue(_rounds), arguments.GetValue(_checkEvery));
        }
        catch (ProblemException problem)
        {
            failure = problem.Message;
        }

        Terminal.Line(run.Summary);
        await JsonReport.WriteAsync(arguments.GetValue(_json), run.Report(spec, failure), cancellationToken);
        if (failure is null)
            return ExitCode.Ok;

        cluster.KeepFiles = true;
        await File.WriteAllLinesAsync(
            Path.Combine(cluster.Directory.Root, "history.txt"),
            load.History.OrderBy(operation => operation.Invoked).Select(KeyModel.Describe),
            cancellationToken);
        throw new ProblemException(
            $"{failure} (logs, data and history.txt are in {cluster.Directory.Root}; replay: {Replay(arguments, spec)})");
    }

    /// <summary>The requested faults. Without fsync a power loss loses commands, so it must be requested explicitly.</summary>
    private string[] Faults(ParseResult arguments, ClusterSpec spec)
    {
        var asked = arguments.IsGiven(_faults) ? arguments.GetRequiredValue(_faults) : [.. ChaosSchedule.Kinds];
        var losesCommands = spec.Durability != "fsync" && asked.Length == ChaosSchedule.Kinds.Count;
        return losesCommands ? [.. asked.Where(kind => kind != ChaosSchedule.Power)] : asked;
    }

    private string Replay(ParseResult arguments, ClusterSpec spec)
    {
        var chain = _cluster.Chain;
        var given = ((Option[])[
                _faults, chain.Protocol, chain.Signatures, chain.Leaders, _cluster.Durability, chain.Limits.SnapshotBlocks,
                chain.Limits.Checkpoints, _cluster.State, chain.Limits.Batch, _cluster.Timeout, _cluster.Bandwidth, _cluster.SpreadAbove,
                _clients, _payload, _checkEvery, _misbehave])
            .Where(arguments.IsGiven)
            .Select(option => $" {option.Name} {arguments.GetResult(option)!.Tokens[0].Value}");
        return $"benchmarks/run.sh chaos --replicas {spec.Replicas} --seed {arguments.GetValue(_seed)} --rounds {arguments.GetValue(_rounds)}"
            + string.Concat(given);
    }

    private void Check(ParseResult arguments, ClusterSpec spec)
    {
        if (OperatingSystem.IsWindows())
            throw ProblemException.Usage("chaos needs SIGSTOP and SIGCONT, which Windows does not have");
        spec.RequireRestartable();
        if (arguments.GetValue(_directory) is not { } directory)
            return;
        if (Directory.Exists(directory) && Directory.EnumerateFileSystemEntries(directory).Any())
            throw ProblemException.Usage($"--dir is '{directory}', which is not empty; allowed: a new or empty directory");
        CommonOptions.MakeDirectory("--dir", directory);
    }
}
