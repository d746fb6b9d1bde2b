using System.Collections.Immutable;
using HotStuff.Consensus;
using HotStuff.Simulation;

namespace HotStuff.Mutations.Tests;

/// <summary>
/// The invariants that signatures protect. <c>Authentic</c>: a message that passes verification as an honest replica's was sent by that
/// replica, and a certificate that passes was signed by enough honest replicas. <c>LedByLeader</c>: a committed block was proposed by its
/// view's leader. <c>LockMonotone</c>: even after a crash, a replica's lock is not below the one that it had when it last sent a message.
/// </summary>
internal sealed class Authenticity
{
    private readonly SimulatedCluster _cluster;
    private readonly HashSet<(ReplicaId, VoteStatement)> _votes = [];
    private readonly HashSet<(ReplicaId, View)> _complaints = [];
    private readonly HashSet<(ReplicaId, BlockId)> _proposals = [];
    private readonly HashSet<(ReplicaId, EndStatement)> _ends = [];
    private readonly Dictionary<(ReplicaId, Epoch), (View Before, View Now)> _locks = [];
    private readonly Dictionary<(ReplicaId, Epoch), View> _spokenWith = [];

    public Authenticity(SimulatedCluster cluster)
    {
        _cluster = cluster;
        cluster.Observe += Observe;
        cluster.Doing += Listen;
    }

    private void Observe(SimulatedReplica replica, ReplicaEvent happened, ImmutableArray<Effect> effects)
    {
        if (replica.Behaviour is not null)
            return;
        CheckLock(replica, happened);
        switch (happened)
        {
            case ReplicaEvent.ProposalReceived received:
                Check(received.Proposal.Value);
                break;
            case ReplicaEvent.VoteReceived received:
                Check(received.Vote.Value);
                break;
            case ReplicaEvent.ComplaintReceived received:
                Check(received.Complaint.Value);
                break;
            case ReplicaEvent.RecollectionReceived received:
                Check(received.Recollection.Value.HighQc);
                Check(received.Recollection.Value.HighTc);
                break;
            case ReplicaEvent.NextViewReceived received:
                Check(received.NextView.Value.HighQc);
                Check(received.NextView.Value.TimeoutCertificate);
                break;
            case ReplicaEvent.EndShareReceived { Share.Value: var share }:
                Require(!IsHonest(share.From) || _ends.Contains((share.From, share.Statement)), share.From, share);
                break;
            case ReplicaEvent.EpochEndReceived { End.Value.Handover.End: var end }:
                RequireQuorum(member => _ends.Contains((member, end.Statement)), end);
                break;
            case ReplicaEvent.CertificateFormed formed:
                Check(formed.Certificate.Value);
                break;
            case ReplicaEvent.TimeoutCertificateFormed formed:
                Check(formed.Certificate.Value);
                break;
            default:
                break;
        }

        foreach (var block in effects.OfType<Effect.Commit>().SelectMany(commit => commit.Blocks))
        {
            if (_cluster.Leaders is RoundRobin rotation && rotation.LeaderOf(block.View) != block.Proposer)
                throw new InvariantBrokenException("LedByLeader", $"{replica.Id} commits {block} of {block.Proposer}");
        }
    }

    /// <summary>
    /// A step's messages are sent under the previous step's lock or a later one, so at least that lock must survive a crash.
    /// </summary>
    private void CheckLock(SimulatedReplica replica, ReplicaEvent happened)
    {
        var now = replica.Replica.Record.Lock.View;
        var life = LifeOf(replica);
        if (happened is ReplicaEvent.Started && now < _spokenWith.GetValueOrDefault(life))
            throw new InvariantBrokenException("LockMonotone", $"{replica.Id} comes back with {now} and spoke with {_spokenWith[life]}");
        _locks[life] = (happened is ReplicaEvent.Started ? View.Genesis : _locks.GetValueOrDefault(life).Now, now);
    }

