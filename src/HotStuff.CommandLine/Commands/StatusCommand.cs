using System.CommandLine;
using System.Text.Json;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff status</c>: says whether the chain works, and shows the status of all replicas in one table.</summary>
internal sealed class StatusCommand : HostCommand
{
    // Longer than the default of hotstuff.recovery-timeout.
    private static readonly TimeSpan WatchBound = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private readonly CurrentReplicas _current = new() { AsksObservers = true };
    private readonly Option<string?> _json = CommonOptions.Json();

    public StatusCommand()
        : base("status", "Says whether the chain is healthy or halted, and shows the status of each replica.")
    {
        _current.AddTo(this);
        Options.Add(_json);
    }

    public override IReadOnlyList<string> Examples =>
        ["hotstuff status", "hotstuff status --genesis ./keys/genesis.json --json status.json"];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        CommonOptions.RequireWritable(arguments, _json);
        var health = await AskAsync(_current.Read(arguments), cancellationToken);
        var chain = health.Chain;
        var report = chain.Located.Zip(chain.Replicas, (validator, status) => (Node: validator, Status: status))
            .Concat(chain.Observers.Select(observer => (Node: observer.Replica, observer.Status)))
            .Select(one => Report(one.Node, one.Status, health.FindingsOf(one.Node.Replica, one.Status), health))
            .ToArray();
        await JsonReport.WriteAsync(arguments.GetValue(_json), report, cancellationToken);
        Terminal.Lines(health.Lines().Select(Printable.Of));
        Terminal.Output.Write(StatusTable.Of(chain.Located, chain.Replicas, health.Names, chain.Observers, chain.InOtherHistory));
        if (health.Failure() is { } failure)
            throw new ProblemException(chain.Advice is null ? failure : $"{failure}; {chain.Advice}");
        AdviseUpdate(arguments, chain.Configuration.Limits);
        return ExitCode.Ok;
    }

    /// <summary>In the latest format, a missing quota is the members' choice.</summary>
    private void AdviseUpdate(ParseResult arguments, ProtocolLimits limits)
    {
        if (!limits.SignedCommands)
        {
            Console.Out.WriteLine("The chain has unsigned commands, which one faulty replica can forge. No epoch can change that:");
            Console.Out.WriteLine("  found a new chain, and copy the data to it.");
            return;
        }

        if (limits.TypedFormat >= ProtocolLimits.LatestTypedFormat)
            return;
        var options = _current.Repeat(arguments).Concat(new LimitOptions().ToUpdate(limits));
        Console.Out.WriteLine($"The chain has typed format {limits.TypedFormat}. Once all replicas and clients are upgraded, update it:");
        Console.Out.WriteLine($"  hotstuff epoch draft {string.Join(' ', options.Select(Shell.Word))}");
    }

    private static async Task<ChainHealth> AskAsync(ClientOptions options, CancellationToken cancellationToken)
    {
        var began = options.TimeProvider.GetTimestamp();
        ChainStatus? first = null;
        while (true)
        {
            var asked = options.TimeProvider.GetUtcNow();
            // A missing quorum is a finding, which must not be delayed. Without any response, this machine may be the slow one.
            var chain = await HotStuffClient.AskStatusAsync(
                options with { WaitsForSlowQuorum = false }, includeDigest: false, CurrentReplicas.AnswerBound, false, cancellationToken);
            if (chain.WhyOutdated is not null || (chain.NeedsMoreTime && chain.Replicas.All(replica => replica is null)))
                chain = await CurrentReplicas.AskAsync(options, includeEvidence: false, cancellationToken);
            // Progress shows only in a second round, even if a silent node has used up the time in the first.
            var isOver = first is not null && options.TimeProvider.GetElapsedTime(began) >= WatchBound;
            first ??= chain;
            var health = new ChainHealth(chain, options.Genesis.NamesIn(chain.Configuration), first)
            {
                Asked = (asked, options.TimeProvider.GetUtcNow()),
            };
            if (!health.MayImprove || isOver)
                return health;
            await Task.Delay(PollInterval, options.TimeProvider, cancellationToken);
        }
    }

    /// <summary>One replica in the output of <c>--json</c>. The values are null if the replica does not respond.</summary>
    private static object Report(Validator node, NodeStatus? status, IReadOnlyList<Finding> findings, ChainHealth health) => new
    {
        Id = node.Replica.Index,
        Address = node.Address.At(node.Address.Ports.Client),
        Reachable = status is not null,
        View = status?.View.Number,
        Leader = status?.Leader.Index,
        Height = status?.Executed.Number,
        CommittedHeight = status?.Committed.Number,
        LockedView = status?.LockedView.Number,
        Lag = status is null ? (long?)null : StatusTable.LagOf(status, health.Chain.Replicas),
        Peers = status?.PeersProven,
        status?.PendingCommands,
        status?.Timeouts,
        DivergedAt = status?.DivergedAt?.Number,
        status?.Version,
        Rules = status?.RulesVersion,
        Observer = !health.Chain.Configuration.Committee.Contains(node.Replica),
        Member = health.Names.Of(node.Replica),
        Condition = NameOf(findings.FirstOrDefault(finding => finding.FailsReadiness)?.Code ?? ReplicaCondition.Ready),
        Findings = findings.Select(one => new { Code = NameOf(one.Code), one.Text, one.NextStep, one.FailsReadiness }),
        HungRequest = status?.Hung?.ToString(),
        Slow = findings.Any(finding => finding.Code == ReplicaCondition.Slow),
        // The file is an array, which has no other place for it.
        Verdict = NameOf(health.Verdict.Headline),
    };

    private static string NameOf(object word) => JsonNamingPolicy.SnakeCaseLower.ConvertName($"{word}");
}
