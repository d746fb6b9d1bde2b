using System.Runtime.CompilerServices;

namespace HotStuff.Curves;

/// <summary>
/// Independently generated public keys for multi-signatures (Boldyreva, 2003). The sum of signatures over one message verifies with the sum
/// of the keys, so verifiers must know the signers.
/// </summary>
/// <remarks>
/// Sound only with proofs of possession (Ristenpart, Yilek, 2007): otherwise a rogue key can cancel the others. Aggregate keys and their
/// pairing lines (about 17 KB) are cached for up to 256 signer sets.
/// </remarks>
[SkipLocalsInit]
internal sealed class MultiSignatureKeys : ParticipantKeys
{
    /// <summary>Maximum group size.</summary>
    public const int MaxParticipants = 256;

    private readonly Point<Fp2> _sumOfAll;
    private readonly SignerSetCache<BlsPublicKey?> _sums;

    /// <summary>Imports published keys.</summary>
    /// <param name="keys">Participant i's key at index i - 1. Each must have passed <see cref="BlsPublicKey.VerifyPossession"/>.</param>
    /// <param name="threshold">The number of shares needed for a signature.</param>
    /// <exception cref="ArgumentException">There are fewer keys than the threshold, or more than <see cref="MaxParticipants"/>.</exception>
    public MultiSignatureKeys(IEnumerable<BlsPublicKey> keys, int threshold)
        : base([.. keys], threshold, MaxParticipants)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(threshold, 1);
        _sumOfAll = Point<Fp2>.Infinity;
        for (var participant = 1; participant <= Participants; participant++)
            Point<Fp2>.Add(_sumOfAll, PointOf(participant), out _sumOfAll);
        _sums = new SignerSetCache<BlsPublicKey?>(SumOfKeys);
    }

    /// <summary>
    /// Verifies a 48- or 96-byte aggregate signature. Returns false unless the participants are distinct, in ascending order, and exactly
    /// as many as the threshold.
    /// </summary>
    public bool Verify(in HashedMessage message, ReadOnlySpan<int> participants, ReadOnlySpan<byte> signature) =>
        IsSignerSet(participants) && _sums.Of(participants) is { } key && key.Verify(message, signature);

    private protected override void Combine(ReadOnlySpan<int> participants, ReadOnlySpan<Point<Fp>> shares, out Point<Fp> combined)
    {
        combined = shares[0];
        foreach (ref readonly var share in shares[1..])
            Point<Fp>.Add(combined, share, out combined);
    }

    private protected override BlsPublicKey? CombinedKey(ReadOnlySpan<int> participants) => _sums.Of(participants);

    private bool IsSignerSet(ReadOnlySpan<int> participants)
    {
        var previous = 0;
        foreach (var participant in participants)
        {
            if (participant <= previous)
                return false;
            previous = participant;
        }

        return participants.Length == Threshold && previous <= Participants;
    }

    /// <summary>
    /// Sums the signers' keys by subtracting the absent keys from the total, since those are the minority. Null if the sum is infinity.
    /// </summary>
    private BlsPublicKey? SumOfKeys(ReadOnlySpan<int> participants)
    {
        var sum = _sumOfAll;
        var current = 0;
        for (var participant = 1; participant <= Participants; participant++)
        {
            if (current < participants.Length && participants[current] == participant)
            {
                current++;
                continue;
            }

            Point<Fp2>.Neg(PointOf(participant), out var absent);
            Point<Fp2>.Add(sum, absent, out sum);
        }

        return Point<Fp2>.IsInfinity(sum) ? null : BlsPublicKey.FromPoint(sum);
    }

    private Point<Fp2> PointOf(int participant) => Point<Fp2>.From(ShareKey(participant).Point);
}
