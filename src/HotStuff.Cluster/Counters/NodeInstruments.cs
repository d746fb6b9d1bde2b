using System.Diagnostics.Metrics;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// Instruments of the meter <c>HotStuff</c> that record each event, labelled by <c>replica</c>. They do no work without a listener. See
/// docs/reference/metrics.md.
/// </summary>
internal static class NodeInstruments
{
    /// <summary>The meter's name.</summary>
    public const string MeterName = "HotStuff";

    /// <summary>A node's other metrics use a second meter of the same name.</summary>
    internal static Meter Meter { get; } = new(MeterName);

    /// <summary>Seconds from arrival at the gateway to the reply; one sample per client batch.</summary>
    internal static Histogram<double> CommitLatency { get; } = Meter.CreateHistogram(
        "hotstuff.commit_latency",
        "s",
        "Time from a batch's arrival at the gateway until its results are sent",
        advice: new InstrumentAdvice<double>
        {
            HistogramBucketBoundaries = [0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 30]
        });

    internal static Histogram<int> BlockCommands { get; } = Meter.CreateHistogram(
        "hotstuff.block_commands",
        "{command}",
        "Commands in each committed block",
        advice: new InstrumentAdvice<int> { HistogramBucketBoundaries = [0, 1, 10, 30, 100, 300, 1000, 2000, 4000, 10_000] });

    /// <summary>The label that tells the replicas of one process apart.</summary>
    public static KeyValuePair<string, object?> Tag(ReplicaId replica) => new("replica", replica.ToString());
}
