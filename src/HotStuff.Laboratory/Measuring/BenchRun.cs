using System.Diagnostics;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Simulation;

namespace HotStuff.Laboratory;

/// <summary>A benchmark's report and raw client measurements.</summary>
internal sealed record BenchOutcome(BenchReport Report, LoadResult Load);

/// <summary>Displays progress until the work ends.</summary>
internal delegate Task ShowProgress(Task work, TimeSpan expected, Func<string> detail);

/// <summary>One benchmark: starts or joins a cluster, measures it under load, and compares the replicas' states.</summary>
internal sealed class BenchRun(BenchSpec spec, Action<string> log, ShowProgress show)
{
    private static readonly TimeSpan StatusBound = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LeaderInterval = TimeSpan.FromMilliseconds(10);
    private const int LeaderAttempts = 100;
    private const double BusyProcessors = 0.5;

    private double? _killedAt;

    private TimeSpan SettleBound => TimeSpan.FromSeconds(30 + (2 * spec.Cluster.Replicas));

    public async Task<BenchOutcome> RunAsync(CancellationToken cancellationToken)
    {
        await using var cluster = await CreateClusterAsync(cancellationToken);
        var genesis = cluster?.Genesis ?? LoadGenesis(spec.GenesisFile!);
        var members = genesis.Committee.Validators.SkipLast(spec.Crashed).ToArray();
        if (cluster is not null)
        {
            var start = Stopwatch.GetTimestamp();
            await cluster.StartAsync(members, cancellationToken);
            log(
                $"{members.Length} replicas run after {Stopwatch.GetElapsedTime(start).TotalSeconds:0.0} s; "
                + $"files in {cluster.Directory.Root}");
        }

        var history = spec.Check ? new OperationLog() : null;
        await using var others = spec.Others?.Invoke(cluster!);
        var measured = others?.MeasuredLoad() ?? spec.Load;
        await using var load = spec.ClientProcesses == 0
            ? (ILoad)await LoadRun.ConnectAsync(genesis, measured, history, cancellationToken)
            : await LoadProcesses.StartAsync(
                spec.GenesisFile ?? cluster!.Directory.GenesisFile, measured, spec.ClientProcesses, cancellationToken);
        if (others is not null)
            await others.ConnectAsync(cancellationToken);
        return await MeasureAsync(cluster, genesis, members, load, others, history, cancellationToken);
    }

    private async Task<BenchOutcome> MeasureAsync(
        IReplicaCluster? cluster, Genesis genesis, ReplicaId[] members, ILoad load, IOtherClients? others, OperationLog? history,
        CancellationToken cancellation)
    {
        var observer = new ClusterObserver(genesis, spec.ByzantineReplica) { HasOthers = cluster is null };
        await using var watcher = await HotStuffClient.ConnectAsync(
            new ClientOptions { Genesis = genesis, ConnectTimeout = SettleBound }, cancellation);
        // With a Byzantine replica, wait only briefly for the chain to be idle, since that replica may keep it busy from the start.
        var before = await observer.SettleAsync(
            spec.ByzantineReplica is null ? SettleBound : StatusBound, cancellation, cluster is null ? [] : members);

        var start = Stopwatch.GetTimestamp();
        var window = LoadWindow.Begin(LoadWindow.After(start, load.Notice), spec.Warmup, spec.Duration);
        var running = load.RunAsync(window, cancellation);
        var beside = others?.RunAsync(window, members, running, cancellation);
        var atFrom = StatusAtAsync(watcher, window.From, cancellation);
        var atTo = StatusAtAsync(watcher, window.To, cancellation);
        var killing = spec.KillLeaderAt is { } at
            ? KillLeaderAsync((LocalCluster)cluster!, observer, window, at, cancellation)
            : Task.CompletedTask;
        var all = Task.WhenAll(running, atFrom, atTo, killing, beside ?? Task.CompletedTask);
        await show(all, spec.Warmup + spec.Duration, new RateMeter(() => load.Committed).Describe);
        await all;

        var (result, loaded) = (await running, Stopwatch.GetElapsedTime(start));
        var survivors = members.Where(id => cluster?.IsRunning(id) ?? false).ToArray();
        var after = await SettleAfterLoadAsync(cluster, observer, survivors, cancellation);
        var statuses = new RunStatuses(before, await atFrom, await atTo, after) { Measured = spec.Duration, Loaded = loaded };
        string[] uncounted = statuses.Executed is null && history is null
            ? ["no replica ran throughout, so only --check could tell whether commands are lost"]
            : [];
        var report = Report(genesis, result, beside is null ? null : await beside, statuses, observer.IsConsistent(after)) with
        {
            Verdict = history is null ? null : LinearizabilityVerdict.Of(history.Operations),
            ChangedSettings =
            [
                .. ChangedSetting.OfChain(genesis),
                .. cluster?.ChangedSettings ?? [],
                .. ChangedSetting.OfClient(LoadRun.OptionsFor(genesis, spec.Load, client: 0)),
            ],
            Problems =
            [
                .. members.Select(id => cluster?.Problem(id)).OfType<string>(),
                .. survivors.Where(id => after[id.Index] is null).Select(id => $"replica {id} runs but does not answer"),
                .. uncounted,
            ],
        };
        return new BenchOutcome(report, result);
    }

