using System.CommandLine;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Simulation;
using HotStuff.Simulation.Model;

namespace HotStuff.Laboratory;

/// <summary><c>hotstuff demo</c>: an end-to-end run with a leader crash and a liar.</summary>
internal sealed class DemoCommand : HostCommand
{
    private static readonly TimeSpan AnswerBound = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan SettleBound = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan OpenInterval = TimeSpan.FromSeconds(1);

    private readonly ClusterOptions _cluster = new();
    private readonly Option<int> _requests = NewOption.Integer(
        "--requests", "The number of key-value commands to send", 20_000, 10, 10_000_000);
    private readonly Option<int> _clients = NewOption.Integer("--clients", "The number of client sessions", 4, 1, 1000);
    private readonly Option<string> _kill = NewOption.Choice(
        "--kill", "The replica to kill after a third of the commands", "leader", "leader", "random", "none");
    private readonly Option<string?> _misbehave = ClusterOptions.Misbehave();

    private readonly Option<bool> _check = NewOption.Flag(
        "--check", "Uses shared keys, records all commands and responses, and checks that the history is linearizable");

    private readonly Option<string?> _record = NewOption.OptionalText(
        "--record", "Records the replicas' protocol steps in a new directory, and checks them against the proven model", "DIR");

    private readonly Option<bool> _details = NewOption.Flag("--details", "Also shows processes, progress, latencies and resource use");
    private readonly Option<bool> _keepOpen = NewOption.Flag(
        "--keep-open", "Keeps the cluster and its live page running at the end, with one command per second, until Ctrl+C");

    private readonly Option<string?> _json = CommonOptions.Json();

    public DemoCommand()
        : base(
            "demo",
            "Starts replicas as processes, sends commands, kills the leader, restarts it as a liar, catches it, and compares all replicas. "
            + "With --kill, --misbehave or --record, a killed replica returns honest.")
    {
        Add([_keepOpen, _details, _requests, _kill, _misbehave, _clients, _check, _record, .. _cluster.All, _json]);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff demo",
        "hotstuff demo --keep-open",
        "hotstuff demo --replicas 7 --requests 50000",
        "hotstuff demo --kill random --check --json demo.json",
        "hotstuff demo --misbehave equivocate",
        "hotstuff demo --record steps",
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var spec = _cluster.Read(arguments);
        // The replicas share this machine. With many, the usual timeouts would cause retries that slow them further.
        var slowdown = Math.Max(1, spec.Replicas / 4);
        if (slowdown > 1)
            spec = spec with { TimeoutMs = spec.TimeoutMs ?? (slowdown * 500) };
        var behaviour = arguments.GetValue(_misbehave);
        var victim = Victim(arguments, spec, behaviour is not null);
        Check(spec, victim, behaviour);
        CommonOptions.RequireWritable(arguments, _json);
        if (arguments.IsGiven(_record) && !ModelEpoch.Has(spec.Protocol))
            throw ProblemException.Usage($"--record replays steps through a proven model, which {spec.Protocol} does not have");

        var record = arguments.GetValue(_record) is { } folder ? StepFolder.Create(folder) : null;
        await using var cluster = new LocalCluster(spec) { Misbehaviour = behaviour, Steps = record };
        await StartAsync(cluster, arguments, cancellationToken);
        // Replicas still start their web servers, which would take most of the CPU time from the first commands.
        if (slowdown > 1 && Pages.AreServed(cluster.Directory))
            await Pages.WaitAsync(
                cluster.Directory, cluster.Genesis.Validators, cluster.Problem, slowdown * AnswerBound, cancellationToken);

        var requests = arguments.GetValue(_requests);
        var history = arguments.GetValue(_check) ? new OperationLog() : null;
        var options = new ClientOptions { Genesis = cluster.Genesis, OverallTimeout = slowdown * AnswerBound };
        options = options with { ResendAfter = slowdown * options.ResendAfter, ConnectTimeout = slowdown * options.ConnectTimeout };
        await using var sessions = await Sessions.ConnectAsync(arguments.GetValue(_clients), _ => options, cancellationToken);
        var workload = new DemoWorkload(sessions, requests, history) { IsPaced = slowdown == 1 };
        var observer = new ClusterObserver(cluster.Genesis, cluster.ByzantineReplica);
        var details = arguments.GetValue(_details);
        // A liar's recorded steps would not pass hotstuff replay.
        var lies = !arguments.IsGiven(_kill) && behaviour is null && record is null;

        var before = await observer.SettleAsync(slowdown * SettleBound, cancellationToken);
        var display = new DemoDisplay(cluster.Genesis, workload, details);
        var run = new DemoRun(cluster, workload, observer, display.Log) { Victim = victim, Lies = lies };
        var running = run.RunAsync(requests, cancellationToken);
        await display.ShowAsync(running, cancellationToken);
        var interruptions = await running;
        var after = await observer.SettleAsync(slowdown * SettleBound, cancellationToken);
        await workload.VerifyAsync(cancellationToken);

        var statuses = new RunStatuses(interruptions.Surviving(before), [], [], after);
        var report = Report(cluster, workload, statuses, interruptions) with
        {
            Durability = spec.Durability,
            // This includes a replica that returned as a liar: it lies only in its votes, and must have recovered its state.
            Consistent = observer.IsConsistent(after)
                && after.Index().All(answer => answer.Item is not null || answer.Index == cluster.ByzantineReplica?.Index),
            Verdict = history is null ? null : LinearizabilityVerdict.Of(history.Operations),
        };
        if (details || report.Failure() is not null)
            ReportTable.Write(report);
        await JsonReport.WriteAsync(arguments.GetValue(_json), report, cancellationToken);
        if (report.Failure() is { } failure)
            throw new ProblemException(failure);

        Conclude(report, workload.IsPaced, hasLiar: lies || behaviour is not null);
        if (arguments.GetValue(_keepOpen))
            await KeepOpenAsync(cluster, workload, cancellationToken);
        if (record is not null)
        {
            await cluster.StopAsync();
            record.Replay(without: cluster.ByzantineReplica);
        }

        return ExitCode.Ok;
    }

