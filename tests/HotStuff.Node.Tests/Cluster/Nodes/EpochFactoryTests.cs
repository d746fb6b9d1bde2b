using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

public sealed class EpochFactoryTests
{
    [Theory]
    [InlineData(true, 2_000)]
    [InlineData(false, 250)]
    public void Only_the_first_views_of_a_process_last_longer_and_not_those_of_a_later_epoch(bool isStart, int milliseconds)
    {
        var genesis = TestValidators.Four.Genesis;
        var store = new MemoryStore(genesis.ChainId);
        var factory = new EpochFactory(
            NodeSettings.From(NodeConfiguration.Reference),
            store,
            new KnownEpochs(genesis, []),
            _ => TestValidators.Four.Signers[0],
            clients: null,
            latestVersion: 1,
            HostRuntime.Default);
        var replica = factory.Create(Epoch.Genesis, stoppedCleanly: true, isStart).Replica;
        var now = DateTimeOffset.UnixEpoch;

        replica.Advance(new ReplicaEvent.Started(), now);
        var effects = replica.Advance(new ReplicaEvent.CommandsArrived([TestValidators.Batch(1, 1, [1])], IsForwarded: false), now);

        var started = effects.OfType<Effect.StartTimer>().Single(effect => effect.Timer.Kind == TimerKind.View);
        Assert.Equal(milliseconds, started.After.TotalMilliseconds);
    }
}
