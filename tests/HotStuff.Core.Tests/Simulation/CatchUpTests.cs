using HotStuff.Consensus;
using HotStuff.Sync;

namespace HotStuff.Simulation.Tests;

/// <summary>The simulator runs the node's catch-up, with its requests and responses as messages.</summary>
public class CatchUpTests
{
    [Fact]
    [Trait("Run", "long")]
    public void Simulations_fetch_blocks_ranges_and_snapshots_in_chunks_from_honest_and_lying_peers()
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        string[] wanted = ["blocks", "range", "second piece of a manifest", "last chunk", "snapshot", "old offer", "repeated response"];
        var plans = Enumerable.Range(1, 10_000).Select(seed => Planner.Draw((ulong)seed, DefaultWorld))
            .Where(plan => plan.Faults.OfType<Fault.Byzantine>().Any() && plan.Faults.Any(fault => fault is Fault.Partition or Fault.Restore));

        foreach (var plan in plans.Take(2000).TakeWhile(_ => seen.Count < wanted.Length))
            Assert.Null(World.Run(plan, cluster => Watch(cluster, seen)).Violation);

        Assert.Empty(wanted.Except(seen));
    }

    [Fact]
    public void Catch_up_messages_show_as_fetches_and_are_subject_to_the_network()
    {
        var cluster = new SimulatedCluster(4, DefaultOptions, protocol: DefaultProtocol);
        var isCutOff = true;
        var dropsResponses = true;
        cluster.Deliver = envelope => envelope.ToNode != 3 || !(isCutOff || (dropsResponses && envelope.Message is Effect.FetchBlocks));
        cluster.Inquires = false;
        cluster.Start();
        Submit(sequence: 1);
        isCutOff = false;
        Submit(sequence: 2);
        Assert.Empty(cluster.Replicas[3].Committed);

        dropsResponses = false;
        cluster.Run(TimeSpan.FromSeconds(5));

        Assert.Equal(2, cluster.Replicas[3].State.HighestExecuted(ClientOf(1)));

        void Submit(long sequence)
        {
            cluster.Submit(new ReplicaId(0), SignedCommands(client: 1, sequence));
            cluster.Run(TimeSpan.FromSeconds(5));
        }
    }

    private static void Watch(SimulatedCluster cluster, HashSet<string> seen)
    {
        var responses = new HashSet<SyncMessage>(ReferenceEqualityComparer.Instance);
        cluster.Doing += (_, effect) => Note("snapshot", effect is Effect.Restart);
        cluster.Watch += envelope =>
        {
            Note("blocks", envelope.Sync is SyncResponse.Blocks { NewestFirst.Length: > 1 });
            Note("range", envelope.Sync is SyncResponse.Range { OldestFirst.IsEmpty: false });
            Note("second piece of a manifest", envelope.Sync is SyncRequest.Manifest { Piece: 1 });
            Note("last chunk", envelope.Sync is SyncRequest.Chunk { Index: SimulatedCheckpoint.Chunks - 1 });
            if (cluster.Replicas[envelope.FromNode].Behaviour is null || envelope.Sync is not SyncResponse response)
                return;
            Note("repeated response", !responses.Add(response));
            Note("old offer", response is SyncResponse.Blocks { Checkpoint.Value: { } offered }
                && cluster.Checkpoints.Certified().Count(newer => newer.Block.Height > offered.Height) > 2);
        };

        void Note(string name, bool hasHappened)
        {
            if (hasHappened)
                seen.Add(name);
        }
    }
}