    private async Task StartAsync(LocalCluster cluster, ParseResult arguments, CancellationToken cancellationToken)
    {
        var (size, faulty) = (cluster.Genesis.Committee.Size, cluster.Genesis.Committee.MaxFaulty);
        Terminal.Line($"Starting {size} {(size == 1 ? "replica" : "replicas")}, of which {faulty} may crash or lie.");
        await cluster.StartAsync(cancellationToken);
        if (arguments.GetValue(_details))
            Terminal.Lines([$"keys for {size} replicas made in {cluster.Directory.Root}", $"processes run: {cluster.ProcessIds}"]);
        var advice = arguments.GetValue(_keepOpen) ? "" : " (add --keep-open to keep it after the demo)";
        Terminal.Line($"Live page: {PageOf(cluster)}{advice}");
        if (cluster.ByzantineReplica is { } byzantine)
            Terminal.Line($"{byzantine} is Byzantine: {cluster.Misbehaviour}");
        Terminal.Line("");
    }

    private static Uri PageOf(LocalCluster cluster) => Pages.AddressOf(cluster.Genesis.Validators[DemoRun.Watched.Index].Address);

    private static void Conclude(DemoReport report, bool isPaced, bool hasLiar)
    {
        Terminal.Line("");
        var load = isPaced ? " under a paced load" : "";
        Terminal.Line($"{report.Committed:N0} commands took {report.DurationS:0.0} s: {report.ThroughputRps:N0}/s{load}.");
        if (report.Verdict is { } verdict)
            Terminal.Line($"Linearizable: {verdict.Summary}.");
        Terminal.Line($"All {(hasLiar ? $"{report.Replicas - 1} honest" : $"{report.Replicas}")} replicas have the same state;");
        Terminal.Line("nothing acknowledged was lost and nothing ran twice.");
    }

    private static async Task KeepOpenAsync(LocalCluster cluster, DemoWorkload workload, CancellationToken cancellationToken)
    {
        var watched = cluster.Genesis.Validators[DemoRun.Watched.Index];
        await Pages.WaitAsync(cluster.Directory, [watched], cluster.Problem, AnswerBound, cancellationToken);
        Terminal.Lines(["", $"{PageOf(cluster)} stays open until you press Ctrl+C."]);
        // The demo has passed, so neither Ctrl+C nor a cluster that the user halts is a failure.
        while (!cancellationToken.IsCancellationRequested)
        {
            await Task.WhenAll(workload.ProbeAsync(cancellationToken), Task.Delay(OpenInterval, cancellationToken))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static DemoReport Report(LocalCluster cluster, DemoWorkload workload, RunStatuses statuses, DemoInterruptions interruptions)
    {
        // The replicas' counters include the probes.
        var (submitted, committed) = (workload.Submitted + workload.Probes, workload.Committed + workload.Probes);
        var counted = BenchReport.Of(cluster.Genesis, statuses, submitted, committed, cluster.ByzantineReplica is not null);
        return new DemoReport(counted)
        {
            Submitted = workload.Submitted,
            Committed = workload.Committed,
            DurationS = Math.Round(workload.Duration.TotalSeconds, 3),
            // Two independent sources: the replicas' counters and the clients' checks.
            Lost = Math.Max(counted.Lost, workload.Lost),
            Duplicated = Math.Max(counted.Duplicated, workload.Duplicated),
            ThroughputRps = Math.Round(workload.Committed / workload.Duration.TotalSeconds, 1),
            LatencyMs = workload.Latencies,
            Nodes = ReplicaStatistics.Of(statuses),
            RecoveryMs = Milliseconds(interruptions.Recovery),
            CatchUpMs = Milliseconds(interruptions.CatchUp),
        };
    }

    private static double? Milliseconds(TimeSpan? time) => time is { } known ? Math.Round(known.TotalMilliseconds, 1) : null;

    /// <summary>
    /// Which replica the demo kills. By default it is the leader, or none if f is 1 and a Byzantine replica already counts as that fault.
    /// </summary>
    private string Victim(ParseResult arguments, ClusterSpec spec, bool misbehaves) =>
        misbehaves && spec.Replicas < ReplicasForTwoFaults(spec) && !arguments.IsGiven(_kill)
            ? "none"
            : arguments.GetRequiredValue(_kill);

    private static int ReplicasForTwoFaults(ClusterSpec spec) =>
        Enumerable.Range(1, Committee.MaxSize).First(size => Committee.Of(spec.Protocol, size).MaxFaulty == 2);

    private static void Check(ClusterSpec spec, string victim, string? behaviour)
    {
        if (behaviour is not null && spec.Replicas < (victim == "none" ? 4 : ReplicasForTwoFaults(spec)))
        {
            throw ProblemException.Usage(
                $"--replicas is '{spec.Replicas}'; a Byzantine replica needs 4 or more, "
                + $"and killing another replica as well needs {ReplicasForTwoFaults(spec)} or more (or use --kill none)");
        }

        if (victim != "none")
            spec.RequireRestartable(" (or --kill none)");
    }
}
