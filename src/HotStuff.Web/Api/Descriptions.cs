using System.Text.Json;
using System.Text.Json.Serialization;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;
using Microsoft.AspNetCore.Mvc;

namespace HotStuff.Web;

/// <summary>The chain and its replicas: <c>GET /api/v1/cluster</c>.</summary>
/// <param name="Chain">The chain's name.</param>
/// <param name="Protocol">The protocol variant.</param>
/// <param name="Signatures">The signature scheme.</param>
/// <param name="Leaders">The leader election.</param>
/// <param name="Self">This replica's id.</param>
/// <param name="N">Number of replicas.</param>
/// <param name="F">Tolerated faults.</param>
/// <param name="Quorum">Quorum size.</param>
/// <param name="Replicas">All replicas, by id.</param>
internal sealed record ClusterDescription(
    string Chain,
    string Protocol,
    string Signatures,
    string Leaders,
    int Self,
    int N,
    int F,
    int Quorum,
    IReadOnlyList<ReplicaDescription> Replicas)
{
    public static ClusterDescription Of(IOperatedNode node)
    {
        var epoch = node.Configuration;
        var committee = epoch.Committee;
        return new ClusterDescription(
            epoch.Chain,
            epoch.Protocol,
            epoch.Signatures,
            epoch.Leaders,
            node.Self.Index,
            committee.Size,
            committee.MaxFaulty,
            committee.Quorum,
            [.. epoch.Validators.Select(validator =>
                new ReplicaDescription(validator.Replica.Index, validator.Address.Host, validator.Address.Ports))]);
    }
}

/// <summary>A replica's addresses, as the epoch states them.</summary>
/// <param name="Id">Its permanent id.</param>
/// <param name="Host">The name or address.</param>
/// <param name="Ports">The ports.</param>
internal sealed record ReplicaDescription(int Id, string Host, ReplicaPorts Ports);

/// <summary>This replica's status: <c>GET /api/v1/node</c>.</summary>
internal sealed record NodeDescription
{
    private const double Megabyte = 1024 * 1024;

    /// <summary>The replica's id.</summary>
    public required int Id { get; init; }

    /// <summary>The current view.</summary>
    public required long View { get; init; }

    /// <summary>The current leader.</summary>
    public required int Leader { get; init; }

    /// <summary>The last executed height.</summary>
    public required long Height { get; init; }

    /// <summary>The last committed height.</summary>
    public required long Committed { get; init; }

    /// <summary>The view of the lock.</summary>
    public required long LockedView { get; init; }

    /// <summary>The view of the highest quorum certificate.</summary>
    public required long HighQcView { get; init; }

    /// <summary>Authenticated peers.</summary>
    public required int Peers { get; init; }

    /// <summary>Pending commands.</summary>
    public required long Pending { get; init; }

    /// <summary>Views that a quorum timed out since the start.</summary>
    public required long Timeouts { get; init; }

    /// <summary>Commands executed since the start.</summary>
    public required long Commands { get; init; }

    /// <summary>Blocks committed since the start.</summary>
    public required long Blocks { get; init; }

    /// <summary>The program's version.</summary>
    public required string Version { get; init; }

    /// <summary>Process uptime, in seconds.</summary>
    public required double UptimeS { get; init; }

    /// <summary>Processor time, in seconds.</summary>
    public required double CpuS { get; init; }

    /// <summary>Resident memory, in MiB.</summary>
    public required double RssMb { get; init; }

    /// <summary>The height of the newest certified snapshot; 0: none.</summary>
    public required long Checkpoint { get; init; }

    /// <summary>The oldest retained block's height.</summary>
    public required long Oldest { get; init; }

    /// <summary>Stored pieces of evidence.</summary>
    public required int Evidence { get; init; }

    /// <summary>Whether an operator paused it.</summary>
    public required bool Paused { get; init; }

    /// <summary>Whether it has caught up.</summary>
    public required bool Ready { get; init; }

    /// <summary>Management cluster members, one line each.</summary>
    public required IReadOnlyList<string> Members { get; init; }

    /// <summary>Nonzero refusal counts since the start, by reason.</summary>
    public required IReadOnlyDictionary<string, long> Refusals { get; init; }

