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
        : base([.. Enumerable.Range(1, participants).Select(commitments.ShareKey)], commitments.Threshold, MaxParticipants) =>
        GroupKey = commitments.GroupKey;

    /// <summary>Verification key of combined signatures.</summary>
    public BlsPublicKey GroupKey { get; }

    /// <summary>Verifies a group signature of 48 or 96 bytes.</summary>
    public bool Verify(in HashedMessage message, ReadOnlySpan<byte> signature) => GroupKey.Verify(message, signature);

    private protected override void Combine(ReadOnlySpan<int> participants, ReadOnlySpan<Point<Fp>> shares, out Point<Fp> combined) =>
        _coefficients.Of(participants).Combine(shares, out combined);

    private protected override BlsPublicKey CombinedKey(ReadOnlySpan<int> participants) => GroupKey;
}
