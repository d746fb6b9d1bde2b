using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>The epochs that the genesis file and all copies prove together.</summary>
internal static class CombinedEpochs
{
    /// <exception cref="StoreException">Two copies prove different ends of an epoch, and the genesis file does not decide.</exception>
    public static EpochChain Of(Genesis genesis, IReadOnlyList<ChainCopy> copies)
    {
        var chain = EpochChain.TrustedBy(genesis);
        var suppliers = new Dictionary<Epoch, ChainCopy>();
        var offers = copies.SelectMany(copy => copy.Handovers, (copy, handover) => (Copy: copy, Handover: handover));
        foreach (var (copy, handover) in offers.OrderBy(offer => offer.Handover.End.Epoch))
        {
            var ended = handover.End.Epoch;
            if (chain.History.EndOf(ended) == handover.End.Statement)
                continue;
            if (chain.Follow(handover) is { } longer)
                (chain, suppliers[ended]) = (longer, copy);
            else if (chain.ConflictWith(handover) is not { } conflict)
                copy.Note(chain.History.Knows(ended) ? $"its end of epoch {ended.Number} is forged" : Unknown(ended));
            else if (suppliers.TryGetValue(ended, out var other))
                throw Undecided(other, copy, conflict);
            else
                copy.Note($"it contradicts the genesis file: {conflict}");
        }

        return chain;
    }

    public static string Unknown(Epoch epoch) =>
        $"it claims epoch {epoch.Number}, which nothing proves. If that epoch began, add a copy or a genesis file that has it";

    // Retired keys can make a false history as long as they like, and one member can hand in many copies of it.
    private static StoreException Undecided(ChainCopy first, ChainCopy second, string conflict) =>
        new($"{first.Name} and {second.Name} contradict each other, because {conflict}. "
            + "Use a genesis file that lists the true epochs, or leave out the false copy");
}
