using HotStuff.Consensus;
using HotStuff.Crypto;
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

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_validator_signs_in_an_epoch_only_with_the_keys_that_it_lists(bool hasKeys)
    {
        var (genesis, keys) = KeyGenerator.Create("rotated", 1);
        var own = hasKeys ? keys[0] : ReplicaKeys.Create(EpochConfiguration.Of(genesis), new ReplicaId(0));
        using var signer = new KeyFileSigner(own.CreateSigner(), "replica.key", (_, _) => { });
        var factory = new EpochFactory(
            NodeSettings.From(NodeConfiguration.Reference),
            new MemoryStore(genesis.ChainId),
            new KnownEpochs(genesis, []),
            _ => signer,
            clients: null,
            latestVersion: 1,
            HostRuntime.Default);

        var (current, replica) = factory.Create(Epoch.Genesis, stoppedCleanly: true, isStart: true);

        Assert.Equal(hasKeys, replica.IsValidator);
        Assert.Equal(hasKeys, current.StatementSigner.SignShare([1]) != Signature.None);
        Assert.Equal(hasKeys, current.StatementSigner.Sign([1]) != Signature.None);
    }
}
