using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client;

/// <summary>The checks that receipts and state proofs share.</summary>
internal static class ProofChecks
{
    /// <summary>
    /// Verifies each epoch change (<see cref="Handover"/>) from the genesis file on, and returns the epoch's configuration. On failure,
    /// returns null and a one-line problem.
    /// </summary>
    public static EpochConfiguration? FindEpoch(
        Genesis genesis, ChainId chain, Epoch epoch, IReadOnlyList<Handover> handovers, out string problem)
    {
        problem = "";
        if (chain != genesis.ChainId)
        {
            problem = $"it belongs to chain {chain}, but the genesis file is for chain {genesis.ChainId}";
            return null;
        }

        if (handovers.Count != epoch.Number)
        {
            problem = $"it is from epoch {epoch.Number} and contains {handovers.Count} end-of-epoch certificates; "
                + "it needs one for each earlier epoch";
            return null;
        }

        var known = EpochChain.Of(genesis);
        foreach (var handover in handovers)
        {
            if (known.Follow(handover) is not { } next)
            {
                problem = $"the end of epoch {known.Latest.Epoch.Number} is not signed by a quorum of that epoch";
                return null;
            }

            known = next;
        }

        return known.Latest;
    }

    /// <summary>Checks that f+1 replicas signed, so that at least one signer is honest.</summary>
    /// <returns>A one-line problem, or empty. <paramref name="signed"/> names the signed fields for that message.</returns>
    public static string SignersProblem(
        EpochConfiguration epoch, IReadOnlyList<(ReplicaId Replica, byte[] Statement, Signature Signature)> signatures, string signed)
    {
        var seen = new HashSet<ReplicaId>();
        foreach (var (replica, statement, signature) in signatures)
        {
            if (epoch.Find(replica) is null)
                return $"{replica} is not a validator of epoch {epoch.Epoch.Number}";
            if (!seen.Add(replica))
                return $"{replica} appears twice; each replica may sign only once";
            if (!epoch.Identities.Verify(replica, statement, signature))
                return $"{replica} did not sign this: the {signed} differs from what it signed, or the signature is damaged";
        }

        return seen.Count >= epoch.Committee.OneHonest
            ? ""
            : $"{seen.Count} replicas signed; {epoch.Committee.OneHonest} are needed, so that one of them is honest";
    }
}
