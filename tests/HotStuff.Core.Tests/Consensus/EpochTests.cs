using HotStuff.Simulation;

namespace HotStuff.Consensus.Tests;

public sealed class EpochTests
{
    private static readonly ReplicaId Self = new(0);
    private static readonly Committee Committee = new(default, new Epoch(2), 4);
    private static readonly Handover End =
        new(new EndCertificate(new EndStatement(new Epoch(1), new Height(9), default, default, default), Signature.None), Change(2));

    private static readonly TimeSpan Later = TimeSpan.FromSeconds(1);

    [Fact]
    public void The_next_epoch_opens_with_a_block_that_all_replicas_derive_from_the_closing_block()
    {
        var chain = Committee.Chain;
        var time = DateTimeOffset.UnixEpoch.AddYears(60);
        var closing = Formats.Default.CreateBlock(
            chain, Epoch.Genesis, new View(7), new Height(5), Self, Block.GenesisCertificate(chain), [Change(1)], time: time);

        var opening = Block.Opening(chain, closing);

        Assert.Equal((new Epoch(1), View.Genesis, new Height(6), closing.Id, time), (opening.Epoch, opening.View, opening.Height, opening.Parent, opening.Time));
        Assert.True(opening.IsEmpty);
        Assert.Equal(opening.Id, Block.Opening(chain, closing).Id);
        Assert.Equal(opening.Id, EndStatement.Of(chain, closing, Change(1)).Opening);
    }

    [Fact]
    public void A_change_is_alone_in_its_block()
    {
        var command = SignedCommands(client: 1, first: 1);

        Assert.NotNull(EpochChange.In(BlockOf(Change(1))));
        Assert.Null(EpochChange.In(BlockOf(command)));
        Assert.Null(EpochChange.In(BlockOf(Change(1), command)));
        Assert.True(EpochChange.IsMixed(BlockOf(Change(1), command)));
        Assert.True(EpochChange.IsMixed(BlockOf(Change(1), Change(1))));
        Assert.False(EpochChange.IsMixed(BlockOf(Change(1))));
        Assert.False(EpochChange.IsMixed(BlockOf(command, command)));
    }

    [Fact]
    public void A_replica_in_an_older_epoch_is_sent_the_end_of_that_epoch_at_a_limited_rate()
    {
        var succession = new Succession(Self);
        succession.Note(End);
        var late = Complaint(from: 1, epoch: 1);

        Assert.Equal(new EpochEnd(Self, End), succession.AnswerTo(Committee, late.From, late, Later));
        Assert.Null(succession.AnswerTo(Committee, late.From, late, Later));
        Assert.NotNull(succession.AnswerTo(Committee, new ReplicaId(2), late, Later));
        Assert.NotNull(succession.AnswerTo(Committee, late.From, late, 2 * Later));
        Assert.Null(succession.AnswerTo(Committee, new ReplicaId(3), Complaint(from: 3, epoch: 0), Later));
        Assert.Null(succession.AnswerTo(Committee, new ReplicaId(3), new EpochEnd(new ReplicaId(3), End), Later));
    }

    [Fact]
    public void A_replica_asks_for_a_later_epoch_once_an_honest_replica_is_in_it()
    {
        var succession = new Succession(Self);

        Assert.Null(succession.AnswerTo(Committee, new ReplicaId(1), Complaint(from: 1, epoch: 3), Later));
        Assert.Null(succession.AnswerTo(Committee, new ReplicaId(1), Complaint(from: 1, epoch: 4), Later));
        var asked = Assert.IsType<Inquiry>(succession.AnswerTo(Committee, new ReplicaId(2), Complaint(from: 2, epoch: 3), Later));
        Assert.Equal(Committee.Epoch, asked.Epoch);
    }

    [Fact]
    public void Forwarding_a_change_of_an_ended_epoch_is_answered_with_the_end_of_that_epoch()
    {
        var succession = new Succession(Self);
        succession.Note(End);

        Assert.Equal(new EpochEnd(Self, End), succession.AnswerTo([SignedCommands(client: 1, first: 1), Change(2)]));
        Assert.Null(succession.AnswerTo([SignedCommands(client: 1, first: 1), Change(3)]));
    }

    [Fact]
    public void A_committee_identifies_members_by_their_permanent_ids()
    {
        var committee = new Committee(default, new Epoch(1), [new(0), new(2), new(7), new(9)]);

        Assert.Equal([0, -1, 1, 2, 3], new[] { 0, 1, 2, 7, 9 }.Select(member => Math.Max(-1, committee.PositionOf(new ReplicaId(member)))));
        Assert.False(committee.Contains(new ReplicaId(1)));
        Assert.False(committee.Contains(new ReplicaId(-1)));
        Assert.Equal(committee.Validators, Enumerable.Range(0, 4).Select(committee.ValidatorAt));
        Assert.Throws<ArgumentException>(() => new Committee(default, new Epoch(1), [new(2), new(0)]));
        Assert.Throws<ArgumentException>(() => new Committee(default, new Epoch(1), [new(2), new(2)]));
        Assert.Equal(new Committee(default, Epoch.Genesis, 3), new Committee(default, Epoch.Genesis, [new(0), new(1), new(2)]));
    }

