using System.CommandLine;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Simulation;
using HotStuff.Simulation.Model;

namespace HotStuff.Laboratory;

/// <summary><c>hotstuff demo</c>: an end-to-end run with a leader crash.</summary>
internal sealed class DemoCommand : HostCommand
{
    private static readonly TimeSpan AnswerBound = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan SettleBound = TimeSpan.FromSeconds(30);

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

    private readonly Option<string?> _json = CommonOptions.Json();

    public DemoCommand()
        : base("demo", "Starts replicas as processes, sends commands, kills the leader, restarts it, and compares all replicas at the end.")
    {
        Add([_requests, _kill, _misbehave, _clients, _check, _record, .. _cluster.All, _json]);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff demo",
        "hotstuff demo --replicas 7 --requests 50000",
        "hotstuff demo --kill random --check --json demo.json",
        "hotstuff demo --misbehave equivocate",
        "hotstuff demo --record steps",
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var spec = _cluster.Read(arguments);
        var behaviour = arguments.GetValue(_misbehave);
        var victim = Victim(arguments, spec, behaviour is not null);
        Check(spec, victim, behaviour);
        CommonOptions.RequireWritable(arguments, _json);
        if (arguments.IsGiven(_record) && !ModelEpoch.Has(spec.Protocol))
            throw ProblemException.Usage($"--record replays steps through a proven model, which {spec.Protocol} does not have");

        var record = arguments.GetValue(_record) is { } folder ? StepFolder.Create(folder) : null;
        await using var cluster = new LocalCluster(spec) { Misbehaviour = behaviour, Steps = record };
        Terminal.Line($"keys for {spec.Replicas} replicas made in {cluster.Directory.Root}");
        await cluster.StartAsync(cancellationToken);
        Terminal.Line($"processes run: {cluster.ProcessIds}");
        Terminal.Line($"watch it: {Pages.AddressOf(cluster.Genesis.Validators[0].Address)}");

        if (cluster.ByzantineReplica is { } byzantine)
            Terminal.Line($"{byzantine} is Byzantine: {behaviour}");

        var requests = arguments.GetValue(_requests);
        var history = arguments.GetValue(_check) ? new CommandHistory() : null;
        var options = new ClientOptions { Genesis = cluster.Genesis, OverallTimeout = AnswerBound };
        await using var sessions = await Sessions.ConnectAsync(arguments.GetValue(_clients), _ => options, cancellationToken);
        var workload = new DemoWorkload(sessions, requests, history);
        var observer = new ClusterObserver(cluster.Genesis, cluster.ByzantineReplica);
        var display = new DemoDisplay(cluster.Genesis, workload);

        var before = await observer.SettleAsync(SettleBound, cancellationToken);
        var start = TimeProvider.System.GetTimestamp();
        var running = new DemoRun(cluster, workload, observer, display.Log).RunAsync(requests, victim, cancellationToken);
        await display.ShowAsync(running, cancellationToken);
        var interruptions = await running;
        var elapsed = TimeProvider.System.GetElapsedTime(start);
        var after = await observer.SettleAsync(SettleBound, cancellationToken);
        await workload.VerifyAsync(cancellationToken);

        var statuses = new RunStatuses(interruptions.Surviving(before), [], [], after);
        var report = Report(cluster, workload, statuses, interruptions, elapsed) with
        {
            Durability = spec.Durability,
            Consistent = observer.IsConsistent(after)
                && after.Index().All(answer => answer.Item is not null || answer.Index == cluster.ByzantineReplica?.Index),
            Verdict = history is null ? null : HistoryVerdict.Of(history.Operations),
        };
        ReportTable.Write(report);
        await JsonReport.WriteAsync(arguments.GetValue(_json), report, cancellationToken);
        if (report.Failure() is { } failure)
            throw new ProblemException(failure);

        var who = cluster.ByzantineReplica is null ? $"All {spec.Replicas} replicas" : $"All {spec.Replicas - 1} honest replicas";
        Terminal.Line($"{who} have the same state; nothing acknowledged was lost and nothing ran twice.");
        if (record is not null)
        {
            await cluster.StopAsync();
            record.Replay(without: cluster.ByzantineReplica);
        }

        return ExitCode.Ok;
    }

    private static DemoReport Report(
        LocalCluster cluster, DemoWorkload workload, RunStatuses statuses, DemoInterruptions interruptions, TimeSpan elapsed)
    {
        var counted = BenchReport.Of(
            cluster.Genesis, statuses, workload.Submitted, workload.Committed, cluster.ByzantineReplica is not null);
        return new DemoReport(counted)
        {
            DurationS = Math.Round(elapsed.TotalSeconds, 3),
            // Two independent sources: the replicas' counters and the clients' checks.
            Lost = Math.Max(counted.Lost, workload.Lost),
            Duplicated = Math.Max(counted.Duplicated, workload.Duplicated),
            ThroughputRps = Math.Round(workload.Committed / elapsed.TotalSeconds, 1),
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
