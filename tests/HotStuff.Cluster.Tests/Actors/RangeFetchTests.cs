using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

public sealed class RangeFetchTests
{
    [Fact]
    public void Ranges_leave_out_the_heights_whose_blocks_are_stored()
    {
        var (blocks, store) = (TestValidators.Four.Blocks(40), new MemoryStore(TestValidators.Four.Genesis.ChainId));
        store.Put([blocks[^1]]);
        long[] stored = [1, 7, 8, 39, 40];
        var fetch = new BlockFetch(ActorRefs.Nobody, blocks[^1].Id, Height.Genesis) { Stored = [.. stored.Select(at => new Height(at))] };
        fetch.Walk(store);

        var (ranges, asked) = (RangeFetch.TryBegin(fetch, answerBytes: 1)!, new List<long>());
        while (ranges.Next(int.MaxValue) is { } range)
            asked.AddRange(Enumerable.Range(0, range.Count).Select(i => range.First.Number + i));

        Assert.Equal(Enumerable.Range(1, 40).Select(at => (long)at).Except(stored), asked);
    }
}
