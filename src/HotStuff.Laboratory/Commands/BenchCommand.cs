using System.CommandLine;
using HotStuff.Consensus;

namespace HotStuff.Laboratory;

/// <summary><c>hotstuff bench</c>: loads a cluster, in closed or open loop, and measures it.</summary>
internal class BenchCommand : HostCommand
{
    // A block of this size holds a batch with the largest command.
    private const int MinBlockBytes = 128 * 1024;
    private const int MaxBlockBytes = 16 * 1024 * 1024;

    private readonly ClusterOptions _cluster = new();
    private readonly Option<string?> _genesis = CommonOptions.Genesis(
        "Benchmarks the running cluster with this genesis file, instead of starting one");
    private readonly CredentialOptions _credentials = new();
    private readonly Option<int> _outstanding = NewOption.Integer(
        "--outstanding", "Closed loop: the total number of commands in flight", 4000, 1, 1_000_000);
    private readonly Option<double?> _rate = NewOption.OptionalRate(
        "--rate", "Open loop: the total offered load in commands/s, independent of responses", 0.01, 100_000_000);
    private readonly Option<string> _arrivals = NewOption.Choice(
        "--arrivals", "Open loop: the arrival pattern of commands", "steady", "steady", "poisson");
    private readonly Option<int> _maxOutstanding = NewOption.Integer(
        "--max-outstanding",
        "Open loop: the maximum number of commands in flight per client; further commands are counted but not sent",
        10_000,
        1,
        1_000_000);

    private readonly Option<int> _clients = NewOption.Integer("--clients", "The number of client sessions", 4, 1, 1000);
    private readonly Option<int> _clientProcesses = NewOption.Integer(
        "--client-processes", "The number of separate client processes; 0 runs the clients in this process", 0, 0, 64);
    private readonly Option<int> _payload = NewOption.Bytes("--payload", "The payload size of each command, in bytes", 0, 0, 64 * 1024);
    private readonly Option<bool> _typed = NewOption.Flag(
        "--typed", "Measures a typed service instead of the key-value store: the counter sample, with one counter per command in flight");
    private readonly Option<int?> _blockBytes = NewOption.OptionalBytes(
        "--block-bytes", "The maximum size of a block; by default that of a new chain", MinBlockBytes, MaxBlockBytes);
    private readonly Option<double> _duration = NewOption.Seconds("--duration", "How long to measure", 15, 0.1, 86_400);
    private readonly Option<double> _warmup = NewOption.Seconds(
        "--warmup", "How long to apply load before measuring", 3, 0, 3600);
    private readonly Option<double?> _killLeaderAt = NewOption.OptionalSeconds(
        "--kill-leader-at", "Kills the leader with SIGKILL this long after the warm-up", 0, 86_400);

    private readonly Option<int> _crashed = NewOption.Integer(
        "--crashed", "The number of replicas, counted from the last, that are never started", 0, 0, 100);
    private readonly Option<int> _delay =
        NewOption.Milliseconds("--delay", "The delay added to every message between replicas", 0, 0, 10_000);
    private readonly Option<string?> _places = NewOption.OptionalText(
        "--places",
        "Simulates sites from a CSV file with a row per site: its name and its delays to all sites in ms. Replicas are placed round-robin",
        "FILE");
    private readonly Option<bool> _tls = NewOption.Flag("--tls", "Uses TLS for all connections to replicas, as between separate machines");
    private readonly Option<bool> _inProcess = NewOption.Flag(
        "--in-process", "Runs all replicas inside this process; for a quick check, not for measurements");

    private readonly Option<bool> _operators = NewOption.Flag(
        "--operators", "Enables the management cluster, live page and operator command port, as hotstuff up does");

    private readonly Option<bool> _signers = NewOption.Flag("--signers", "Keeps each replica's keys in a signer process (hotstuff signer)");

    private readonly Option<string?> _misbehave = ClusterOptions.Misbehave();
    private readonly Option<bool> _check = NewOption.Flag(
        "--check",
        "Sends key-value commands on shared keys instead, records all commands and responses, "
        + "and checks that the history is linearizable");

    private readonly Option<string?> _json = CommonOptions.Json();
    private readonly Option<string?> _csv = NewOption.OptionalText("--csv", "Writes a CSV file with one row per second", "FILE");
    private readonly Option<string?> _histogram = NewOption.OptionalText(
        "--histogram", "Writes latency percentiles to a file, in the format that HdrHistogram's tools plot", "FILE");