    /// <summary>
    /// Waits until the chain is idle, because only then can states be compared. A Byzantine replica that keeps it busy is killed.
    /// </summary>
    private async Task<IReadOnlyList<NodeStatus?>> SettleAfterLoadAsync(
        IReplicaCluster? cluster, ClusterObserver observer, ReplicaId[] survivors, CancellationToken cancellation)
    {
        if (spec.ByzantineReplica is not { } byzantine || !survivors.Contains(byzantine))
            return await observer.SettleAsync(SettleBound, cancellation, survivors);
        var last = await observer.SettleAsync(StatusBound, cancellation, survivors);
        if (observer.IsSettled(last, survivors))
            return last;
        await ((LocalCluster)cluster!).KillAsync(byzantine);
        var after = await observer.SettleAsync(SettleBound, cancellation, [.. survivors.Where(id => id != byzantine)]);
        return [.. after.Select((status, index) => index == byzantine.Index ? last[index] : status)];
    }

    private Genesis LoadGenesis(string file)
    {
        var genesis = Genesis.Load(file);
        if (spec.Load.Credentials is not null)
            _ = CredentialOptions.AuthoritiesOf(genesis);
        else if (genesis.Limits.Authorities is not null)
            throw new ProblemException($"clients of {genesis.Chain} need a grant: --client-key and --grant are missing");
        return genesis;
    }

    private async Task<IReplicaCluster?> CreateClusterAsync(CancellationToken cancellationToken)
    {
        if (spec.GenesisFile is not null)
            return null;
        if (spec.InProcess)
            return new InProcessCluster(spec.Cluster);

        // Give each replica its own Unix session if other programs keep the machine busy. Linux divides a CPU among sessions first, so
        // pinned replicas in one session together get less CPU time than a single other program. On an idle machine, however, one session
        // per replica is slower.
        var others = await CpuAffinity.UsedByOthersAsync(cancellationToken);
        var cluster = new LocalCluster(spec.Cluster) { Misbehaviour = spec.Misbehaviour, OwnSessions = others >= BusyProcessors };
        if (cluster.OwnSessions)
            log($"other programs keep {others:0.0} CPUs busy, so each replica runs in its own process session");
        return cluster;
    }

    private static async Task<IReadOnlyList<NodeStatus?>> StatusAtAsync(
        HotStuffClient watcher, long timestamp, CancellationToken cancellationToken)
    {
        await LoadWindow.WaitForAsync(timestamp, cancellationToken);
        return await watcher.StatusAsync(includeDigest: false, StatusBound, cancellationToken);
    }

    private async Task KillLeaderAsync(
        LocalCluster cluster, ClusterObserver observer, LoadWindow window, TimeSpan at, CancellationToken cancellationToken)
    {
        await LoadWindow.WaitForAsync(LoadWindow.After(window.From, at), cancellationToken);
        for (var attempt = 0; attempt < LeaderAttempts; attempt++)
        {
            var (leader, view) = await observer.LeaderAsync(cancellationToken);
            // If this leader was never started, wait for the next one.
            if (cluster.IsRunning(leader))
            {
                _killedAt = Math.Round(Stopwatch.GetElapsedTime(window.From).TotalSeconds, 3);
                await cluster.KillAsync(leader);
                log($"leader {leader} killed in view {view.Number}");
                return;
            }

            await Task.Delay(LeaderInterval, cancellationToken);
        }

        throw new ProblemException("no replica that runs became leader, so none was killed");
    }

