using HotStuff.Consensus;

namespace HotStuff.Sync.Tests;

public sealed class RequestQueuesTests
{
    [Fact]
    public void All_observers_together_are_served_as_often_as_one_validator()
    {
        var observers = new ObserverNodes([.. Enumerable.Range(4, 4).Select(index => new ReplicaId(index))], 4);
        var served = new List<int>();
        var queues = new RequestQueues<int>(served.Add) { Observers = () => observers };

        foreach (var peer in (int[])[4, 5, 6, 7, 1])
        {
            for (var i = 0; i < 100; i++)
                queues.TryAdd(new ReplicaId(peer), peer);
        }

        queues.BeginInterval();

        Assert.Equal([(4, 16), (5, 16), (6, 16), (7, 16), (1, 64)], served.CountBy(peer => peer).Select(one => (one.Key, one.Value)));
    }
}
