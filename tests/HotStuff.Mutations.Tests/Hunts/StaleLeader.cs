using System.Collections.Immutable;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>
/// The attack that the lock prevents. Only one replica sees that the first block is committed, and is cut off; the others crash and
/// restart. The traitor withholds its vote, without which no other replica can see the commit. As soon as the traitor leads, it proposes a
/// well-formed block that conflicts with the committed one, and forms certificates from the votes that it gets. Until then the other
/// leaders' proposals are dropped.
/// </summary>
internal sealed class StaleLeader : IBehaviour
{
    private const int Witness = 2;

    private readonly Arena _arena;
    private readonly MessageVerifier _verifier;
    private readonly Dictionary<VoteStatement, Dictionary<ReplicaId, SignatureShare>> _votes = [];
    private readonly int _byzantine;
    private readonly bool _isOneRound;
    private int? _cut;
    private Block? _fork;

    private StaleLeader(string protocol, int traitor)
    {
        _isOneRound = ProtocolRules.Create(protocol)!.CommitsInOneRound;
        _arena = new Arena(protocol);
        _byzantine = traitor;
        var cluster = _arena.Cluster;
        _verifier = cluster.Keys.CreateVerifier();
        cluster.Replicas[traitor].Behaviour = this;
        cluster.Deliver = Delivers;
        cluster.Watch += Overhear;
        cluster.Observe += (replica, _, effects) =>
        {
            if (_cut is null && replica.Behaviour is null && effects.Any(effect => effect is Effect.Commit))
                _cut = replica.Node;
        };
    }

    public long Acts => _fork is null ? 0 : 1;

    /// <param name="protocol">The variant.</param>
    /// <param name="traitor">The Byzantine replica. It must not be the one that forms the certificate that commits the first block.</param>
    public static void Run(string protocol, int traitor) => new StaleLeader(protocol, traitor).Run();

    public IEnumerable<Effect> Instead(ByzantineContext self, ReplicaEvent happened, ImmutableArray<Effect> effects) =>
        _cut is not null && _fork is null ? effects.Select(effect => Fork(self, Hide(effect))) : effects;

    /// <summary>
    /// The adversary controls the network, so it sees every vote for the fork, including those addressed to other replicas.
    /// </summary>
    private void Overhear(Envelope envelope)
    {
        var vote = envelope.Message switch
        {
            Vote sent => sent,
            Complaint complaint => complaint.LastVote,
            _ => null,
        };
        if (vote is null || vote.Statement.Block != _fork?.Id || Collect(vote) is not { } certificate)
            return;
        foreach (var replica in _arena.Cluster.Keys.Committee.Validators)
            _arena.Cluster.Send(new ReplicaId(_byzantine), replica, new NextView(new ReplicaId(_byzantine), certificate, null));
    }

    private bool Delivers(Envelope envelope)
    {
        // Where votes are broadcast, only one replica may receive them, or several would see the commit.
        if (_cut is null)
            return !_isOneRound || envelope is not { Message: Vote, ToNode: not Witness };
        if (envelope.FromNode == _cut || envelope.ToNode == _cut)
            return false;
        return _fork is not null || envelope.Message switch
        {
            Proposal => envelope.FromNode == _byzantine,
            // Otherwise the honest core inside the traitor would learn of the commit from repeated votes.
            Complaint or Vote => envelope.ToNode != _byzantine,
            _ => true,
        };
    }

    private static Effect Hide(Effect effect) =>
        effect is Effect.Send { Message: Complaint complaint } send ? new Effect.Send(send.To, complaint with { LastVote = null }) : effect;

    private Effect Fork(ByzantineContext self, Effect effect)
    {
        if (effect is not Effect.Broadcast { Message: Proposal { EntryCertificate: { } entry } proposal })
            return effect;
        var chain = self.Committee.Chain;
        var genesis = Block.GenesisCertificate(chain);
        // Statuses that choose the committed block.
        var justify = _isOneRound ? proposal.Block.Justify with { Statement = genesis.Statement with { Phase = Phase.Status } } : genesis;
        _fork = DefaultBlock(
            chain, proposal.Block.Epoch, proposal.Block.View, new Height(1), proposal.From, justify, proposal.Block.Batches, time: proposal.Block.Time);
        return new Effect.Broadcast(new Proposal(_fork, entry, self.Signer.Sign(SignedBytes.Proposal(chain, _fork.Epoch, _fork.View, _fork.Id))));
    }

    private QuorumCertificate? Collect(Vote vote)
    {
        var keys = _arena.Cluster.Keys;
        var statement = vote.Statement;
        if (!_votes.TryGetValue(statement, out var shares))
        {
            var own = keys.Signers[_byzantine].SignShare(keys.Committee.Scope.Vote(statement));
            _votes.Add(statement, shares = new() { [new ReplicaId(_byzantine)] = new SignatureShare(new ReplicaId(_byzantine), own) });
        }

        return shares.TryAdd(vote.From, vote.Share) && shares.Count == keys.Committee.Quorum
            ? _verifier.Combine(statement, [.. shares.Values]).Certificate?.Value
            : null;
    }

    private void Run()
    {
        _arena.Cluster.Start();
        _arena.Submit();
        _arena.Cluster.RunUntil(() => _cut is not null, Arena.Second);
        foreach (var replica in _arena.Honest.Where(replica => replica.Node != _cut).ToList())
        {
            replica.Crash();
            replica.Start();
        }

        _arena.SubmitAgain();
        _arena.Submit();
        if (!_arena.Cluster.RunUntil(() => _fork is not null, 10 * Arena.Second))
            throw new InvalidOperationException("the situation did not come about");
        _arena.Run(5 * Arena.Second);
        _cut = null;
        _arena.RequireCommit(20 * Arena.Second);
    }
}