    private BenchReport Report(Genesis genesis, LoadResult result, OtherResults? others, RunStatuses statuses, bool consistent)
    {
        var hasOthers = spec.GenesisFile is not null || spec.ByzantineReplica is not null || others is not null;
        var (load, isOpen) = (spec.Load, spec.Load.Rate is not null);
        var throughput = spec.RateOf(result.Measured);
        return BenchReport.Of(genesis, statuses, result.Submitted, result.Committed, hasOthers) with
        {
            Payload = spec.Check ? 0 : load.Payload,
            Typed = load.Typed,
            Durability = spec.GenesisFile is null ? spec.Cluster.Durability : "unknown",
            OfferedRps = load.Rate,
            Outstanding = load.Outstanding,
            DurationS = Math.Round(spec.Duration.TotalSeconds, 3),
            Rejected = result.Rejected,
            ThroughputRps = throughput,
            LatencyMs = result.Latencies.Summarize(),
            Consistent = consistent,
            Leaders = genesis.Leaders,
            TimeoutMs = spec.GenesisFile is null ? spec.Cluster.TimeoutMs : null,
            DelayMs = spec.GenesisFile is null ? spec.Cluster.DelayMs : null,
            Bandwidth = spec.Cluster.Bandwidth,
            Tls = spec.GenesisFile is null ? spec.Cluster.Tls : null,
            Crashed = spec.Crashed,
            KilledAtS = _killedAt,
            InProcess = spec.InProcess,
            HostileClient = others?.HostileClient,
            HostileBatches = others?.HostileBatches,
            HostileResponses = others?.HostileResponses,
            OccasionalCommands = others?.OccasionalCommands,
            LastOwnerRps = others?.LastOwnerRps,
            Clients = load.Clients,
            ClientProcesses = spec.ClientProcesses,
            Arrivals = isOpen ? load.Arrivals.ToString().ToLowerInvariant() : null,
            MaxOutstanding = isOpen ? load.MaxOutstanding : null,
            GoodputRps = throughput,
            ClientLimitRejected = result.Limited,
            Unanswered = result.Unanswered,
            SegmentsRefused = result.SegmentsRefused,
            SegmentsResent = result.SegmentsResent,
            SendDelayMs = isOpen ? result.SendDelays.Summarize() : null,
            Nodes = ReplicaStatistics.Of(statuses, spec.InProcess),
            ClientUse = result.Processes,
            Timeline = result.Timeline(),
        };
    }
}

/// <summary>The parameters of a benchmark.</summary>
internal sealed record BenchSpec
{
    /// <summary>The cluster to start, unless <see cref="GenesisFile"/> is set.</summary>
    public required ClusterSpec Cluster { get; init; }

    /// <summary>Selects an already running cluster.</summary>
    public string? GenesisFile { get; init; }

    public required LoadSpec Load { get; init; }

    /// <summary>Whether to send mixed key-value commands and check linearizability.</summary>
    public bool Check { get; init; }

    /// <summary>0 runs the clients in this process.</summary>
    public int ClientProcesses { get; init; }

    public required TimeSpan Warmup { get; init; }

    public required TimeSpan Duration { get; init; }

    /// <summary>Relative to the start of measurement; null for no kill.</summary>
    public TimeSpan? KillLeaderAt { get; init; }

    /// <summary>The number of replicas that are never started. They are the last ones.</summary>
    public int Crashed { get; init; }

    /// <summary>The last replica's Byzantine behaviour; null if honest.</summary>
    public string? Misbehaviour { get; init; }

    public ReplicaId? ByzantineReplica => Misbehaviour is null ? null : new ReplicaId(Cluster.Replicas - 1);

    /// <summary>Creates further clients for the cluster that the benchmark has started; null for none.</summary>
    public Func<IReplicaCluster, IOtherClients>? Others { get; init; }

    public bool InProcess { get; init; }

    public double RateOf(long commands) => Math.Round(commands / Duration.TotalSeconds, 1);
}
