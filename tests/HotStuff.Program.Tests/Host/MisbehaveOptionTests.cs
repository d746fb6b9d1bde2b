using System.CommandLine;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Hosting;
using HotStuff.StateMachine;

namespace HotStuff.Host.Tests;

public sealed class MisbehaveOptionTests
{
    [Fact]
    public void A_Byzantine_node_signs_for_the_epoch_that_its_replica_is_in()
    {
        var (genesis, keys) = KeyGenerator.Create("misbehave", 4);
        var next = NextEpoch.Draft(EpochConfiguration.Of(genesis), leaders: "shuffled").Configuration;
        var settings = NodeSettings.From(NodeConfiguration.Reference);
        using var identity = new ReplicaIdentity(genesis, keys[0].CreateSigner(), keyLock: null);
        var replica = new Replica(
            next.Committee, ProtocolRules.Create(next.Protocol)!, LeaderElections.Create(next.Leaders, next.Committee)!, identity.Signer,
            settings.ReplicaOptions(next.Limits),
            new RecoveredState(SafetyRecord.Initial(Block.GenesisCertificate(genesis.ChainId)), Block.Genesis(genesis.ChainId), []));
        var options = new TestNodeOptions();
        var command = new Command("node") { options.Options[0] };
        var setup = new ReplicaSetup(settings, null!, identity, new KeyValueStore(), null!, null!);

        var filter = options.Change(setup, command.Parse("--misbehave spam-complaints"), Serilog.Core.Logger.None).Misbehave!(replica);

        var sent = Enumerable.Range(0, 100).SelectMany(_ => filter(new ReplicaEvent.Started(), [])).OfType<Effect.Send>();
        Assert.Equal([next.Epoch], sent.Select(send => ((Complaint)send.Message).Statement.Epoch).Distinct());
    }
}