    /// <summary>Records the messages that an honest replica sends, and the shares that it counts as its own.</summary>
    private void Listen(SimulatedReplica replica, Effect effect)
    {
        if (replica.Behaviour is not null)
            return;
        switch (effect)
        {
            case Effect.Send { Message: Vote vote }:
                Note(replica, vote);
                break;
            case Effect.Echo { Message: Vote vote }:
                Note(replica, vote);
                break;
            case Effect.Send { Message: Complaint complaint }:
                _complaints.Add((replica.Id, complaint.Statement.View));
                if (complaint.LastVote is { } last)
                    _votes.Add((replica.Id, last.Statement));
                break;
            case Effect.CombineVotes combine when combine.Shares.Any(share => share.Signer == replica.Id):
                _votes.Add((replica.Id, combine.Statement));
                break;
            case Effect.CombineComplaints combine when combine.Shares.Any(share => share.Signer == replica.Id):
                _complaints.Add((replica.Id, combine.Statement.View));
                break;
            case Effect.Broadcast { Message: EndShare share }:
                _ends.Add((replica.Id, share.Statement));
                break;
            case Effect.Broadcast { Message: Proposal { Block: var block } }:
                _proposals.Add((replica.Id, block.Id));
                break;
            default:
                break;
        }
    }

    /// <summary>A repeated vote needs no new safety record. A replica's vote to itself may be sent to others later.</summary>
    private void Note(SimulatedReplica replica, Vote vote)
    {
        if (_votes.Add((replica.Id, vote.Statement)))
            _spokenWith[LifeOf(replica)] = _locks[LifeOf(replica)].Before;
    }

    private static (ReplicaId Replica, Epoch Epoch) LifeOf(SimulatedReplica replica) => (replica.Id, replica.Epoch.Committee.Epoch);

    private bool IsHonest(ReplicaId replica) => _cluster.Replicas.All(other => other.Id != replica || other.Behaviour is null);

    private void Check(Proposal proposal)
    {
        Require(!IsHonest(proposal.From) || _proposals.Contains((proposal.From, proposal.Block.Id)), proposal.From, proposal.Block);
        if (EpochChange.In(proposal.Block) is { } change && !new ModelEpochs(_cluster.Latest.Committee).IsApproved(change))
            throw new InvariantBrokenException("Authentic", $"{proposal.From} orders a change that nobody approved");
        Check(proposal.Block.Justify);
        Check(proposal.EntryCertificate);
    }

    private void Check(Vote vote) => Require(!IsHonest(vote.From) || _votes.Contains((vote.From, vote.Statement)), vote.From, vote);

    private void Check(Complaint complaint)
    {
        Require(!IsHonest(complaint.From) || _complaints.Contains((complaint.From, complaint.Statement.View)), complaint.From, complaint);
        if (complaint.LastVote is { } vote)
            Check(vote);
        Check(complaint.HighQc);
        Check(complaint.EntryCertificate);
    }

    private void Check(QuorumCertificate certificate)
    {
        if (certificate.Statement.Phase != Phase.Status && certificate != Block.GenesisCertificate(_cluster.Keys.Committee.Chain))
            RequireQuorum(member => _votes.Contains((member, certificate.Statement)), certificate);
    }

    private void Check(TimeoutCertificate? certificate)
    {
        if (certificate is not null)
            RequireQuorum(member => _complaints.Contains((member, certificate.View)), certificate);
    }

    /// <summary>Byzantine replicas may have signed anything.</summary>
    private void RequireQuorum(Func<ReplicaId, bool> said, object certificate)
    {
        var signers = _cluster.Keys.Committee.Validators.Count(member => !IsHonest(member) || said(member));
        if (signers < _cluster.Keys.Committee.Size - _cluster.Keys.Committee.MaxFaulty)
            throw new InvariantBrokenException("Authentic", $"{certificate} with the words of {signers} at most");
    }

    private static void Require(bool said, ReplicaId who, object what)
    {
        if (!said)
            throw new InvariantBrokenException("Authentic", $"{who} never said {what}");
    }
}
