using System.CommandLine;
using System.Text.Json.Nodes;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using Spectre.Console;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff epoch status</c>: shows the current epoch and its current and former replicas.</summary>
internal sealed class EpochStatusCommand : HostCommand
{
    private readonly CurrentReplicas _current = new() { AsksObservers = true };
    private readonly Option<string?> _json = CommonOptions.Json();
    private readonly Option<string?> _out = NewOption.OptionalText(
        "--out", "Writes the current epoch to a file, which clients and operators pass as --epoch to find its replicas", "FILE");

    private readonly Option<string?> _genesisOut = NewOption.OptionalText(
        "--genesis-out", "Writes a genesis file with all epochs so far, for a new client, node or auditor", "FILE");

    public EpochStatusCommand()
        : base("status", "Shows the current epoch, its replicas, a pending change, and whether removed replicas may be switched off.")
    {
        _current.AddTo(this);
        Add(_json);
        Add(_out, _genesisOut);
    }

    public override IReadOnlyList<string> Examples => ["hotstuff epoch status --genesis genesis.json"];

    protected override async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        CommonOptions.RequireWritable(arguments, _json, _out, _genesisOut);
        var status = await _current.AskAsync(arguments, cancellationToken);
        var genesis = _current.Read(arguments).Genesis;
        var (first, names) = (genesis.Limits, genesis.NamesIn(status.Configuration));
        var pending = PendingEpoch.Of(status);
        var report = ReportOf(status, pending);
        if (arguments.GetValue(_out) is { } epochFile)
            status.Configuration.Save(epochFile);
        if (arguments.GetValue(_genesisOut) is { } genesisFile)
            genesis.Trusting(status.Epochs!.Since(Epoch.Genesis)).With(status.Unlisted(genesis.Moves)).Save(genesisFile);
        if (arguments.GetValue(_json) is { } file)
            await JsonReport.WriteAsync(file, report, cancellationToken);

        Terminal.Output.MarkupLineInterpolated(
            $"epoch {report.Epoch}: {report.Protocol}, {report.Signatures}, version {report.StateMachineVersion} of the state machine");
        if (ChangedLimits(status.Configuration.Limits, first) is { Length: > 0 } changed)
            Terminal.Output.MarkupLineInterpolated($"limits: {changed}");
        if (status.Configuration.Limits.TypedFormat != first.TypedFormat)
            Terminal.Output.MarkupLineInterpolated($"typed format: {status.Configuration.Limits.TypedFormat}");
        if (status.Configuration.Limits.PagedCheckpoints)
            Terminal.Output.MarkupLine("checkpoints: pages");
        if (status.Configuration.Limits.Authorities is { } authorities)
            Terminal.Output.MarkupLineInterpolated($"clients need a grant of an authority: {authorities}");
        Terminal.Lines(status.Configuration.Limits.Owners.All.Select(owner => $"id of {owner.Name}: {owner.Id}"));
        var table = new FoldedTable("replica", "clients", "epoch", "height", "checkpoint");
        foreach (var replica in report.Replicas.Concat(report.Observers))
        {
            table.AddRow(
                $"{names.Label(new(replica.Id))}{(report.Observers.Contains(replica) ? " (observer)" : "")}",
                Markup.Escape(Printable.Of(replica.Address)),
                replica.Epoch is { } epoch ? $"{epoch}" : "[red]unreachable[/]",
                $"{replica.Height}",
                $"{replica.Checkpoint}");
        }

        foreach (var follower in report.Followers.ExceptBy(report.Observers.Select(observer => observer.Id), follower => follower.Id))
        {
            var state = follower.Height is null ? "[red]unreachable[/]" : "follows";
            table.AddRow(names.Label(new(follower.Id)), Markup.Escape(Printable.Of(follower.Address)), state, $"{follower.Height}", "");
        }

        Terminal.Output.Write(table);
        foreach (var change in report.Pending)
        {
            var replicas = names.Labels(change.ReportedBy.Select(id => new ReplicaId(id)));
            Terminal.Line($"pending according to {replicas}: epoch {change.Epoch}, digest {change.Digest}");
            Terminal.Lines(change.Changes);
        }

