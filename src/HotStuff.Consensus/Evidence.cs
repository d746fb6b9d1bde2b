namespace HotStuff.Consensus;

/// <summary>Two signed statements that no honest replica makes together, even across restarts. Verifiable with the genesis file.</summary>
/// <param name="Culprit">Their signer.</param>
/// <param name="View">Their view, or 0.</param>
internal closed record Evidence(ReplicaId Culprit, View View)
{
    /// <summary>The statements' epoch. Evidence of a key in two processes has none.</summary>
    internal Epoch? Epoch => this switch
    {
        DoubleVote votes => votes.First.Epoch,
        DoubleProposal proposals => proposals.First.Epoch,
        _ => null,
    };
}

/// <summary>Two proposals of one view.</summary>
/// <param name="First">First proposal; its phase is meaningless.</param>
/// <param name="FirstSignature">Signature over <see cref="SignedBytes.Proposal"/>.</param>
/// <param name="Second">Conflicting proposal.</param>
/// <param name="SecondSignature">Its signature.</param>
/// <param name="Proposer">Their signer.</param>
internal sealed record DoubleProposal(
    ReplicaId Proposer, VoteStatement First, Signature FirstSignature, VoteStatement Second, Signature SecondSignature)
    : Evidence(Proposer, First.View);

/// <summary>Two votes for different blocks in one view and phase.</summary>
/// <param name="First">Earlier vote.</param>
/// <param name="Second">Conflicting vote.</param>
internal sealed record DoubleVote(Vote First, Vote Second) : Evidence(First.From, First.Statement.View);

/// <summary>
/// Interleaved handshakes of two processes with one identity: the key is stolen, or the replica runs twice and will eventually equivocate.
/// Only the challenger can verify this.
/// </summary>
/// <param name="Replica">Shared identity.</param>
/// <param name="First">One process's instance number.</param>
/// <param name="Second">The other's.</param>
internal sealed record DoubleProcess(ReplicaId Replica, UInt128 First, UInt128 Second) : Evidence(Replica, View.Genesis);
