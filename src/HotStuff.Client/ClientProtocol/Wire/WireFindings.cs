using System.Collections.Immutable;
using HotStuff.ClientProtocol;
using static HotStuff.Client.ReplicaCondition;

namespace HotStuff.Client;

/// <summary>The findings in a status. Replicas and their callers may be of different versions, and know different codes.</summary>
internal static class WireFindings
{
    private const int MaxFindings = 32;

    public static uint Condition(NodeStatus status) => (uint)(status.Findings.FirstOrDefault(one => one.PreventsWork)?.Code ?? Ready);

    public static StatusFinding Encode(Finding finding)
    {
        var encoded = new StatusFinding { Code = (uint)finding.Code };
        if (finding.Value is { } value)
            encoded.Value = value;
        if (finding.Limit is { } limit)
            encoded.Limit = limit;
        return encoded;
    }

    public static ImmutableArray<Finding> Decode(StatusReply reply)
    {
        var request = WireValues.Hung(reply)?.ToString();
        var findings = reply.Findings.Take(MaxFindings).Where(one => IsKnown(one.Code))
            .Select(one => new Finding((ReplicaCondition)one.Code, one.HasValue ? one.Value : null, one.HasLimit ? one.Limit : null))
            .ToList();
        // The condition stands in for the codes of later versions.
        if (reply.Condition != (uint)Ready)
            findings.Add(new(IsKnown(reply.Condition) ? (ReplicaCondition)reply.Condition : NotReady));
        return findings.Count == 0
            ? []
            : [.. findings.DistinctBy(one => one.Code).Select(one => one.Code == Hung ? one with { Detail = request } : one)];
    }

    // A replica speaks only for itself.
    private static bool IsKnown(uint code) =>
        (ReplicaCondition)code is > Ready and < Disconnected and var known && Enum.IsDefined(known) && new Finding(known).IsInStatus;
}
