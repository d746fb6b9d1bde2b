using System.Runtime.CompilerServices;

namespace HotStuff.Curves;

/// <summary>Public keys of a dealt group. Any set of shares that reaches the threshold yields a signature under the group key.</summary>
/// <remarks>Signatures are unique: every set of shares yields the same one.</remarks>
[SkipLocalsInit]
internal sealed class ThresholdKeys : ParticipantKeys
{
    /// <summary>Maximum group size.</summary>
    public const int MaxParticipants = 255;

    private readonly SignerSetCache<LagrangeCoefficients> _coefficients = new(participants => new LagrangeCoefficients(participants));

    /// <summary>Computes the share keys of participants 1 to <paramref name="participants"/> from the dealer's commitments.</summary>
    public ThresholdKeys(FeldmanCommitments commitments, int participants)
        : this(commitments, [.. Enumerable.Range(1, participants).Select(commitments.ShareKey)], check: false)
    {
    }

    /// <summary>Checks published share keys against the commitments. Participant i's key is at index i - 1.</summary>
    /// <exception cref="ArgumentException">A key does not match, or there are fewer than the threshold.</exception>
    public ThresholdKeys(FeldmanCommitments commitments, IReadOnlyList<BlsPublicKey> shareKeys)
        : this(commitments, [.. shareKeys], check: true)
    {
    }

    private ThresholdKeys(FeldmanCommitments commitments, BlsPublicKey[] shareKeys, bool check)
        : base(shareKeys, commitments.Threshold, MaxParticipants)
    {
        for (var i = 0; check && i < shareKeys.Length; i++)
        {
            if (!commitments.Verify(i + 1, shareKeys[i]))
                throw new ArgumentException(
                    $"the key of participant {i + 1} does not agree with the dealer's commitments", nameof(shareKeys));
        }

        GroupKey = commitments.GroupKey;
    }

    /// <summary>Verification key of combined signatures.</summary>
    public BlsPublicKey GroupKey { get; }

    /// <summary>Verifies a group signature of 48 or 96 bytes.</summary>
    public bool Verify(in HashedMessage message, ReadOnlySpan<byte> signature) => GroupKey.Verify(message, signature);

    private protected override void Combine(ReadOnlySpan<int> participants, ReadOnlySpan<Point<Fp>> shares, out Point<Fp> combined) =>
        _coefficients.Of(participants).Combine(shares, out combined);

    private protected override BlsPublicKey CombinedKey(ReadOnlySpan<int> participants) => GroupKey;
}
