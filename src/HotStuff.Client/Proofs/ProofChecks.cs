using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client;

/// <summary>The checks that receipts and state proofs share.</summary>
internal static class ProofChecks
{
    /// <summary>
    /// Verifies each epoch change (<see cref="Handover"/>) from the genesis file on, and returns all known epochs. On failure,
    /// returns null and a one-line problem.
    /// </summary>
    public static EpochChain? FindEpochs(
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

        var known = EpochChain.TrustedBy(genesis).Merge(handovers, out problem);
        if (known is null || known.Find(epoch) is not null)
            return known;
        problem = $"the end of epoch {known.Latest.Epoch.Number} is missing";
        return null;
    }

    /// <summary>Checks that f+1 replicas signed, so that at least one signer is honest, and that the history agrees.</summary>
    /// <returns>A one-line problem, or empty. <paramref name="signed"/> names the signed fields for that message.</returns>
    public static string SignersProblem(
        EpochChain known,
        (Epoch Epoch, Height Height) at,
        IReadOnlyList<(ReplicaId Replica, byte[] Statement, Signature Signature)> signatures,
        string signed)
    {
        var epoch = known.Find(at.Epoch)!;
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
            ? known.History.WhyNotAttested(at.Epoch, at.Height, seen) ?? ""
            : $"{seen.Count} replicas signed; {epoch.Committee.OneHonest} are needed, so that one of them is honest";
    }
}
