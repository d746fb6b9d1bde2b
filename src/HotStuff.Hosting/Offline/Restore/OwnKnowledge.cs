using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Offline;

/// <summary>What a member knows of the chain, apart from the copies from which it is asked to continue.</summary>
internal sealed record OwnKnowledge
{
    public OfferedEpochs? Memory { get; init; }

    /// <summary>The remembered epochs, including those that a restore in progress has given up.</summary>
    public EpochChain? Reached { get; init; }

    /// <summary>Copies that are only compared.</summary>
    public IReadOnlyList<ChainCopy> Copies { get; init; } = [];

    public static OwnKnowledge RememberedWith(Genesis genesis) => EpochMemory.Of(genesis) is { } memory
        ? new() { Memory = new(memory.FilePath, memory.Recall().Since(Epoch.Genesis)), Reached = memory.RecallWithLost() }
        : new();

    /// <summary>Adds the remembered epochs that continue these.</summary>
    public EpochChain Extend(EpochChain epochs) => epochs.Merge(Reached?.Since(Epoch.Genesis) ?? [], out _) ?? epochs;

    /// <summary>Warns of all that the member would lose if the chain continued from this certificate of the latest kept epoch.</summary>
    /// <remarks>With the <paramref name="draft"/> of a salvage, it also warns of retired keys that return.</remarks>
    public IEnumerable<string> Losses(
        Genesis genesis, EpochChain kept, QuorumCertificate from, WorkProgress progress, EpochConfiguration? draft = null)
    {
        List<EpochChain> known = [Reached ?? kept];
        foreach (var warning in RestoreChoice.Forgotten(kept, from, Reached ?? kept))
            yield return warning;
        foreach (var copy in Copies)
        {
            var epochs = ChainCopy.EpochsOf(genesis.Trusting([]), [copy]);
            known.Add(epochs);
            if (new CombinedBlocks([copy], epochs, progress).HeadsOf(copy) is not [var head, ..])
            {
                yield return $"warning: your copy {copy.Name} proves no block, so it was not compared";
            }
            else if (RestoreChoice.LossOf(kept, from, epochs, head.Certificate) is { } loss)
            {
                yield return $"warning: your copy {copy.Name} reaches {RestoreReport.Position(head.Height, head.Time)}. It has {loss}, "
                    + "whose commands will be lost, and whose revocations stay only if the salvage lists them";
            }
        }

        var revived = known.SelectMany(own => draft is null ? [] : RestoreChoice.Revived(draft, own));
        foreach (var warning in revived.Distinct(StringComparer.Ordinal))
            yield return warning;
    }
}