    /// <summary>A Byzantine leader orders commands above the closing block: nobody votes for it.</summary>
    [Fact]
    public void Commands_above_the_closing_block_get_no_vote()
    {
        var cluster = new SimulatedCluster(4, DefaultOptions) { Inquires = false };
        var committee = cluster.Keys.Committee;
        cluster.Start();
        var change = ModelEpochs.Create(committee, [.. committee.Validators], "chained");
        var votes = new List<VoteStatement>();
        cluster.Watch += envelope => votes.AddRange(envelope.Message is Vote vote ? [vote.Statement] : []);
        cluster.Deliver = envelope => envelope.ToNode == 0 && envelope.Message is Proposal;
        var closing = Propose(cluster, new View(1), Block.Genesis(committee.Chain), Block.GenesisCertificate(committee.Chain), change);
        var above = Propose(cluster, new View(2), closing, Certify(cluster, closing), SignedCommands(client: 1, first: 1));
        var empty = Propose(cluster, new View(2), closing, Certify(cluster, closing));

        Assert.Contains(votes, vote => vote.Block == closing.Id);
        Assert.DoesNotContain(votes, vote => vote.Block == above.Id);
        Assert.Equal(1, cluster.Replicas[0].Refusals.GetValueOrDefault(Refusal.EpochClosed));
        Assert.NotEqual(above.Id, empty.Id);
    }

    /// <summary>
    /// The other replicas run a binary of data format 1, which treats an epoch change as a client's command: they order more commands above
    /// it, and no epoch begins.
    /// </summary>
    [Fact]
    public void A_replica_that_committed_a_change_follows_a_quorum_that_continues_above_it()
    {
        var cluster = new SimulatedCluster(4, DefaultOptions with { Limits = Formats.Unsigned.Limits }) { Inquires = false, Deliver = _ => false };
        var committee = cluster.Keys.Committee;
        cluster.Start();
        var replica = cluster.Replicas[0];
        var change = ModelEpochs.Create(committee, [.. committee.Validators], "chained");
        var (tip, justify) = (Block.Genesis(committee.Chain), Block.GenesisCertificate(committee.Chain));

        Fetch(change);
        Fetch();
        Fetch();
        Fetch();
        Assert.Equal(new Height(1), replica.Status.Committed);
        Fetch(Formats.Unsigned.CreateBatch(new ClientId(1), first: 1, [new byte[1]]));
        Fetch();
        Assert.Equal(new Height(1), replica.Status.Committed);
        Fetch();
        Fetch(Formats.Unsigned.CreateBatch(new ClientId(1), first: 2, [new byte[1]]));

        Assert.Equal(new Height(5), replica.Status.Committed);
        Assert.Equal(0, replica.Refusals.GetValueOrDefault(Refusal.EpochClosed));

        void Fetch(params CommandBatch[] batches)
        {
            var view = tip.View.Next;
            tip = Formats.Unsigned.CreateBlock(
                committee.Chain, Epoch.Genesis, view, tip.Height.Next, new RoundRobin(committee).LeaderOf(view), justify, batches);
            justify = Certify(cluster, tip);
            replica.Advance(new ReplicaEvent.BlocksFetched(Crypto.MessageVerifier.VerifyChain(tip.Id, [tip])!.Value));
        }
    }

    private static CommandBatch Change(int epoch) => EpochChange.Create(new Epoch(epoch), new byte[] { 1 });

    private static Block BlockOf(params CommandBatch[] batches) =>
        Formats.Default.CreateBlock(default, Epoch.Genesis, new View(1), new Height(1), Self, Block.GenesisCertificate(default), batches);

    private static Complaint Complaint(int from, int epoch) => new(
        new ComplaintStatement(new Epoch(epoch), new View(1)),
        new SignatureShare(new ReplicaId(from), Signature.None),
        Block.GenesisCertificate(default),
        null,
        null);

    private static QuorumCertificate Certify(SimulatedCluster cluster, Block block)
    {
        var statement = new VoteStatement(block.Epoch, block.View, block.Id, Phase.Generic);
        var signed = SignedBytes.Vote(cluster.Keys.Committee.Chain, statement);
        var shares = cluster.Keys.Signers.Take(3).Select(signer => new SignatureShare(signer.Replica, signer.SignShare(signed))).ToList();
        return cluster.Latest.Verifier.Combine(statement, shares).Certificate!.Value;
    }

    private static Block Propose(SimulatedCluster cluster, View view, Block parent, QuorumCertificate justify, params CommandBatch[] batches)
    {
        var committee = cluster.Keys.Committee;
        var leader = new RoundRobin(committee).LeaderOf(view);
        var block = Formats.Default.CreateBlock(
            committee.Chain, Epoch.Genesis, view, parent.Height.Next, leader, justify, batches, time: SimulatedReplica.FirstDay);
        var signature = cluster.Keys.Signers[leader.Index].Sign(SignedBytes.Proposal(committee.Chain, Epoch.Genesis, view, block.Id));
        cluster.Send(leader, Self, new Proposal(block, null, signature));
        cluster.Run(TimeSpan.FromMilliseconds(5));
        return block;
    }
}
