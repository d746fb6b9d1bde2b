using System.Text.Json;
using System.Text.Json.Serialization;
using HotStuff.Client;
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
/// <param name="Epoch">The epoch that has these replicas.</param>
internal sealed record ClusterDescription(
    string Chain,
    string Protocol,
    string Signatures,
    string Leaders,
    int Self,
    int N,
    int F,
    int Quorum,
    IReadOnlyList<ReplicaDescription> Replicas,
    long Epoch)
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
            [.. epoch.Validators.Select(listed => (node as IEpochNode)?.Locate(listed) ?? listed).Select(validator =>
                new ReplicaDescription(
                    validator.Replica.Index, validator.Address.Host, validator.Address.Ports, node.Owners.Of(validator.Replica)))],
            epoch.Epoch.Number);
    }
}

/// <summary>A replica's addresses, as the epoch states them.</summary>
/// <param name="Id">Its permanent id.</param>
/// <param name="Host">The name or address.</param>
/// <param name="Ports">The ports.</param>
/// <param name="Member">The name of its owner, or null.</param>
internal sealed record ReplicaDescription(int Id, string Host, ReplicaPorts Ports, string? Member);

/// <summary>This replica's status: <c>GET /api/v1/node</c>.</summary>
internal sealed class NodeDescription
{
    private const double Megabyte = 1024 * 1024;

    private readonly IOperatedNode _node;
    private readonly NodeStatus _status;
    private readonly bool _isReady;

    // Not public, or the JSON generator would describe the types of its parameters.
    internal NodeDescription(IOperatedNode node, NodeHealth health)
    {
        (_node, _status, _isReady) = (node, health.Report!.Status, health.IsReady);
        Health = ClusterHealthView.Of(health, node.Owners);
    }

    /// <summary>The replica's id.</summary>
    public int Id => _node.Self.Index;

    /// <summary>The replica's name, with that of its member if it has one.</summary>
    public string Name => _node.Owners.Label(_node.Self);

    /// <summary>The current view.</summary>
    public long View => _status.View.Number;

    /// <summary>The current leader.</summary>
    public int Leader => _status.Leader.Index;

    /// <summary>The last executed height.</summary>
    public long Height => _status.Executed.Number;

    /// <summary>The last committed height.</summary>
    public long Committed => _status.Committed.Number;

    /// <summary>The view of the lock.</summary>
    public long LockedView => _status.LockedView.Number;

    /// <summary>The view of the highest quorum certificate.</summary>
    public long HighQcView => _status.HighQcView.Number;

    /// <summary>Authenticated peers.</summary>
    public int Peers => _status.PeersProven;

    /// <summary>Pending commands.</summary>
    public long Pending => _status.PendingCommands;

    /// <summary>Views that a quorum timed out since the start.</summary>
    public long Timeouts => _status.Timeouts;

    /// <summary>Commands executed since the start.</summary>
    public long Commands => _status.CommandsExecuted;

    /// <summary>Blocks committed since the start.</summary>
    public long Blocks => _status.Blocks;

    /// <summary>The program's version.</summary>
    public string Version => _status.Version;

    /// <summary>Process uptime, in seconds.</summary>
    public double UptimeS => Math.Round(_status.Uptime.TotalSeconds, 1);

    /// <summary>CPU time, in seconds.</summary>
    public double CpuS => Math.Round(_status.CpuSeconds, 2);

    /// <summary>Resident memory, in MiB.</summary>
    public double RssMb => Math.Round(_status.RssBytes / Megabyte, 1);

    /// <summary>The height of the newest certified snapshot; 0: none.</summary>
    public long Checkpoint => _status.Checkpoint.Number;

    /// <summary>The oldest retained block's height.</summary>
    public long Oldest => _status.Oldest.Number;

    /// <summary>Stored pieces of evidence.</summary>
    public int Evidence => _status.EvidenceCount;

    /// <summary>Whether an operator paused the replica.</summary>
    public bool Paused => _node.IsPaused;

    /// <summary>Whether the replica is ready, as the readiness endpoint reports.</summary>
    public bool Ready => _isReady;

    /// <summary>Management cluster members, one line each.</summary>
    public IReadOnlyList<string> Members => [.. (_node.Ops?.Members ?? []).Select(member => member.ToString())];

    /// <summary>Nonzero rejection counts since the start, by reason.</summary>
    public IReadOnlyDictionary<string, long> Refusals => _node.Counters.Refusals.ToDictionary(
        refusal => Names.Of(refusal.Key), refusal => refusal.Value, StringComparer.Ordinal);

    /// <summary>The current epoch.</summary>
    public long Epoch => _node.Configuration.Epoch.Number;

    /// <summary>The epoch's version of the state machine's rules.</summary>
    public int RulesVersion => _node.Configuration.StateMachineVersion;

    /// <summary>The latest version of the rules that this replica's program has.</summary>
    public int LatestRulesVersion => _status.RulesVersion ?? RulesVersion;

    /// <summary>The cluster's health, by this replica's own observations.</summary>
    public ClusterHealthView Health { get; }

    /// <summary>The typed service; null for another state machine.</summary>
    public ServiceView? Service => _node.Counters.Requests is { } requests ? ServiceView.Of(requests) : null;
}

/// <summary>A typed service.</summary>
/// <param name="Name">The class of its state machine.</param>
/// <param name="Requests">Nonzero counts since the start, by the name of the request and then by outcome.</param>
internal sealed record ServiceView(string Name, IReadOnlyDictionary<string, Dictionary<string, long>> Requests)
{
    public static ServiceView Of(RequestCounters counters) => new(
        counters.Labels.Service,
        counters.Labels.Names
            .Select((name, index) => KeyValuePair.Create(name, RequestCounters.Outcomes
                .Where(outcome => counters.CountOf(index, outcome) > 0)
                .ToDictionary(Names.Of, outcome => counters.CountOf(index, outcome), StringComparer.Ordinal)))
            .Where(request => request.Value.Count > 0)
            .ToDictionary(StringComparer.Ordinal));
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
