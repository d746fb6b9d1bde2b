using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>What one validator has told a client about its history. Nothing in it is proven.</summary>
/// <param name="Validator">The validator, as the client knows it.</param>
/// <param name="IsUp">Whether it is connected.</param>
/// <param name="Epoch">The epoch that it claims.</param>
/// <param name="Marks">Some ends of epochs that it has followed (<see cref="MarkOf"/>).</param>
internal sealed record HistoryClaim(Validator Validator, bool IsUp, Epoch Epoch, IReadOnlyList<(Epoch Ended, Digest Mark)> Marks)
{
    /// <summary>False if it has executed nothing, as with an empty disk.</summary>
    public bool HasBlocks { get; init; }

    public static Digest? MarkOf(EpochChain chain, Epoch ended) =>
        chain.History.EndOf(ended) is { } end ? Digest.Of(SignedBytes.End(chain.Latest.ChainId, end)) : null;

    /// <summary>The first epoch that has another end according to this validator; null if there is none.</summary>
    public Epoch? ForkWith(EpochChain chain) =>
        Marks.Where(one => MarkOf(chain, one.Ended) is { } own && own != one.Mark).Min(one => (Epoch?)one.Ended);

    /// <summary>Whether it is in this epoch, and not in another history's epoch of that number.</summary>
    public bool IsIn(Epoch epoch, EpochChain chain) => IsUp && Epoch == epoch && ForkWith(chain) is null;

    public bool IsOf(Validator other) => other.Replica == Validator.Replica && other.IdentityKey == Validator.IdentityKey;
}