        if (status.WhyItStands is { } stands)
            Terminal.Line(stands);
        if (status.WhyUnconfirmed is { } doubt)
            Console.Error.WriteLine($"hotstuff: {doubt}");
        if (status.IsWitnessed && EpochMemory.Of(genesis)?.Remember(status.Epochs!.UpTo(status.Configuration.Epoch)) is { } cause)
            Console.Error.WriteLine($"hotstuff: the epochs are not remembered ({cause}): set {EpochMemory.Variable} to a private folder");
        if (report.Left.Count > 0)
        {
            var left = names.Labels(report.Left.Select(id => new ReplicaId(id)));
            var holders = names.Labels(report.LeftWithPrivateValues.Select(id => new ReplicaId(id)));
            Terminal.Line(
                report.MayBeSwitchedOff ? $"{left} may be switched off."
                : report.LeftWithPrivateValues.Count > 0 ? $"{holders} must stay for now: private values are not handed over yet."
                : $"{left} must stay for now: the others may need blocks that only they have.");
        }

        if (_current.Read(arguments).EpochFile is { } named && !ConfigurationFile.IsPipe(named) && NextEpoch.Load(named) is var draft
            && status.Epochs?.Find(draft.Configuration.Epoch) is { } begun && !draft.Describes(begun))
        {
            Console.Error.WriteLine($"hotstuff: epoch {begun.Epoch.Number} has begun with a different change than the one in {named}");
        }

        return ExitCode.Ok;
    }

    private static EpochReport ReportOf(ChainStatus status, IReadOnlyList<PendingEpoch> pending)
    {
        var epoch = status.Configuration;
        var before = epoch.Epoch > Epoch.Genesis ? status.Epochs?.Find(new Epoch(epoch.Epoch.Number - 1)) : null;
        // Validators with a checkpoint of this epoch can serve it without the former members.
        var independent = status.Replicas.Count(
            replica => replica is not null && replica.Checkpoint > status.Epochs?.End?.Statement.Height);
        List<ReplicaId> left = [.. before?.Committee.Validators.Except(epoch.Committee.Validators) ?? []];
        var holders = left.FindAll(id => status.Replicas.Count(one => one?.ValueHolders.Contains(id) is true) > epoch.Committee.MaxFaulty);
        return new EpochReport(
            epoch.Epoch.Number,
            epoch.Protocol,
            epoch.Signatures,
            epoch.StateMachineVersion,
            GenesisFile.Encode(epoch.Limits),
            [.. status.Located.Zip(status.Replicas, ReportOf)],
            [.. status.Observers.Select(observer => ReportOf(observer.Replica, observer.Status))],
            left.ConvertAll(id => id.Index),
            holders.ConvertAll(id => id.Index),
            independent >= epoch.Committee.Quorum && holders.Count == 0,
            [.. status.Followers.Select(follower => new FollowerReport(
                follower.Replica.Replica.Index,
                follower.Replica.Address.At(follower.Replica.Address.Ports.Client),
                follower.Status?.Executed.Number))],
            [.. pending.Select(change => new PendingReport(
                change.Next.Configuration.Epoch.Number,
                change.Next.Digest.ToString(),
                [.. change.ReportedBy.Select(replica => replica.Index)],
                EpochReview.Changes(epoch.Terms, change.Next.Configuration.Terms)))]);
    }

    private static ReplicaReport ReportOf(Validator node, NodeStatus? status) => new(
        node.Replica.Index,
        node.Address.At(node.Address.Ports.Client),
        status?.Epoch.Number,
        status?.Executed.Number,
        status?.Checkpoint.Number);

    private sealed record EpochReport(
        long Epoch,
        string Protocol,
        string Signatures,
        int StateMachineVersion,
        JsonObject Limits,
        IReadOnlyList<ReplicaReport> Replicas,
        IReadOnlyList<ReplicaReport> Observers,
        IReadOnlyList<int> Left,
        IReadOnlyList<int> LeftWithPrivateValues,
        bool MayBeSwitchedOff,
        IReadOnlyList<FollowerReport> Followers,
        IReadOnlyList<PendingReport> Pending);

    private sealed record PendingReport(long Epoch, string Digest, IReadOnlyList<int> ReportedBy, IReadOnlyList<string> Changes);

    private sealed record FollowerReport(int Id, string Address, long? Height);

    private sealed record ReplicaReport(int Id, string Address, long? Epoch, long? Height, long? Checkpoint);

    /// <summary>Lists the limits that differ from the genesis file.</summary>
    private static string ChangedLimits(ProtocolLimits current, ProtocolLimits first)
    {
        var before = GenesisFile.Encode(first);
        return string.Join(", ", GenesisFile.Encode(current)
            .Where(limit => !JsonNode.DeepEquals(limit.Value, before[limit.Key]))
            .Select(limit => $"{limit.Key} {limit.Value} ({before[limit.Key] ?? "none"} in the genesis file)"));
    }
}
