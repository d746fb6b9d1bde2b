using System.Text.Json.Serialization;
using HotStuff.Client;
using HotStuff.Consensus;

namespace HotStuff.Web;

/// <summary>Whether the node is alive or ready: <c>GET /healthz</c> and <c>/readyz</c>.</summary>
/// <param name="Status"><c>ok</c>, <c>failed</c>, <c>ready</c> or <c>notReady</c>.</param>
/// <param name="Replica">The replica's id.</param>
/// <param name="Reason">The problems in one line, or null.</param>
internal sealed record HealthDescription(string Status, int Replica, string? Reason = null)
{
    /// <summary>Why the replica is not ready. Only <c>notReady</c> has them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<FindingView>? Findings { get; init; }
}

/// <summary>The cluster's health, as one replica sees it.</summary>
/// <param name="Verdict"><c>healthy</c>, <c>degraded</c>, <c>noQuorum</c>, <c>stalled</c> or <c>unknown</c>.</param>
/// <param name="Headline">The verdict in the word of <c>hotstuff status</c>.</param>
/// <param name="Commits">Whether commands commit; null if that is unknown.</param>
/// <param name="Text">What the verdict means.</param>
/// <param name="NextStep">What to do, or null.</param>
/// <param name="Tolerates">How many more replicas may fail.</param>
/// <param name="Replicas">The epoch's validators.</param>
/// <param name="Problem">Why this replica is not ready, or null.</param>
/// <param name="Findings">All that is wrong with this replica itself.</param>
internal sealed record ClusterHealthView(
    string Verdict,
    string Headline,
    bool? Commits,
    string Text,
    string? NextStep,
    int Tolerates,
    IReadOnlyList<ValidatorView> Replicas,
    string? Problem,
    IReadOnlyList<FindingView> Findings)
{
    public static ClusterHealthView Of(NodeHealth health, OwnerNames names) => new(
        Names.Of(health.Verdict.Code),
        health.Verdict.Headline,
        health.Verdict.Commits,
        health.Verdict.Text,
        health.Verdict.NextStep,
        health.Verdict.Tolerates,
        [.. health.Validators.Select(one => ValidatorView.Of(one.Replica, one.Findings, health.Report!, names))],
        health.Reason,
        FindingView.Of(health.Findings));
}

/// <summary>A validator, as one replica sees it.</summary>
/// <param name="Id">Its permanent id.</param>
/// <param name="Name">Its name, with that of its member if it has one.</param>
/// <param name="State"><c>working</c>, <c>disconnected</c>, <c>silent</c>, <c>equivocated</c> or <c>notReady</c>.</param>
/// <param name="SilentS">Seconds since its last protocol message; null if it has sent none.</param>
/// <param name="Slow">Whether it is slow as a leader.</param>
/// <param name="Findings">What is wrong with it.</param>
internal sealed record ValidatorView(int Id, string Name, string State, long? SilentS, bool Slow, IReadOnlyList<FindingView> Findings)
{
    public static ValidatorView Of(ReplicaId replica, IReadOnlyList<Finding> findings, NodeReport report, OwnerNames names)
    {
        ReplicaCondition[] states = [ReplicaCondition.Equivocated, ReplicaCondition.Disconnected, ReplicaCondition.Silent];
        return new(
            replica.Index,
            names.Label(replica),
            states.Where(Has).Select(Names.Of).FirstOrDefault(findings.Any(one => one.PreventsWork) ? "notReady" : "working"),
            report.Silences.TryGetValue(replica, out var silence) ? (long)silence.TotalSeconds : null,
            Has(ReplicaCondition.Slow),
            FindingView.Of(findings));

        bool Has(ReplicaCondition code) => findings.Any(one => one.Code == code);
    }
}

/// <summary>One thing that is wrong with a replica.</summary>
/// <param name="Code">What is wrong, for programs.</param>
/// <param name="Text">The same for people.</param>
/// <param name="NextStep">What to do, or null.</param>
/// <param name="FailsReadiness">Whether the replica is not ready because of it.</param>
internal sealed record FindingView(string Code, string Text, string? NextStep, bool FailsReadiness)
{
    public static IReadOnlyList<FindingView> Of(IEnumerable<Finding> findings) =>
        [.. findings.Select(one => new FindingView(Names.Of(one.Code), one.Text, one.NextStep, one.FailsReadiness))];
}