    public BenchCommand()
        : base("bench", "Measures the throughput and latency of a new or running cluster, then checks that all replicas agree.")
    {
        Add([_duration, _warmup, _outstanding, _rate, _clients, _payload, _typed, _check, .. _cluster.All, .. Files]);
        Add(OptionGroup.Connection, [_genesis, .. _credentials.All]);
        Add(OptionGroup.Chain, _blockBytes, _cluster.Chain.Limits.Wide);
        Add(OptionGroup.Fault, _killLeaderAt, _crashed, _misbehave);
        Add(OptionGroup.Advanced, _arrivals, _maxOutstanding, _clientProcesses, _delay, _places, _tls, _inProcess, _operators, _signers);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff bench --duration 15s --outstanding 4000 --json bench.json",
        "hotstuff bench --rate 20000 --arrivals poisson --csv seconds.csv --histogram latency.hgrm",
        "hotstuff bench --rate 2000000 --client-processes 2 --max-outstanding 50000",
        "hotstuff bench --typed --warmup 12s",
        "hotstuff bench --replicas 7 --payload 128 --durability os",
        "hotstuff bench --replicas 7 --crashed 2 --leaders reputation --rate 1000",
        "hotstuff bench --payload 512 --bandwidth 10000000 --delay 5ms",
        "hotstuff bench --payload 512 --delay 40ms --wide --outstanding 32000",
        "hotstuff bench --duration 20s --kill-leader-at 10s",
        "hotstuff bench --duration 20s --kill-leader-at 10s --outstanding 500 --check",
        "hotstuff bench --genesis ./local/genesis.json --duration 30s",
        "hotstuff bench --genesis keys/genesis.json --client-key alice.key --grant alice.grant",
    ];

    /// <summary>The output file options.</summary>
    public IReadOnlyList<Option<string?>> Files => [_json, _csv, _histogram];

    /// <exception cref="ProblemException">The options conflict.</exception>
    public virtual BenchSpec Read(ParseResult arguments)
    {
        var outstanding = arguments.GetValue(_outstanding);
        var rate = arguments.GetValue(_rate);
        // Without --clients, use no more clients than there are commands in flight. Too many clients in that option are an error.
        var clients = arguments.IsGiven(_clients) || rate is not null
            ? arguments.GetValue(_clients)
            : Math.Min(arguments.GetValue(_clients), outstanding);
        var load = new LoadSpec
        {
            Clients = clients,
            Payload = arguments.GetValue(_payload),
            Typed = arguments.GetValue(_typed),
            Outstanding = rate is null ? outstanding : null,
            Rate = rate,
            Arrivals = Enum.Parse<Arrivals>(arguments.GetRequiredValue(_arrivals), ignoreCase: true),
            MaxOutstanding = arguments.GetValue(_maxOutstanding),
            Credentials = _credentials.Files(arguments),
        };
        Check(arguments, load);
        return new BenchSpec
        {
            Cluster = Cluster(arguments, load),
            GenesisFile = arguments.GetValue(_genesis),
            Load = load,
            Check = arguments.GetValue(_check),
            ClientProcesses = arguments.GetValue(_clientProcesses),
            Warmup = TimeSpan.FromSeconds(arguments.GetValue(_warmup)),
            Duration = TimeSpan.FromSeconds(arguments.GetValue(_duration)),
            KillLeaderAt = arguments.GetValue(_killLeaderAt) is { } at ? TimeSpan.FromSeconds(at) : null,
            Crashed = arguments.GetValue(_crashed),
            InProcess = arguments.GetValue(_inProcess),
            Misbehaviour = arguments.GetValue(_misbehave),
        };
    }

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        var spec = Read(arguments);
        CommonOptions.RequireWritable(arguments, Files);
        Precompilation.NoteIfMissing();

        var (report, load) = await new BenchRun(spec, Terminal.Line, ProgressDisplay.ShowAsync).RunAsync(cancellationToken);
        ReportTable.Write(report);
        await JsonReport.WriteAsync(arguments.GetValue(_json), report, cancellationToken);
        if (arguments.GetValue(_csv) is { } csv)
            await File.WriteAllTextAsync(csv, TimelineRow.ToCsv(report.Timeline), cancellationToken);
        if (arguments.GetValue(_histogram) is { } histogram)
        {
            await using var writer = new StreamWriter(histogram);
            load.Latencies.WriteDistribution(writer);
        }

