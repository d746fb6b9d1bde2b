using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>How many of n validators may be Byzantine.</summary>
internal enum Resilience
{
    /// <summary>f of 3f+1, optimal under partial synchrony.</summary>
    OneThird,

    /// <summary>f of 5f-1, optimal for one-round commits (arXiv 2102.12825).</summary>
    OneFifth,
}

/// <summary>
/// An epoch's validators, without keys. Any two quorums share an honest replica (paper, section 3). <see cref="Consensus.Resilience"/>
/// determines f.
/// </summary>
internal sealed record Committee
{
    /// <summary>Maximum validator count.</summary>
    public const int MaxSize = 256;

    // Empty for validators 0 to n-1.
    private readonly ImmutableArray<ReplicaId> _validators = [];

    /// <summary>Creates 1 to <see cref="MaxSize"/> validators, numbered from 0.</summary>
    public Committee(ChainId chain, Epoch epoch, int size)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(size, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(size, MaxSize);
        Chain = chain;
        Epoch = epoch;
        Size = size;
    }

    /// <summary>Takes 1 to <see cref="MaxSize"/> strictly ascending validators.</summary>
    public Committee(ChainId chain, Epoch epoch, ImmutableArray<ReplicaId> validators)
        : this(chain, epoch, validators.Length)
    {
        for (var i = 0; i < validators.Length; i++)
        {
            if (validators[i].Index < 0 || (i > 0 && validators[i].Index <= validators[i - 1].Index))
                throw new ArgumentException("validators are not in ascending order", nameof(validators));
        }

        if (validators[^1].Index >= validators.Length)
            _validators = validators;
    }

    /// <summary>A committee, without a chain, of 1 to <see cref="MaxSize"/> validators, for computing thresholds.</summary>
    public static Committee Of(string protocol, int size) =>
        new(default, Epoch.Genesis, size) { Resilience = ProtocolRules.ResilienceOf(protocol) };

    /// <summary>The committee's chain.</summary>
    public ChainId Chain { get; }

    /// <summary>The committee's epoch.</summary>
    public Epoch Epoch { get; }

    /// <summary>n, the number of validators.</summary>
    public int Size { get; }

    /// <summary>The protocol's fault tolerance (<see cref="ProtocolRules.ResilienceOf"/>).</summary>
    public Resilience Resilience { get; init; }

    /// <summary>f, the tolerated Byzantine validators.</summary>
    public int MaxFaulty => Resilience == Resilience.OneFifth ? (Size + 1) / 5 : (Size - 1) / 3;

    /// <summary>n-f, the signers of a certificate.</summary>
    public int Quorum => Size - MaxFaulty;

    /// <summary>f+1, enough to include an honest replica.</summary>
    public int OneHonest => MaxFaulty + 1;

    /// <summary>
    /// The equal answers that convince a client, which other comments call f+1. They are two even if f is 0, because a liar may hide
    /// the later, larger epochs. That costs no commit: if f is 0, a commit needs all validators.
    /// </summary>
    public int MinWitnesses => Math.Max(OneHonest, Math.Min(2, Size));

    /// <summary>All validators, in order.</summary>
    public IEnumerable<ReplicaId> Validators => _validators.IsEmpty ? Enumerable.Range(0, Size).Select(i => new ReplicaId(i)) : _validators;

    /// <inheritdoc cref="ProtocolLimits.HistoryId"/>
    internal Digest HistoryId { get; init; }

    internal SigningScope Scope => new(Chain, HistoryId);

    /// <summary>Whether <paramref name="replica"/> is a validator.</summary>
    public bool Contains(ReplicaId replica) => PositionOf(replica) >= 0;

    /// <summary>A validator's position; negative for non-validators.</summary>
    public int PositionOf(ReplicaId replica)
    {
        if (_validators.IsEmpty)
            return (uint)replica.Index < (uint)Size ? replica.Index : -1;
        return _validators.BinarySearch(replica);
    }

    /// <summary>The validator at a position, 0 to n-1.</summary>
    public ReplicaId ValidatorAt(int position) => _validators.IsEmpty ? new ReplicaId(position) : _validators[position];

    public bool Equals(Committee? other) =>
        other is not null && Chain == other.Chain && Epoch == other.Epoch && Size == other.Size && Resilience == other.Resilience
        && HistoryId == other.HistoryId && _validators.SequenceEqual(other._validators);

    public override int GetHashCode() => HashCode.Combine(Chain, Epoch, Size);
}
