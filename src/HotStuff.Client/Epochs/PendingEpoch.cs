using System.Text;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client;

/// <summary>A change that was submitted and has not begun, as f+1 replicas report it. Fewer could invent one.</summary>
internal sealed record PendingEpoch(NextEpoch Next, IReadOnlyList<ReplicaId> ReportedBy)
{
    /// <summary>The changes that can follow the current epoch, the most widely reported one first.</summary>
    public static IReadOnlyList<PendingEpoch> Of(ChainStatus status) =>
    [
        .. status.Replicas.OfType<NodeStatus>()
            .Where(replica => replica.PendingEpoch is { Length: <= NextEpoch.MaxFileBytes })
            .GroupBy(replica => replica.PendingEpoch!, replica => replica.Replica, StringComparer.Ordinal)
            .Where(same => same.Count() >= status.Configuration.Committee.MinWitnesses)
            .Select(same => Read(same.Key) is { } next && next.MayFollow(status.Configuration) ? new PendingEpoch(next, [.. same]) : null)
            .OfType<PendingEpoch>()
            .OrderByDescending(pending => pending.ReportedBy.Count),
    ];

    private static NextEpoch? Read(string json)
    {
        try
        {
            return EpochFile.Decode("the pending epoch", Encoding.UTF8.GetBytes(json));
        }
        catch (ConfigurationProblemException)
        {
            return null;
        }
    }
}