    public static NodeDescription Of(IOperatedNode node, NodeReport report, Readiness readiness)
    {
        var status = report.Status;
        return new NodeDescription
        {
            Id = node.Self.Index,
            View = status.View.Number,
            Leader = status.Leader.Index,
            Height = status.Executed.Number,
            Committed = status.Committed.Number,
            LockedView = status.LockedView.Number,
            HighQcView = status.HighQcView.Number,
            Peers = status.PeersProven,
            Pending = status.PendingCommands,
            Timeouts = status.Timeouts,
            Commands = status.CommandsExecuted,
            Blocks = status.Blocks,
            Version = status.Version,
            UptimeS = Math.Round(status.Uptime.TotalSeconds, 1),
            CpuS = Math.Round(status.CpuSeconds, 2),
            RssMb = Math.Round(status.RssBytes / Megabyte, 1),
            Checkpoint = status.Checkpoint.Number,
            Oldest = status.Oldest.Number,
            Evidence = status.EvidenceCount,
            Paused = node.IsPaused,
            Ready = readiness.IsReady,
            Members = [.. (node.Ops?.Members ?? []).Select(member => member.ToString())],
            Refusals = node.Counters.Refusals.ToDictionary(
                refusal => Names.Of(refusal.Key), refusal => refusal.Value, StringComparer.Ordinal),
        };
    }
}

/// <summary>A block: <c>GET /api/v1/blocks</c>.</summary>
/// <param name="Id">Its hash, in full.</param>
/// <param name="Parent">Its parent's hash.</param>
/// <param name="Height">Its height.</param>
/// <param name="View">Its view.</param>
/// <param name="Proposer">Its proposer.</param>
/// <param name="Commands">Number of commands.</param>
/// <param name="Bytes">Encoded size.</param>
/// <param name="State">At this replica: <c>proposed</c>, <c>certified</c>, <c>locked</c> or <c>committed</c>.</param>
internal sealed record BlockView(string Id, string Parent, long Height, long View, int Proposer, int Commands, int Bytes, string State)
{
    public static BlockView Of(BlockDescription block) => new(
        block.Id.Hash.ToString(),
        block.Parent.Hash.ToString(),
        block.Height.Number,
        block.View.Number,
        block.Proposer.Index,
        block.Commands,
        block.Bytes,
        Names.Of(block.State));
}

/// <summary>A piece of evidence: <c>GET /api/v1/evidence</c>.</summary>
/// <param name="Culprit">The equivocating replica.</param>
/// <param name="View">The view, or 0.</param>
/// <param name="Kind"><c>doubleProposal</c>, <c>doubleVote</c> or <c>doubleProcess</c>.</param>
/// <param name="Text">A description.</param>
internal sealed record EvidenceView(int Culprit, long View, string Kind, string Text)
{
    public static EvidenceView Of(Evidence evidence)
    {
        var text = evidence switch
        {
            DoubleProposal => $"{evidence.Culprit} signed two proposals in view {evidence.View.Number}",
            DoubleVote => $"{evidence.Culprit} signed two votes in view {evidence.View.Number}",
            _ => $"two processes at once use the key of {evidence.Culprit}",
        };
        return new EvidenceView(evidence.Culprit.Index, evidence.View.Number, Names.Camel(evidence.GetType().Name), text);
    }
}

/// <summary>Whether the node is alive or ready: <c>GET /healthz</c> and <c>/readyz</c>.</summary>
/// <param name="Status"><c>ok</c>, <c>failed</c>, <c>ready</c> or <c>notReady</c>.</param>
/// <param name="Replica">The replica's id.</param>
/// <param name="Reason">The problem, or null.</param>
internal sealed record HealthDescription(string Status, int Replica, string? Reason = null);

/// <summary>JSON serialization without reflection.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(ClusterDescription))]
[JsonSerializable(typeof(NodeDescription))]
[JsonSerializable(typeof(IReadOnlyList<BlockView>))]
[JsonSerializable(typeof(IReadOnlyList<EvidenceView>))]
[JsonSerializable(typeof(HealthDescription))]
[JsonSerializable(typeof(FeedFrame))]
[JsonSerializable(typeof(ProblemDetails))]
internal sealed partial class WebJson : JsonSerializerContext;

/// <summary>Camel-case enum names for JSON and metrics.</summary>
internal static class Names
{
    public static string Of<T>(T value)
        where T : struct, Enum => Camel(value.ToString());

    public static string Camel(string name) => JsonNamingPolicy.CamelCase.ConvertName(name);
}