        return report.Failure() is { } failure ? throw new ProblemException(failure) : ExitCode.Ok;
    }

    private ClusterSpec Cluster(ParseResult arguments, LoadSpec load)
    {
        var spec = _cluster.Read(arguments);
        var limits = spec.Limits;
        return spec with
        {
            Operators = arguments.GetValue(_operators),
            Limits = LimitOptions.WithCommandsThatFit(limits with
            {
                MaxBlockBytes = arguments.GetValue(_blockBytes) ?? limits.MaxBlockBytes,
                // Otherwise fewer commands would be in flight than the options ask for.
                ClientWindow = Math.Max(limits.ClientWindow, load.MaxInFlightOf(0)),
            }),
            DelayMs = arguments.GetValue(_delay),
            Places = arguments.GetValue(_places) is { } places ? Places.Load(places) : [],
            Signers = arguments.GetValue(_signers),
            Tls = arguments.GetValue(_tls),
            Typed = load.Typed,
            StartsOnce = true,
        };
    }

    private void Check(ParseResult arguments, LoadSpec load)
    {
        RefuseTogether(arguments);
        if (load.Outstanding < load.Clients)
            throw ProblemException.Usage(
                $"--outstanding is '{load.Outstanding}'; it must be at least --clients, which is {load.Clients}");
        if (arguments.GetValue(_killLeaderAt) is { } at && at >= arguments.GetValue(_duration))
            throw ProblemException.Usage(
                $"--kill-leader-at is '{at}s'; it must be less than --duration, which is {arguments.GetValue(_duration)}s");
        if (arguments.GetValue(_clientProcesses) is var processes && processes > load.Clients)
            throw ProblemException.Usage(
                $"--client-processes is '{processes}'; it must be at most --clients, which is {load.Clients}");
        if (arguments.GetValue(_genesis) is null)
            CheckFaults(arguments);
    }

    private void CheckFaults(ParseResult arguments)
    {
        var bearable = Committee.Of(arguments.GetRequiredValue(_cluster.Chain.Protocol), arguments.GetValue(_cluster.Replicas)).MaxFaulty;
        var crashed = arguments.GetValue(_crashed);
        if (crashed > bearable)
            throw ProblemException.Usage(
                $"--crashed is '{crashed}'; {arguments.GetValue(_cluster.Replicas)} replicas tolerate at most {bearable}");
        if (arguments.GetValue(_killLeaderAt) is not null && crashed + 1 > bearable)
        {
            throw ProblemException.Usage(
                $"--kill-leader-at makes {crashed + 1} of {arguments.GetValue(_cluster.Replicas)} replicas faulty; "
                + $"they tolerate at most {bearable}");
        }
    }

    /// <summary>Rejects ineffective or misleading option combinations rather than ignoring them.</summary>
    private void RefuseTogether(ParseResult arguments)
    {
        if (arguments.GetValue(_misbehave) is not null && Given(_genesis, _inProcess, _crashed) is { } other)
            throw ProblemException.Usage(
                $"{_misbehave.Name} starts the last replica as a process of its own; it cannot be combined with {other.Name}");
        if (arguments.GetValue(_typed) && Given(_payload, _check, _rate, _genesis, _inProcess) is { } untyped)
            throw ProblemException.Usage(
                $"--typed starts replica processes and sends its own commands in a closed loop; it cannot be combined with {untyped.Name}");
        if (arguments.GetValue(_check) && arguments.IsGiven(_payload))
            throw ProblemException.Usage("--payload sets the size of no-op commands; it cannot be combined with --check");
        if (arguments.GetValue(_check) && (Given(_rate, _clientProcesses) is { } closed))
            throw ProblemException.Usage($"--check is a closed loop in this process; it cannot be combined with {closed.Name}");
        if (arguments.GetValue(_rate) is not null && arguments.IsGiven(_outstanding))
            throw ProblemException.Usage(
                "--outstanding makes a closed loop and --rate an open one; "
                + "only one of them can be given (--max-outstanding bounds an open loop)");
        if (arguments.GetValue(_rate) is null && Given(_arrivals, _maxOutstanding) is { } open)
            throw ProblemException.Usage($"{open.Name} is for an open loop; it needs --rate");
        if (arguments.GetValue(_inProcess) && Given(_killLeaderAt) is not null)
            throw ProblemException.Usage("--kill-leader-at kills a process; it cannot be combined with --in-process");
        if (arguments.GetValue(_inProcess) && Given(_signers) is not null)
            throw ProblemException.Usage("--signers starts processes; it cannot be combined with --in-process");
        if (arguments.GetValue(_genesis) is null && Given([.. _credentials.All]) is { } credential)
            throw ProblemException.Usage($"{credential.Name} is for a running chain with authorities; it needs --genesis");
        Option[] ofNewCluster =
            [_killLeaderAt, _crashed, _delay, _places, _tls, _inProcess, _signers, _blockBytes, _cluster.Chain.Limits.Wide];
        if (arguments.GetValue(_genesis) is not null && Given([.. _cluster.All, .. ofNewCluster]) is { } unfit)
            throw ProblemException.Usage(
                $"{unfit.Name} is only for a cluster that bench starts itself; it cannot be combined with --genesis");

        Option? Given(params Option[] options) => options.FirstOrDefault(arguments.IsGiven);
    }
}
