using System.Runtime.CompilerServices;
using System.Security.Cryptography;

namespace HotStuff.Curves;

/// <summary>
/// Generates group keys by secret sharing (Shamir, 1979). The dealer is trusted to erase the secret, which is never needed again. The
/// commitments make everything else publicly verifiable.
/// </summary>
[SkipLocalsInit]
internal static class ThresholdDealer
{
    /// <summary>Deals shares of a new secret.</summary>
    /// <param name="threshold">Shares per signature, from 1 to <paramref name="participants"/>. Fewer reveal nothing.</param>
    /// <param name="participants">Number of shares, up to <see cref="ThresholdKeys.MaxParticipants"/>, numbered from 1.</param>
    /// <param name="random">Random source; the system's when null.</param>
    public static ThresholdDeal Deal(int threshold, int participants, RandomNumberGenerator? random = null)
    {
        using var polynomial = SecretPolynomial.Draw(threshold, participants, random);
        return new ThresholdDeal([.. Enumerable.Range(1, participants).Select(polynomial.Share)], polynomial.Commit());
    }
}

/// <summary>A dealer's output. Disposing clears the shares.</summary>
/// <param name="Shares">The share of participant i at index i - 1.</param>
/// <param name="Commitments">The public commitments.</param>
internal sealed record ThresholdDeal(IReadOnlyList<BlsSecretKey> Shares, FeldmanCommitments Commitments) : IDisposable
{
    /// <summary>The group's public keys.</summary>
    public ThresholdKeys Keys() => new(Commitments, Shares.Count);

    public void Dispose()
    {
        foreach (var share in Shares)
            share.Dispose();
    }
}
