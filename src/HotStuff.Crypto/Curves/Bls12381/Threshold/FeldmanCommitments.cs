using System.Runtime.CompilerServices;

namespace HotStuff.Curves;

/// <summary>
/// Public commitments to a polynomial f: the generator times each coefficient (Feldman, 1987). They determine all public share keys, and
/// show that the shares lie on one polynomial of degree threshold - 1. Immutable.
/// </summary>
[SkipLocalsInit]
internal sealed class FeldmanCommitments
{
    private readonly BlsPublicKey[] _coefficients;

    /// <summary>
    /// Takes one commitment per coefficient, at least one; their number is the threshold. The first, for the constant term, is the group
    /// key.
    /// </summary>
    public FeldmanCommitments(IEnumerable<BlsPublicKey> coefficients)
    {
        _coefficients = [.. coefficients];
        if (_coefficients.Length is 0 or > ThresholdKeys.MaxParticipants)
            throw new ArgumentException(
                $"{_coefficients.Length} commitments; from 1 to {ThresholdKeys.MaxParticipants} are possible", nameof(coefficients));
    }

    /// <summary>The number of shares needed for a signature.</summary>
    public int Threshold => _coefficients.Length;

    /// <summary>The commitments, to store or to send.</summary>
    public IReadOnlyList<BlsPublicKey> Coefficients => _coefficients;

    /// <summary>Verification key of combined signatures.</summary>
    public BlsPublicKey GroupKey => _coefficients[0];

    /// <summary>
    /// Sums the commitments of several dealers; each participant sums its shares likewise (Pedersen, 1991). The caller must keep dealers
    /// from seeing the others' commitments before fixing their own, or one dealer could choose the sum.
    /// </summary>
    /// <returns>Null if a sum is infinity, which indicates deliberate cancellation.</returns>
    /// <exception cref="ArgumentException">There are no dealers, or their thresholds differ.</exception>
    public static FeldmanCommitments? TrySum(IReadOnlyCollection<FeldmanCommitments> dealers)
    {
        if (dealers.Select(dealer => dealer.Threshold).Distinct().Count() != 1)
            throw new ArgumentException("no commitments, or commitments of different thresholds", nameof(dealers));

        var sums = new Point<Fp2>[dealers.First().Threshold];
        Array.Fill(sums, Point<Fp2>.Infinity);
        foreach (var dealer in dealers)
        {
            for (var i = 0; i < sums.Length; i++)
                Point<Fp2>.Add(sums[i], Point<Fp2>.From(dealer._coefficients[i].Point), out sums[i]);
        }

        return Array.Exists(sums, sum => Point<Fp2>.IsInfinity(sum))
            ? null
            : new FeldmanCommitments(sums.Select(sum => BlsPublicKey.FromPoint(sum)));
    }

    /// <summary>The public share key of a participant: the generator times f(participant).</summary>
    /// <param name="participant">From 1 to <see cref="ThresholdKeys.MaxParticipants"/>.</param>
    public BlsPublicKey ShareKey(int participant) => BlsPublicKey.FromPoint(Evaluate(participant));

    /// <summary>Whether <paramref name="key"/> is the participant's public share key.</summary>
    public bool Verify(int participant, BlsPublicKey key) => Point<Fp2>.Equal(Evaluate(participant), Point<Fp2>.From(key.Point));

    /// <summary>Verifies a participant's dealt secret share.</summary>
    public bool Verify(int participant, BlsSecretKey share) => Verify(participant, share.ToPublicKey());

    /// <summary>
    /// Computes the generator times f(participant) by Horner's rule, with double-and-add by the small participant number.
    /// </summary>
    private Point<Fp2> Evaluate(int participant)
    {
        ThresholdKeys.CheckParticipant(participant, ThresholdKeys.MaxParticipants);
        var sum = Point<Fp2>.From(_coefficients[^1].Point);
        for (var i = _coefficients.Length - 2; i >= 0; i--)
        {
            var multiple = sum;
            for (var bit = int.Log2(participant) - 1; bit >= 0; bit--)
            {
                Point<Fp2>.Double(multiple, out multiple);
                if ((participant >> bit & 1) != 0)
                    Point<Fp2>.Add(multiple, sum, out multiple);
            }

            Point<Fp2>.Add(multiple, Point<Fp2>.From(_coefficients[i].Point), out sum);
        }

        return sum;
    }
}
