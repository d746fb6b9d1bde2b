using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>
/// The scenario that needs unlocking. Only replica 0 is locked on an abandoned block, because the Byzantine replica 3, which led the third
/// view, had a conflicting block certified by itself and the two others. Now replica 3 is silent, so progress needs replica 0. Its earlier
/// messages are built here with the keys of all replicas.
/// </summary>
internal sealed class StrandedLock
{
    private static readonly ReplicaId ByzantineReplica = new(3);

    private readonly SimulatedCluster _cluster;
    private readonly MessageVerifier _verifier;

    private StrandedLock(string protocol)
    {
        _cluster = new SimulatedCluster(4, Arena.Quick, protocol: protocol) { Inquires = false };
        _ = new Invariants(_cluster);
        _verifier = _cluster.Keys.CreateVerifier();
    }

    private ChainId Chain => _cluster.Keys.Committee.Chain;

    private Phase LastPhase => _cluster.Rules.Phases[^1];

    private IEnumerable<SimulatedReplica> Honest => _cluster.Replicas.Where(replica => replica.Id != ByzantineReplica);

    public static void Run(string protocol) => new StrandedLock(protocol).Run();

    private void Run()
    {
        _cluster.Deliver = envelope => envelope.FromNode == ByzantineReplica.Index;
        foreach (var replica in Honest)
            replica.Start();
        var genesis = Block.GenesisCertificate(Chain);
        var lost = Child(1, 1, genesis);
        Tell(0, Propose(lost, null));
        if (LastPhase == Phase.Generic)
        {
            var onLost = Child(2, 2, Certify(lost, LastPhase));
            Tell(0, Propose(onLost, null));
            Tell(0, new NextView(ByzantineReplica, Certify(onLost, LastPhase), null));
        }
        else
        {
            Tell(0, new NextView(ByzantineReplica, Certify(lost, Phase.PreCommit), null));
        }

        if (_cluster.Replicas[0].Replica.Record.Lock.View != lost.View)
            throw new InvalidOperationException("the situation did not come about");
        var won = Child(3, 1, genesis);
        foreach (var replica in Honest)
        {
            Tell(replica.Node, Propose(won, GiveUp(2)));
            Tell(replica.Node, new NextView(ByzantineReplica, Certify(won, _cluster.Rules.Phases[0]), GiveUp(3)));
        }

        _cluster.Deliver = _ => true;
        var command = SignedCommands(client: 1, first: 1);
        foreach (var replica in Honest)
            _cluster.Submit(replica.Id, command);
        if (!_cluster.RunUntil(() => Honest.All(replica => replica.State.CommandsExecuted == 1), 20 * Arena.Second))
            throw new InvariantBrokenException("EventualCommit", $"replicas are in {string.Join(' ', Honest.Select(replica => replica.View))}");
    }

    private Block Child(long view, long height, QuorumCertificate justify) =>
        DefaultBlock(Chain, Epoch.Genesis, new View(view), new Height(height), new ReplicaId((int)view), justify, []);

    private Proposal Propose(Block block, TimeoutCertificate? entry) => new(
        block, entry, _cluster.Keys.Signers[block.Proposer.Index].Sign(SignedBytes.Proposal(Chain, block.Epoch, block.View, block.Id)));

    private QuorumCertificate Certify(Block block, Phase phase)
    {
        var statement = new VoteStatement(block.Epoch, block.View, block.Id, phase);
        return _verifier.Combine(statement, Shares(SignedBytes.Vote(Chain, statement))).Certificate!.Value;
    }

    private TimeoutCertificate GiveUp(long view)
    {
        var statement = new ComplaintStatement(Epoch.Genesis, new View(view));
        return _verifier.Combine(statement, Shares(SignedBytes.Complaint(Chain, statement))).Certificate!.Value;
    }

    private List<SignatureShare> Shares(byte[] statement) =>
        [.. _cluster.Keys.Signers.Take(_cluster.Keys.Committee.Quorum).Select(signer => new SignatureShare(signer.Replica, signer.SignShare(statement)))];

    private void Tell(int replica, ConsensusMessage message)
    {
        _cluster.Send(ByzantineReplica, new ReplicaId(replica), message);
        _cluster.Run(Arena.Ms(2));
    }
}
