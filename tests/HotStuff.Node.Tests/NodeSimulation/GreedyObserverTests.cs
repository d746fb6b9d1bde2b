using HotStuff.Cluster;
using HotStuff.Crypto;
using HotStuff.Consensus;

namespace HotStuff.NodeSimulation.Tests;

[Trait("Run", "long")]
public sealed class GreedyObserverTests
{
    [Fact]
    public void Observers_that_ask_faster_than_they_read_fill_one_send_queue_until_they_are_removed() =>
        (Scenario.Of() with { Script = FloodAsync })
        .With(plan => plan with { Window = 4096, Latency = 5 * plan.Latency, Limits = plan.Limits with { SnapshotBlocks = 1000 } })
        .HoldsWith();

    private static async Task FloodAsync(NodeWorld world)
    {
        var (process, owners, victim) = (SimulatedProcess.Current, world.Operator, world.Nodes[0]);
        var keys = Enumerable.Range(world.Nodes.Count, 2).Select(i => owners.NewKeys(new ReplicaId(i))).ToList();
        var joins = NextEpoch.DraftWithObservers(owners.Current, keys.Select(Operator.Describe));
        var observers = keys.ConvertAll(own => world.AddNode(own, joins));
        await world.Workload.WorkAsync(process, blocks: 100);
        await ChangeAsync("observers join", joins);
        foreach (var observer in observers)
        {
            observer.IsByzantine = true;
            observer.Start();
        }

        // They ask for several times the limit of a queue.
        for (var round = 0; round < 50; round++)
        {
            observers.ForEach(observer => observer.WithPeers(peers => Ask(observer.Id, peers.Find(victim.Id))));
            await process.Delay(BlockServerActor.Interval);
        }

        Assert.InRange(Held() / (double)victim.Settings.Consensus.MaxQueuedBytes, 0.8, 1.1);
        await ChangeAsync("the observers are removed", NextEpoch.DraftWithObservers(owners.Current, []));
        await process.Delay(TimeSpan.FromSeconds(2));
        Assert.InRange(Held(), 0, 1 << 20);

        long Held() => world.CheckBounds(victim);

        Task ChangeAsync(string what, NextEpoch draft)
        {
            owners.Enqueue(what, () => owners.ChangeAsync(what, draft));
            return world.WaitAsync(process, () => owners.IsBusy ? what : null);
        }
    }

    private static void Ask(ReplicaId observer, PeerLink? link)
    {
        for (var i = 0; link is { Proven: true } && i < BlockServerActor.AnswersPerInterval / 2; i++)
        {
            var request = new RangeRequest(link.Own, observer, 1, new Height(1), Count: 1000, MaxBytes: 1 << 20);
            link.Target.Tell(WireEncoder.Encode(request), Akka.Actor.ActorRefs.NoSender);
        }
    }
}
