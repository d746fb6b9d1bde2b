using HotStuff.Consensus;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>
/// One replica lies in dissemination. ShortViews: it causes no timeout and no fetch. LinksOnce: honest leaders still propose batches by
/// reference only.
/// </summary>
internal static class LaneFaults
{
    private const int Batches = 24;
    private const int InBatch = 50;

    public static IReadOnlyDictionary<string, Action> Hunts { get; } = new Dictionary<string, Action>(StringComparer.Ordinal)
    {
        ["lanes without faults"] = () => RequireShortViews(Run((_, _) => true)),
        ["a lane that leaves one out"] = () => Require(
            Run((_, sent) => sent is not { Message: LaneBatch, FromNode: 0, ToNode: 2 }).Exists(sent => sent.Message is Parts),
            "LinksOnce",
            "the replica that is left out gets whole blocks"),
        ["lost marks"] = () => Run((_, sent) => sent.Message is not (LaneWatermarks or Effect.Forward)),
        ["two contents under one number"] = () => RequireShortViews(Run(SwapContents)),
        ["low marks"] = () => Require(
            Run((cluster, sent) => Mark(cluster, sent, 1)).Exists(sent => sent is { Message: CompactProposal, FromNode: not 3 }),
            "LinksOnce",
            "only the liar refers to batches"),
        ["high marks"] = () => Require(
            !Run((cluster, sent) => sent is not { Message: LaneBatch, FromNode: 0 } && Mark(cluster, sent, long.MaxValue))
                .Exists(sent => sent.Message is PartsRequest),
            "LinksOnce",
            "a leader refers to batches that only it has"),
    };

    private static bool SwapContents(SimulatedCluster cluster, Envelope sent)
    {
        if (sent is not { Message: LaneBatch { Batch.Count: InBatch } batch, FromNode: 0, ToNode: 2 })
            return true;
        cluster.Send(sent.From, sent.To, batch with { Batch = EmptyCommands(1000 + (int)(batch.Number % 1000), 1) });
        return false;
    }

    private static bool Mark(SimulatedCluster cluster, Envelope sent, long mark)
    {
        if (sent is not { Message: LaneWatermarks marks, FromNode: 3 } || marks.Numbers[0] == mark)
            return true;
        cluster.Send(sent.From, sent.To, new LaneWatermarks([mark, mark, mark, mark]));
        return false;
    }

    /// <summary>Requires that all batches are committed, and returns all messages.</summary>
    private static List<Envelope> Run(Func<SimulatedCluster, Envelope, bool> deliver)
    {
        var messages = new List<Envelope>();
        var cluster = new SimulatedCluster(4, DefaultOptions) { Watch = messages.Add };
        cluster.Deliver = sent => deliver(cluster, sent);
        foreach (var replica in cluster.Replicas)
            replica.Settings = new DriverSettings(SpreadAbove: 1, ViewsInTimeout: 0);
        cluster.Start();
        cluster.Run(Arena.Second);
        for (var client = 1; client <= Batches; client++)
        {
            cluster.Submit(new ReplicaId(client % 3), EmptyCommands(client, InBatch));
            cluster.Run(TimeSpan.FromMilliseconds(1));
        }

        cluster.Run(8 * Arena.Second);
        Require(cluster.Replicas.All(replica => replica.State.CommandsExecuted >= Batches * InBatch), "EventualCommit", "batches wait");
        return messages;
    }

    private static void RequireShortViews(List<Envelope> messages) =>
        Require(
            !messages.Exists(sent => MessageLabels.KindOf(sent.Message) is MessageKind.Complaint or MessageKind.Fetch),
            "ShortViews",
            "a view timed out, or a replica fetched a block");

    private static void Require(bool holds, string invariant, string otherwise)
    {
        if (!holds)
            throw new InvariantBrokenException(invariant, otherwise);
    }
}
