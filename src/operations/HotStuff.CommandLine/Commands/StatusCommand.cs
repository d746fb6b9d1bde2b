using System.CommandLine;
using HotStuff.Client;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff status</c>: shows the status of all replicas in one table.</summary>
internal sealed class StatusCommand : HostCommand
{
    private readonly CurrentReplicas _current = new() { AsksObservers = true };
    private readonly Option<string?> _json = CommonOptions.Json();

    public StatusCommand()
        : base("status", "Shows view, leader, height, lock, lag, peers and version of all replicas and observers.")
    {
        _current.AddTo(this);
        Options.Add(_json);
    }

    public override IReadOnlyList<string> Examples =>
        ["hotstuff status", "hotstuff status --genesis ./keys/genesis.json --json status.json"];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        CommonOptions.RequireWritable(arguments, _json);
        var chain = await CurrentReplicas.AskAsync(_current.Read(arguments), includeEvidence: false, cancellationToken);
        var (validators, answers) = (chain.Located, chain.Replicas);
        var report = validators.Zip(answers, (validator, answer) => Report(validator, answer, answers, isObserver: false))
            .Concat(chain.Observers.Select(observer => Report(observer.Replica, observer.Status, answers, isObserver: true)))
            .ToArray();
        await JsonReport.WriteAsync(arguments.GetValue(_json), report, cancellationToken);
        Terminal.Output.Write(StatusTable.Of(validators, answers, chain.Observers));

        // The exit code says whether the chain is healthy, so no observer can change it.
        if (answers.OfType<NodeStatus>().Where(status => status.DivergedAt is not null).ToList() is [_, ..] diverged)
        {
            throw new ProblemException(
                string.Join(", ", diverged.Select(status => $"{status.Replica} diverged at block {status.DivergedAt!.Value.Number}"))
                + ": see \"The state machine is not deterministic\" in docs/operate/troubleshooting.md");
        }

        var reachable = answers.OfType<NodeStatus>().Count();
        return reachable == answers.Count
            ? ExitCode.Ok
            : throw new ProblemException($"{answers.Count - reachable} of {answers.Count} replicas do not answer {CurrentReplicas.InTime}");
    }

    /// <summary>One replica in the output of <c>--json</c>. The values are null if the replica does not respond.</summary>
    private static object Report(Validator validator, NodeStatus? status, IReadOnlyList<NodeStatus?> answers, bool isObserver) => new
    {
        Id = validator.Replica.Index,
        Address = validator.Address.At(validator.Address.Ports.Client),
        Reachable = status is not null,
        View = status?.View.Number,
        Leader = status?.Leader.Index,
        Height = status?.Executed.Number,
        CommittedHeight = status?.Committed.Number,
        LockedView = status?.LockedView.Number,
        Lag = status is null ? (long?)null : StatusTable.LagOf(status, answers),
        Peers = status?.PeersProven,
        status?.PendingCommands,
        status?.Timeouts,
        DivergedAt = status?.DivergedAt?.Number,
        status?.Version,
        Rules = status?.RulesVersion,
        Observer = isObserver,
    };
}
