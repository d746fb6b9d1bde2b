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

        if (handovers.Count > epoch.Number)
        {
            problem = $"{Describe(epoch, handovers)}; it needs at most one for each earlier epoch";
            return null;
        }

        // Remembered epochs only supply what the proof leaves out, so that it stays as valid as the complete proof.
        var (start, first) = (EpochChain.TrustedBy(genesis), new Epoch(epoch.Number - handovers.Count));
        if (start.Latest.Epoch < first)
        {
            var remembered = EpochMemory.KnownTo(genesis);
            if (remembered.Latest.Epoch < first)
            {
                problem = $"{Describe(epoch, handovers)}, so its verifier must know epoch {first.Number}; "
                    + $"ask for one with the certificates since epoch {remembered.Latest.Epoch.Number}";
                return null;
            }

            start = remembered.UpTo(first);
        }

        var known = start.Merge(handovers, out problem);
        if (known is null || known.Find(epoch) is not null)
            return known;
        problem = $"the end of epoch {known.Latest.Epoch.Number} is missing";
        return null;
    }

    /// <summary>Checks that f+1 replicas signed, so that at least one signer is honest, and that the history agrees.</summary>
    /// <remarks>With the signers' <paramref name="settled"/> views, a quorum must have signed, whose keys may be retired.</remarks>
    /// <returns>A one-line problem, or empty. <paramref name="signed"/> names the signed fields for that message.</returns>
    public static string SignersProblem(
        EpochChain known,
        (Epoch Epoch, Height Height) at,
        IReadOnlyList<(ReplicaId Replica, byte[] Statement, Signature Signature)> signatures,
        string signed,
        IEnumerable<View>? settled = null)
    {
        var epoch = known.Find(at.Epoch)!;
        var seen = new HashSet<ReplicaId>();
        foreach (var (replica, statement, signature) in signatures)
        {
            if (epoch.Find(replica) is null)
                return $"{replica} is not a validator of epoch {epoch.Epoch.Number}";
            if (!seen.Add(replica))
                return $"{replica} appears twice; each replica may sign only once";
            if (!epoch.Identities.Verify(replica, epoch.Committee.Scope.Bind(statement), signature))
                return $"{replica} did not sign this: the {signed} differs from what it signed, or the signature is damaged";
        }

        // Clients of earlier formats have stored files with one signer of two or three validators.
        var needed = settled is not null ? epoch.Committee.Quorum
            : epoch.Limits.Format.HasLastingReceipts ? epoch.Committee.MinWitnesses
            : epoch.Committee.OneHonest;
        return seen.Count < needed ? $"{seen.Count} replicas signed; {needed} are needed"
            : settled is null ? known.History.WhyNotAttested(at.Epoch, at.Height, seen) ?? ""
            : known.History.WhyNotKept(at.Epoch, at.Height, settled) ?? "";
    }

    private static string Describe(Epoch epoch, IReadOnlyList<Handover> handovers) =>
        $"it is from epoch {epoch.Number} and contains {handovers.Count} end-of-epoch certificates";
}
