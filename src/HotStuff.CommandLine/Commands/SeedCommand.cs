using System.Collections;
using System.CommandLine;
using HotStuff.Cluster;
using HotStuff.Hosting;
using HotStuff.Operator;
using HotStuff.Web;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff seed</c>: a standalone seed of the management cluster, like Akka.NET's Lighthouse.</summary>
internal sealed class SeedCommand : HostCommand
{
    private const int CommandPort = 9110;

    private readonly Option<string?> _config = NewOption.OptionalText(
        "--config", "A node's settings file (HOCON); the seed uses the sections ops, commands, http and log-file", "FILE");
    private readonly Option<string?> _host = NewOption.OptionalText(
        "--host", "The host name or address at which other nodes reach this seed (hotstuff.ops.host, CLUSTER_IP)", "HOST");
    private readonly Option<string?> _bindHost = NewOption.OptionalText(
        "--bind-host", "The host name or address to listen on (hotstuff.ops.bind-host)", "HOST");
    private readonly Option<int?> _port = NewOption.OptionalInteger(
        "--port", "The port to listen on (hotstuff.ops.port, CLUSTER_PORT); by default 4053", 1, 65_535);
    private readonly Option<string?> _seeds = NewOption.OptionalText(
        "--seeds", "All seeds in order, separated by commas (hotstuff.ops.seeds, CLUSTER_SEEDS); by default only this seed", "LIST");

    // Not hotstuff.http.port, because a seed may share its settings file with a node on the same machine.
    private readonly Option<int?> _metricsPort = NewOption.OptionalInteger(
        "--metrics-port", "Serves /metrics on this port, with a node's HTTP settings for host, token and certificate", 1, 65_535);

    public SeedCommand()
        : base("seed", "Runs a seed node of the management cluster, without a replica, until SIGTERM, Ctrl-C or its removal.")
    {
        Add(_config, _host, _bindHost, _port, _seeds, _metricsPort);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "HOTSTUFF__OPS__SECRET_FILE=ops.secret hotstuff seed",
        "hotstuff seed --config seed.conf --host seed-1.example --bind-host 0.0.0.0 --seeds seed-1.example:4053,seed-2.example:4053",
        "CLUSTER_IP=seed-1.example CLUSTER_SEEDS=seed-1.example:4053 hotstuff seed --config seed.conf",
    ];

    protected override Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken) => NodeLog.RunAsync(
        arguments.GetValue(_config),
        Translate(Environment.GetEnvironmentVariables()),
        KeysGiven(arguments),
        settings => RunAsync(settings, arguments.GetValue(_metricsPort), cancellationToken));

    private static async Task<int> RunAsync(NodeSettings settings, int? metricsPort, CancellationToken cancellationToken)
    {
        var http = settings.Http with { Port = metricsPort ?? 0, Gateway = false };
        var files = new ServiceFiles(
            metricsPort is null ? null : HttpFiles.Load(http),
            settings.Commands.Enabled ? CommandHostOptions.From(settings.Commands, CommandPort) : null);
        var control = new LogControl(settings.LogLevel);
        await using var log = NodeLog.Create(control, "seed", settings.LogFile);
        log.Information("{Line:l}", ChangedSettings.Describe(settings.Source, akka: []));
        foreach (var line in OpsSeed.Warnings(settings))
            log.Warning("{Line:l}", line);
        using var credentials = files.Watch(line => log.Warning("{Line:l}", line), line => log.Information("{Line:l}", line));
        credentials.PublishAs("seed");
        await using var web = files.Http is null ? null : await WebServer.StartForSeedAsync(http, files.Http, cancellationToken);
        await using var seed = OpsSeed.Start(NodeLog.WithActors(settings));
        var context = new OperatorContext(seed, control, OwnProcess.Kill) { ExitsOnRemoval = true };
        await using var commands = files.Commands is { } options
            ? await CommandHost.StartAsync(options, OperatorPalettes.WithoutReplica, context, cancellationToken)
            : null;
        if (web is not null)
            log.Information("listening for HTTP on {Addresses:l}", string.Join(", ", web.LocalEndPoints));
        foreach (var endPoint in commands?.LocalEndPoints ?? [])
            log.Information("operator commands on {Address:l}", $"{endPoint}");
        if (settings.Ops.Host is null && HostNames.IsAnyAddress(settings.Ops.BindHost))
        {
            log.Warning(
                "nodes on other machines cannot join this seed: set the host at which they reach it (--host, hotstuff.ops.host)");
        }

        log.Information("ready: seed {Address:l}, pid {Pid}", seed.Ops?.Address ?? "", Environment.ProcessId);
        await seed.WhenRemoved.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (seed.WhenRemoved.IsCompleted)
            log.Information("this seed is no longer a member of the management cluster");
        log.Information("{Line:l}", Interruption.StopLine);
        return ExitCode.Ok;
    }

    /// <summary>Maps Lighthouse's environment variables to ours.</summary>
    internal static IDictionary Translate(IDictionary environment)
    {
        var translated = new Hashtable(environment, StringComparer.Ordinal);
        Set("CLUSTER_IP", "HOTSTUFF__OPS__HOST");
        Set("CLUSTER_PORT", "HOTSTUFF__OPS__PORT");
        Set("CLUSTER_SEEDS", "HOTSTUFF__OPS__SEEDS");
        return translated;

        void Set(string lighthouse, string ours)
        {
            // Lighthouse writes seeds as akka.tcp://ops@host:port.
            if (environment[lighthouse] is string { Length: > 0 } value && environment[ours] is null)
                translated[ours] = string.Join(',', HostNames.Split(value).Select(seed => seed.Split('@')[^1]));
        }
    }

    private Dictionary<string, string> KeysGiven(ParseResult arguments) => ((Option[])[_host, _bindHost, _port, _seeds])
        .Where(arguments.IsGiven)
        .ToDictionary(
            option => $"hotstuff.ops.{option.Name.TrimStart('-')}",
            option => $"{arguments.GetResult(option)!.GetValueOrDefault<object>()}",
            StringComparer.Ordinal);
}
