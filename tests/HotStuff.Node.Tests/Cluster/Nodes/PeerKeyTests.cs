using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

public sealed class PeerKeyTests
{
    [Fact]
    public void A_lagging_replica_that_accepts_two_keys_of_a_peer_tells_them_apart()
    {
        var (genesis, signers) = (TestValidators.Four.Genesis, TestValidators.Four.Signers);
        var first = EpochChain.Of(genesis).Latest;
        var keys = ReplicaKeys.Create(first, new ReplicaId(1));
        using var renewed = keys.CreateSigner();
        var next = NextEpoch.Draft(first, first.Validators.Select(old => old.Replica == keys.Replica ? keys.Describe(old.Address) : old));
        var settings = NodeSettings.From(NodeConfiguration.Reference);
        var epochs = new NodeEpochs(settings, genesis, signers[0], new MemoryStore(genesis.ChainId), new(genesis, []), next.Configuration, 1, HostRuntime.Default);
        var statement = SignedBytes.LinkProof(genesis.ChainId, keys.Replica, new ReplicaId(0), 1, 2, 3);

        Assert.Equal(first.Validators[1].IdentityKey, KeyOf(signers[1]));
        Assert.Equal(renewed.IdentityKey, KeyOf(renewed));
        Assert.Null(KeyOf(signers[2]));

        string? KeyOf(IReplicaSigner signer) => epochs.Known.Authenticate(new IdentityProof(keys.Replica, statement, signer.Sign(statement)))?.PublicKey;
    }
}
