using System.Runtime.CompilerServices;

namespace HotStuff.Curves;

/// <summary>
/// Proactive share refresh (Herzberg, Jarecki, Krawczyk, Yung, Crypto 1995): participants add shares of zero to their shares. A polynomial
/// that vanishes at zero is x q(x). Dealers deal q, one degree lower, so they cannot share any other secret.
/// </summary>
[SkipLocalsInit]
internal static class ShareRefresh
{
    /// <summary>
    /// Commits to f(x) + x q(x), given the group's f and the dealt q. Null if a coefficient is zero, which is negligibly likely.
    /// </summary>
    public static FeldmanCommitments? Refresh(FeldmanCommitments group, FeldmanCommitments dealt)
    {
        if (dealt.Threshold != group.Threshold - 1)
            throw new ArgumentException($"{dealt.Threshold} commitments; {group.Threshold - 1} are needed", nameof(dealt));
        var sums = new BlsPublicKey[group.Threshold];
        sums[0] = group.GroupKey;
        for (var i = 1; i < sums.Length; i++)
        {
            Point<Fp2>.Add(Point<Fp2>.From(group.Coefficients[i].Point), Point<Fp2>.From(dealt.Coefficients[i - 1].Point), out var sum);
            if (Point<Fp2>.IsInfinity(sum))
                return null;
            sums[i] = BlsPublicKey.FromPoint(sum);
        }

        return new FeldmanCommitments(sums);
    }

    /// <summary>Computes f(i) + i q(i) from share f(i) and dealt q(i), for participant i from 1; null if zero.</summary>
    public static BlsSecretKey? Refresh(BlsSecretKey share, int participant, BlsSecretKey dealt) =>
        BlsSecretKey.TrySum(Enumerable.Repeat(dealt, participant).Prepend(share));
}
