using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client;

/// <summary>Verifies the handovers from the genesis file to a proof's epoch.</summary>
internal static class ProofEpochs
{
    /// <summary>Returns the epoch's configuration, or null with a one-line problem.</summary>
    public static EpochConfiguration? Lead(
        Genesis genesis, ChainId chain, Epoch epoch, IReadOnlyList<Handover> handovers, out string problem)
    {
        problem = "";
        if (chain != genesis.ChainId)
        {
            problem = $"it is of the chain {chain}, and the genesis file of {genesis.ChainId}";
            return null;
        }

        if (handovers.Count != epoch.Number)
        {
            problem = $"it is of epoch {epoch.Number} and has the ends of {handovers.Count} epochs; allowed are those of all epochs before";
            return null;
        }

        var known = EpochChain.Of(genesis);
        foreach (var handover in handovers)
        {
            if (known.Follow(handover) is not { } next)
            {
                problem = $"no quorum of epoch {known.Latest.Epoch.Number} signed that the epoch ended so";
                return null;
            }

            known = next;
        }

        return known.Latest;
    }
}
