using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Benchmarks.Tests;

public sealed class CrashPointTests
{
    private static readonly ChainId Chain = new(Digest.Of([1]));

    [Fact]
    public void A_store_crashes_once_at_the_chosen_write_with_all_earlier_writes_done()
    {
        foreach (var point in Enum.GetValues<PersistencePoint>().Where(point => point < PersistencePoint.BeforeBatch))
        {
            var deaths = new List<(bool Persisted, long Committed)>();
            using var inner = new MemoryStore(Chain);
            using var store = new CrashingStore(
                inner, new CrashPoint(point, 2), () => deaths.Add((inner.LoadRecord()?.HighestComplaint.Number == 2, inner.CommittedHeight.Number)));
            var first = Child(Block.Genesis(Chain), 1);
            var second = Child(first, 2);

            store.Persist(Record(1), first);
            store.Put([first]);
            store.Commit([first]);
            Assert.Empty(deaths);
            store.Persist(Record(2), second);
            store.Put([second]);
            store.Commit([second]);

            var (persisted, committed) = Assert.Single(deaths);
            Assert.Equal(point != PersistencePoint.BeforePersist, persisted);
            Assert.Equal(point == PersistencePoint.AfterCommit ? 2 : 1, committed);
        }
    }

    private static Block Child(Block parent, long view)
    {
        var justify = new QuorumCertificate(new VoteStatement(Epoch.Genesis, parent.View, parent.Id, Phase.Generic), new Signature(new byte[] { 1 }));
        return Block.Create(Chain, Epoch.Genesis, new View(view), parent.Height.Next, new ReplicaId(0), justify, []);
    }

    private static SafetyRecord Record(long complaint) => SafetyRecord.Initial(Block.GenesisCertificate(Chain)) with { HighestComplaint = new View(complaint) };
}
