using System.CommandLine;
using HotStuff.Client;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff status</c>: one table of all replicas.</summary>
internal sealed class StatusCommand : HostCommand
{
    private readonly PresentReplicas _present = new();
    private readonly Option<string?> _json = CommonOptions.Json();

    public StatusCommand()
        : base("status", "Shows view, leader, height, lock, lag, peers and version of all replicas.")
    {
        _present.AddTo(this);
        Options.Add(_json);
    }

    public override IReadOnlyList<string> Examples =>
        ["hotstuff status", "hotstuff status --genesis ./keys/genesis.json --json status.json"];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        CommonOptions.RequireWritable(arguments, _json);
        var (epoch, answers) = await HotStuffClient.AskStatusAsync(
            _present.Read(arguments), includeDigest: false, PresentReplicas.AnswerBound, cancellation: cancellationToken);
        if (arguments.GetValue(_json) is { } file)
        {
            var highest = answers.Max(answer => answer?.Committed.Number) ?? 0;
            await JsonReport.WriteAsync(
                file,
                epoch.Validators.Zip(answers, (validator, answer) => Report(validator, answer, highest)).ToArray(),
                cancellationToken);
        }

        Terminal.Output.Write(StatusTable.Of(epoch.Validators, answers));

        var reachable = answers.OfType<NodeStatus>().Count();
        return reachable == answers.Count
            ? ExitCode.Ok
            : throw new ProblemException($"{answers.Count - reachable} of {answers.Count} replicas do not answer {PresentReplicas.InTime}");
    }

    private static StatusReport Report(Validator validator, NodeStatus? answer, long highest)
    {
        var address = validator.Address.At(validator.Address.Ports.Client);
        return answer is { } status
            ? new StatusReport(
                validator.Replica.Index, address, Reachable: true, status.View.Number, status.Leader.Index, status.Executed.Number,
                status.Committed.Number, status.LockedView.Number, highest - status.Committed.Number, status.PeersProven,
                status.PendingCommands, status.Timeouts, status.Version)
            : new StatusReport(
                validator.Replica.Index, address, Reachable: false, null, null, null, null, null, null, null, null, null, null);
    }

    private sealed record StatusReport(
        int Id,
        string Address,
        bool Reachable,
        long? View,
        int? Leader,
        long? Height,
        long? CommittedHeight,
        long? LockedView,
        long? Lag,
        int? Peers,
        long? PendingCommands,
        long? Timeouts,
        string? Version);
}
