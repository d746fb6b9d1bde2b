using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

public sealed class RestoreReminderTests : ActorTests
{
    private static readonly ForkedChain Chain = new();

    [Fact]
    public void A_reminder_follows_a_message_that_authenticates_a_new_connection_so_that_its_sender_counts_as_a_witness()
    {
        using var store = new MemoryStore(Chain.Genesis.ChainId);
        var known = new KnownEpochs(Chain.Genesis, Chain.Restored.Since(Epoch.Genesis));
        var settings = NodeSettings.From(NodeConfiguration.Reference);
        var factory = new EpochFactory(settings, store, known, _ => Chain.Signers[0], null, 1, HostRuntime.Default);
        var first = factory.Create(Epoch.Genesis, true, true).Current with { Configuration = Chain.Restored.Latest };
        var epochs = new ReplicaEpochs(factory, store, default, first, [], _ => { }, () => { });
        var link = new PeerLink(new PeerAddress(new ReplicaId(1), "peer", 1), TestActor, true, Expected: 1, Own: 2);

        epochs.RemindOfRestores(link.Address.Replica, new PeersSnapshot([link]));

        Assert.Equal([Manifests.Inquiry, Manifests.EpochEnd], ReceiveN(2).Cast<OutboundFrame>().Select(frame => frame.Manifest));
    }
}
