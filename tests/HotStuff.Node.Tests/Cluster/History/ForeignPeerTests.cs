using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

public sealed class ForeignPeerTests : ActorTests
{
    private static readonly ForkedChain Chain = new();
    private static readonly Handover Restore = Chain.Restored.HandoverOf(Epoch.Genesis)!;

    private readonly MemoryStore _store = new(Chain.Genesis.ChainId);
    private int _refreshes;

    [Fact]
    public void The_end_of_a_restore_follows_a_request_that_authenticates_the_connection_and_asks_for_the_peers_end()
    {
        var peers = ForkedChain.Peers(link => link with { Entry = TestActor, IsForeign = true });

        Start(Chain.Restored).ShowHistory(new ReplicaId(1), peers);

        ConsensusMessage[] expected = [new Inquiry(default, 0), new EpochEnd(default, Restore), new Inquiry(default, 0) { InEpoch = new Epoch(1) }];
        Assert.Equal(expected.Select(message => WireEncoder.Encode(message, token: 2).Bytes), ReceiveN(3).Select(frame => ((OutboundFrame)frame).Bytes));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_witness_stops_counting_when_its_process_has_gone(bool isRestarted)
    {
        var epochs = Start(Chain.First);
        var later = ForkedChain.Peers(link =>
            link.Address.Replica.Index != 1 ? link : isRestarted ? link with { Expected = 9 } : link with { IsDisconnected = true });

        Assert.Equal([false, false, true], (bool[])[Witness(1, ForkedChain.Peers()), Witness(2, later), Witness(3, later)]);
        Assert.Equal(1, _refreshes);

        bool Witness(int peer, PeersSnapshot peers) => epochs.OnEnd(new EpochEnd(new ReplicaId(peer), Restore), new ReplicaId(peer), peers);
    }

    protected override void AfterAll()
    {
        _store.Dispose();
        base.AfterAll();
    }

    private ReplicaEpochs Start(EpochChain entered)
    {
        var known = new KnownEpochs(Chain.Genesis, entered.Since(Epoch.Genesis));
        var factory = new EpochFactory(NodeSettings.From(NodeConfiguration.Reference), _store, known, _ => Chain.Signers[0], null, 1, HostRuntime.Default);
        var first = factory.Create(Epoch.Genesis, true, true).Current with { Configuration = entered.Latest };
        return new ReplicaEpochs(factory, _store, default, first, [], _ => { }, () => _refreshes++);
    }
}
