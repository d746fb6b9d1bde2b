using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests.ViewChanges;

/// <summary>Specifics of the one-round protocol: votes go to all replicas, and a view after a timeout starts with statuses.</summary>
[Trait("Run", "long")]
public sealed class OneRoundTests : ActorTests
{
    private const string Fast = "fast";

    [Fact]
    public void A_vote_goes_to_all_replicas_and_a_quorum_of_votes_commits_the_block()
    {
        var replica = OneReplica.Busy(this, Fast, self: 0);
        var block = replica.Says.Child(view: 1);
        replica.Receive(replica.Says.Propose(block));
        Assert.All([1, 2, 3], peer => Assert.Equal(block.Id, replica.Expect<Vote>(peer).Statement.Block));

        replica.Receive(replica.Says.Vote(1, block, Phase.Generic));
        Assert.Equal(Height.Genesis, replica.Replica.Status.Committed);
        replica.Receive(replica.Says.Vote(3, block, Phase.Generic));
        Assert.Equal((block.Height, new View(2)), (replica.Replica.Status.Committed, replica.View));
    }

    [Fact]
    public void The_leader_after_a_timeout_gets_the_last_vote_and_the_proposal_that_it_was_for()
    {
        var replica = OneReplica.Busy(this, Fast, self: 0);
        var proposal = replica.Says.Propose(replica.Says.Child(view: 1));
        replica.Receive(proposal);
        Assert.All([1, 2, 3], peer => replica.Expect<Vote>(peer));

        replica.Receive(replica.Says.ShowWay(3, replica.Says.GiveUp(1)));

        Assert.Equal(proposal.Block.Id, replica.Expect<ForwardedProposal>(2).Proposal.Block.Id);
        Assert.Equal(
            new VotedBlock(new View(1), proposal.Block.Id, proposal.From, proposal.Signature),
            replica.Expect<ViewStatus>(2).Signed.Last);
        replica.ExpectNothing(1, 3);
    }

    [Fact]
    public void The_leader_after_a_timeout_waits_for_a_quorum_of_statuses_and_extends_the_block_that_they_name()
    {
        var replica = OneReplica.Busy(this, Fast, self: 2);
        var proposal = replica.Says.Propose(replica.Says.Child(view: 1));
        replica.Receive(replica.Says.ShowWay(3, replica.Says.GiveUp(1)));
        replica.Receive(replica.Says.Status(3, view: 2));
        replica.Receive(replica.Says.Status(0, view: 2, voted: proposal));
        // Replica 0 has voted for a block that this replica does not have.
        replica.ExpectNothing();

        replica.Receive(new ForwardedProposal(new ReplicaId(0), proposal));

        foreach (var peer in new[] { 0, 1, 3 })
        {
            Assert.Equal(proposal.Block.Id, replica.Expect<ForwardedProposal>(peer).Proposal.Block.Id);
            var next = replica.Expect<Proposal>(peer).Block;
            Assert.Equal((new View(2), proposal.Block.Id, Phase.Status), (next.View, next.Parent, next.Justify.Statement.Phase));
        }
    }

    [Fact]
    public void A_replica_that_starts_after_a_vote_gets_it_with_the_recovery_response()
    {
        var replica = OneReplica.Busy(this, Fast, self: 0);
        var block = replica.Says.Child(view: 1);
        replica.Receive(replica.Says.Propose(block));
        replica.Expect<Vote>(2);

        replica.Receive(new Inquiry(new ReplicaId(2), Number: 7));

        replica.Expect<Recollection>(2);
        Assert.Equal(block.Id, replica.Expect<Vote>(2).Statement.Block);
    }

    [Fact]
    public void A_parent_that_comes_after_its_child_is_stored_before_the_vote_for_the_child_is_synced()
    {
        var validators = TestValidators.ThatBear(1, Fast);
        Action flushed = () => { };
        using var store = new RecordingStore(validators.Genesis.ChainId, _ => flushed());
        var replica = new OneReplica(this, validators, Fast, self: 0, store: store);
        var parent = replica.Says.Propose(replica.Says.Child(view: 1));
        SignedStatus[] statuses = [.. new[] { 1, 2, 3 }.Select(signer => replica.Says.Status(signer, view: 2, parent).Signed)];
        var justify = new StatusCertificate(new View(2), [.. statuses]).Justify(parent.Block);
        replica.Receive(replica.Says.Propose(replica.Says.Child(view: 2, justify, height: 2), replica.Says.GiveUp(1)));
        var stored = new List<BlockId?>();
        flushed = () => stored.Add(store.Find(parent.Block.Id)?.Id);

        replica.Receive(new ForwardedProposal(new ReplicaId(2), parent));

        Assert.Equal([parent.Block.Id], stored);
    }

    [Fact]
    public void A_block_that_does_not_extend_what_its_statuses_name_gets_no_vote()
    {
        var replica = new OneReplica(this, TestValidators.ThatBear(1, Fast), Fast, self: 0);
        var voted = replica.Says.Propose(replica.Says.Child(view: 1));
        SignedStatus[] statuses =
            [.. new[] { 1, 2, 3 }.Select(signer => replica.Says.Status(signer, view: 2, signer == 3 ? voted : null).Signed)];
        var justify = new StatusCertificate(new View(2), [.. statuses]).Justify(Block.Genesis(replica.Says.Chain));

        replica.Receive(replica.Says.Propose(replica.Says.Child(view: 2, justify), replica.Says.GiveUp(1)));

        Assert.Equal(new View(2), replica.View);
        Assert.Equal(1, replica.Counters.RefusedFor(Refusal.ConflictsWithLock));
    }

    [Fact]
    public void A_Byzantine_leader_that_extends_its_own_blocks_from_the_future_does_not_grow_the_tree_beyond_its_bound()
    {
        const int Bound = 16;
        var validators = TestValidators.ThatBear(1, Fast);
        var replica = new OneReplica(this, validators, Fast, self: 0, new ReplicaOptions { UncommittedBlocks = Bound });
        var tomorrow = DateTimeOffset.UtcNow.AddDays(1);
        var last = replica.Says.Propose(validators.CreateBlock(view: 1, height: 1, replica.Says.GenesisQc, [], tomorrow));
        replica.Receive(last);

        // All other views time out. In each of its turns, replica 1 alone claims to have voted for its previous block.
        for (var (view, height) = (5, 2); height <= 2 * Bound; view += 4, height++)
        {
            SignedStatus[] statuses = [.. new[] { 1, 2, 3 }.Select(signer => replica.Says.Status(signer, view, signer == 1 ? last : null).Signed)];
            var justify = new StatusCertificate(new View(view), [.. statuses]).Justify(last.Block);
            last = replica.Says.Propose(validators.CreateBlock(view, height, justify, [], tomorrow), replica.Says.GiveUp(view - 1));
            replica.Receive(last);
        }

        Assert.Equal(Bound, replica.Replica.Status.UncommittedBlocks);
    }
}
