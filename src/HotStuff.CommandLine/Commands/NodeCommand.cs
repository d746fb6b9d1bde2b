using System.CommandLine;
using HotStuff.Cluster;
using HotStuff.Hosting;
using HotStuff.Offline;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff node</c>: one replica of a built-in state machine.</summary>
internal sealed class NodeCommand : HostCommand
{
    // The time limit of a shutdown. Without it, a node that hangs during shutdown would block its parent process.
    private static readonly TimeSpan StopBound = TimeSpan.FromSeconds(8);

    private readonly Option<string?> _config = NewOption.OptionalText(
        "--config", "The node's settings file (HOCON); hotstuff settings lists all settings", "FILE");

    private readonly Option<string?> _genesis = NewOption.OptionalText("--genesis", "The genesis file (hotstuff.genesis-file)", "FILE");
    private readonly Option<string?> _key = NewOption.OptionalText("--key", "The replica's private key file (hotstuff.key-file)", "FILE");
    private readonly Option<string?> _signer = NewOption.OptionalText(
        "--signer", "The address of the signer that holds the replica's keys, instead of --key (hotstuff.signer.address)", "ADDRESS");

    private readonly Option<string?> _epoch = NewOption.OptionalText(
        "--epoch", "The next epoch's file, for a new replica that joins in that epoch (hotstuff.next-epoch-file)", "FILE");

    private readonly Option<string?> _movedTo = NewOption.OptionalText(
        "--moved-to", "The replica's new host, if it differs from the one in the genesis file or epoch (hotstuff.moved-to)", "HOST");

    private readonly Option<string?> _data = NewOption.OptionalText(
        "--data", "The directory for blocks and the safety record (hotstuff.data-directory)", "DIR");
    private readonly Option<string?> _state = NewOption.OptionalChoice(
        "--state", "Where the state is stored (hotstuff.state.store)", "PLACE", "auto", "memory", "disk");

    private readonly Option<string?> _machine = BuiltInMachines.Option("The built-in state machine (hotstuff.machine)");
    private readonly Option<string?> _archive = NewOption.OptionalText(
        "--archive", "Keeps all committed blocks in this directory, for hotstuff audit (hotstuff.archive-directory)", "DIR");

    private readonly Option<string?> _record = NewOption.OptionalText(
        "--record", "Records the replica's protocol steps in a file, for hotstuff replay (hotstuff.record-file)", "FILE")
        .In(OptionGroup.Advanced);

    private readonly Option<string?> _logFile = NewOption.OptionalText(
        "--log-file", "Writes the log to a file instead of the console (hotstuff.log-file.path)", "FILE");
    private readonly Option<bool> _parentPipe = NewOption.Flag("--parent-pipe", "Exits when standard input is closed");
    private readonly INodeExtension? _extension;

    public NodeCommand(INodeExtension? extension = null)
        : base(
            "node", "Runs one replica until SIGTERM or Ctrl-C. Every setting can also be given as an environment variable (HOTSTUFF__...).")
    {
        _extension = extension;
        foreach (var option in (Option[])[_config, _genesis, _key, _signer, _epoch, _movedTo, _data, _machine, _state, _archive, _record])
            Options.Add(option);
        // Hidden options, used by the commands that start replicas.
        foreach (var option in (Option[])[_logFile, _parentPipe, .. extension?.Options ?? []])
        {
            option.Hidden = true;
            Options.Add(option);
        }
    }

    public override IReadOnlyList<string> Examples =>
    [
        "hotstuff node --config replica.conf --genesis genesis.json --key replica-0.key --data ./data-0",
        "hotstuff node --genesis genesis.json --epoch epoch-1.json --key replica-4.key --data ./data-4",
        "hotstuff node --genesis genesis.json --signer unix:signer.sock --data ./data-0",
        "HOTSTUFF__DURABILITY=os hotstuff node --genesis genesis.json --key replica-0.key --data ./data-0",
    ];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        if (arguments.GetValue(_signer) is not null && arguments.GetValue(_key) is not null)
            throw ProblemException.Usage("--signer cannot be combined with --key: the signer process holds the keys");
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        if (arguments.GetValue(_parentPipe))
            ParentPipe.Watch(stop);

        return await NodeLog.RunAsync(
            arguments.GetValue(_config),
            Environment.GetEnvironmentVariables(),
            KeysGiven(arguments),
            settings => RunAsync(settings with { ExitAfterHungRead = OwnProcess.ExitAfterHungRead }, arguments, stop.Token));
    }

    private async Task<int> RunAsync(NodeSettings settings, ParseResult arguments, CancellationToken stop)
    {
        if (OpenFileLimit.WarningOf(OpenFileLimit.Current) is { } warning)
            NodeLog.Note(settings.LogFile.Path, warning);
        var files = ServiceFiles.Load(settings);
        using var identity = await ReplicaIdentity.LoadAsync(settings, line => NodeLog.Note(settings.LogFile.Path, line), stop);
        var control = new LogControl(settings.LogLevel);
        await using var log = NodeLog.Create(control, identity.Replica.ToString(), settings.LogFile);

        var machine = BuiltInMachines.Open(settings, identity.Genesis);
        var setup = new ReplicaSetup(settings, files, identity, machine, new SerilogLoggers(), control);
        var starting = HostedReplica.StartAsync(_extension?.Change(setup, arguments, log) ?? setup, stop);
        await ((Task)starting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // A signal during startup is an ordinary stop.
        if (starting.IsCanceled && stop.IsCancellationRequested)
            return ExitCode.Ok;
        await using var replica = await starting;
        await ((Task)replica.Serving).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!stop.IsCancellationRequested)
            await replica.Serving;

        var stopped = replica.Node.WhenStopped;
        await Task.WhenAny(stopped, Task.Delay(Timeout.Infinite, stop));
        if (stopped.IsCompleted)
        {
            return (await stopped).Failure is { } reason
                ? throw new ProblemException($"replica {replica.Label} stopped: {reason}")
                : ExitCode.Ok;
        }

        log.Information("{Line:l}", Interruption.StopLine);
        try
        {
            await replica.StopAsync(StopBound, CancellationToken.None);
        }
        catch (TimeoutException)
        {
            throw new ProblemException($"replica {identity.Replica} did not stop within {StopBound.TotalSeconds:0} s and was terminated");
        }

        log.Information("stopped");
        return ExitCode.Ok;
    }

    private Dictionary<string, string> KeysGiven(ParseResult arguments)
    {
        var keys = new Dictionary<string, string>(StringComparer.Ordinal);
        Set("hotstuff.genesis-file", _genesis);
        Set("hotstuff.key-file", _key);
        Set("hotstuff.signer.address", _signer);
        Set("hotstuff.next-epoch-file", _epoch);
        Set("hotstuff.moved-to", _movedTo);
        Set("hotstuff.data-directory", _data);
        Set("hotstuff.machine", _machine);
        Set("hotstuff.state.store", _state);
        Set("hotstuff.archive-directory", _archive);
        Set("hotstuff.record-file", _record);
        Set("hotstuff.log-file.path", _logFile);
        return keys;

        void Set(string key, Option<string?> option)
        {
            if (arguments.GetValue(option) is { } value)
                keys[key] = value;
        }
    }
}
