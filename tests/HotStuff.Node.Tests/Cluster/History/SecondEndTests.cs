using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster.Tests;

/// <summary>The owners have signed several ends of epoch 0: an ordinary one, a restore, and a later restore from the same block.</summary>
public sealed class SecondEndTests : IDisposable
{
    private static readonly ForkedChain Chain = new();
    private static readonly EpochChain Ordinary = Chain.End(Chain.Lost, NextEpoch.Draft(Chain.First.Latest)).Epochs;
    private static readonly EpochChain Again = Chain.End(
        Chain.Lost[..4], NextEpoch.Draft(Chain.First.Latest, salvage: Salvage.Of(Chain.Restored.Latest.Salvage!.From, new([2])))).Epochs;

    private readonly MemoryStore _store = new(Chain.Genesis.ChainId);

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_signature_a_session_and_a_draft_of_epoch_1_are_valid_only_in_their_own_history()
    {
        EpochChain[] histories = [Ordinary, Chain.Restored, Again];
        var statement = new VoteStatement(new Epoch(1), new View(1), default, Phase.Generic);
        foreach (var (own, other) in histories.SelectMany(_ => histories, (own, other) => (own.Latest, other)))
        {
            var vote = new Vote(statement, new SignatureShare(default, Chain.Signers[0].SignShare(own.Committee.Scope.Vote(statement))));
            using var session = ClientSigner.CreateIn(own, Height.Genesis);

            Assert.Equal(own == other.Latest, other.History.Latest.Verify(new Unverified<Vote>(vote)).Value is not null);
            Assert.Equal(own == other.Latest, session.Client.MarkFor(own.ChainId, session.PublicKey.Span) == other.Latest.Limits.SessionMark);
            Assert.Equal(own == other.Latest, NextEpoch.Draft(own).MayFollow(other.Latest));
        }
    }

    [Fact]
    public void An_empty_replica_follows_the_end_of_a_restore_only_when_two_validators_send_it_on_their_own_connections()
    {
        var epochs = Start(Chain.First);

        Assert.Equal([false, false, false, false], Send(epochs, Chain.Restored, 1, 1, null, 7));
        Assert.Empty(_store.Handovers);
        Assert.Equal([true], Send(epochs, Chain.Restored, 2));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_node_that_has_voted_or_committed_in_its_epoch_follows_a_restore_only_with_a_quorum(bool hasVoted)
    {
        var epochs = Start(Chain.First);
        var vote = new Vote(Chain.Certify(Chain.Lost[0]).Statement, new SignatureShare(default, Signature.None));
        if (hasVoted)
            _store.Persist(SafetyRecord.Initial(Block.GenesisCertificate(Chain.Genesis.ChainId)) with { LastVote = vote });
        else
            _store.Commit([Chain.Lost[0]]);

        Assert.Equal([false, false, true], Send(epochs, Chain.Restored, 1, 2, 3));
    }

    [Fact]
    public void A_replica_in_a_lost_epoch_stops_only_when_a_quorum_shows_a_restore()
    {
        var epochs = Start(Ordinary);

        Assert.Equal([false, false], Send(epochs, Again, 1, 2));
        Assert.Throws<AbandonedStateException>(() => Send(epochs, Again, 3));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Between_two_restores_only_a_quorum_decides_whatever_the_dates(bool isOwnLater)
    {
        var (own, other) = isOwnLater ? (Again, Chain.Restored) : (Chain.Restored, Again);
        var epochs = Start(own);

        Send(epochs, other, 1, 2);
        Send(epochs, own, 2);

        Send(epochs, other, 3);
        Assert.Throws<AbandonedStateException>(() => Send(epochs, other, 2));
    }

    [Fact]
    public void The_validators_in_the_members_epoch_file_are_witnesses_in_place_of_those_that_have_left()
    {
        var first = Chain.First.Latest;
        var joined = ReplicaKeys.Create(first, new ReplicaId(4)).Describe(PortPlan.Default.Local(4));
        var wiped = new ReplicaChoice(default, Chain.First);
        var informed = wiped with { Expected = NextEpoch.Draft(first, first.Validators.Add(joined)).Configuration.Committee };
        var end = Again.HandoverOf(Epoch.Genesis)!;

        Assert.False(wiped.Follows(end, [new(3), new(4)]));
        Assert.False(informed.Follows(end, [new(4)]));
        Assert.True(informed.Follows(end, [new(3), new(4)]));
    }

    [Fact]
    public void One_peer_takes_neither_a_wiped_replica_into_a_lost_epoch_nor_a_newcomer_into_a_rehearsal()
    {
        Assert.Equal([false, false], Send(Start(Chain.First, self: 4), Chain.Restored, 3, 3));
        Assert.Equal([false, false, true], Send(Start(Chain.First), Ordinary, 3, 3, 1));
    }

    [Fact]
    public void A_validator_that_joined_after_a_rehearsal_is_no_witness_of_it()
    {
        var first = Chain.First.Latest;
        var joined = ReplicaKeys.Create(first, new ReplicaId(4)).Describe(PortPlan.Default.Local(4));

        var epochs = Start(Chain.End(Chain.Lost, NextEpoch.Draft(first, first.Validators.Add(joined))).Epochs);

        Assert.Equal([false, false, false, false], Send(epochs, Chain.Restored, 1, 2, 3, 4));
    }

    // Each message names another sender.
    private static bool[] Send(ReplicaEpochs epochs, EpochChain history, params int?[] connections) =>
    [
        .. connections.Select((peer, named) => epochs.OnEnd(
            new EpochEnd(new ReplicaId(named), history.HandoverOf(Epoch.Genesis)!), peer is { } index ? new ReplicaId(index) : null, ForkedChain.Peers())),
    ];

    private ReplicaEpochs Start(EpochChain stored, int self = 0)
    {
        var known = new KnownEpochs(Chain.Genesis, stored.Since(Epoch.Genesis));
        var factory = new EpochFactory(NodeSettings.From(NodeConfiguration.Reference), _store, known, _ => Chain.Signers[0], null, 1, HostRuntime.Default);
        return new ReplicaEpochs(factory, _store, new(self), factory.Create(Epoch.Genesis, true, true).Current, [], _ => { }, () => { });
    }
}
