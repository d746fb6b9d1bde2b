using System.Buffers;
using System.Runtime.CompilerServices;

namespace HotStuff.Curves;

/// <summary>
/// Public keys of a threshold group. Verifies and combines shares, and identifies invalid ones. Thread-safe; never throws on peer input.
/// </summary>
[SkipLocalsInit]
internal abstract class ParticipantKeys
{
    private readonly BlsPublicKey[] _shareKeys;
    private readonly bool[] _suspects;

    private protected ParticipantKeys(BlsPublicKey[] shareKeys, int threshold, int mostParticipants)
    {
        if (shareKeys.Length > mostParticipants || shareKeys.Length < threshold)
            throw new ArgumentException(
                $"{shareKeys.Length} keys for a threshold of {threshold}; "
                + $"the number of keys must be between the threshold and {mostParticipants}",
                nameof(shareKeys));

        Threshold = threshold;
        _shareKeys = shareKeys;
        _suspects = new bool[shareKeys.Length];
    }

    /// <summary>The number of shares needed for a signature.</summary>
    public int Threshold { get; }

    /// <summary>Group size. Participants are numbered from 1.</summary>
    public int Participants => _shareKeys.Length;

    /// <summary>Returns a participant's public share key.</summary>
    public BlsPublicKey ShareKey(int participant)
    {
        CheckParticipant(participant, Participants);
        return _shareKeys[participant - 1];
    }

    /// <summary>Whether a participant has sent an invalid share that made a combination fail.</summary>
    public bool IsSuspect(int participant)
    {
        CheckParticipant(participant, Participants);
        return Volatile.Read(ref _suspects[participant - 1]);
    }

    /// <summary>Verifies one share.</summary>
    public bool VerifyShare(in HashedMessage message, ThresholdShare share) =>
        share.Participant >= 1
        && share.Participant <= Participants
        && _shareKeys[share.Participant - 1].Verify(message, share.Signature.Span);

    /// <summary>
    /// Combines shares optimistically, verifying only the result. On failure, identifies the invalid shares. Later shares from their
    /// signers are verified before use.
    /// </summary>
    /// <param name="message">The signed message.</param>
    /// <param name="shares">Shares of distinct participants. The first <see cref="Threshold"/> are combined, in participant order.</param>
    /// <param name="signature">Receives the signature: 48 bytes, or 96 for the uncompressed form.</param>
    /// <param name="bad">Receives the signers of invalid shares.</param>
    /// <returns>True if and only if <paramref name="bad"/> stays empty.</returns>
    /// <exception cref="ArgumentException">There are too few shares, or a participant is repeated or unknown.</exception>
    public bool TryCombine(in HashedMessage message, ReadOnlySpan<ThresholdShare> shares, Span<byte> signature, ICollection<int> bad)
    {
        CheckSigners(shares);
        VerifySuspects(message, shares, bad);
        if (bad.Count == 0 && TryCombineFirst(message, shares, signature))
            return true;

        ShareBlame.Find(this, message, shares, bad);
        foreach (var participant in bad)
            Volatile.Write(ref _suspects[participant - 1], true);
        return bad.Count > 0
            ? false
            : throw new InvalidOperationException("all shares are valid but their combination is not: the keys do not belong to one group");
    }

    internal static void CheckParticipant(int participant, int participants)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(participant, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(participant, participants);
    }

    /// <summary>Combines shares into one signature. The participants must be distinct and in ascending order.</summary>
    private protected abstract void Combine(ReadOnlySpan<int> participants, ReadOnlySpan<Point<Fp>> shares, out Point<Fp> combined);

    /// <summary>The combination's verification key; null if the keys cancel.</summary>
    private protected abstract BlsPublicKey? CombinedKey(ReadOnlySpan<int> participants);

    /// <summary>Combines the first shares, as many as the threshold; false if one is malformed or the result is invalid.</summary>
    private bool TryCombineFirst(in HashedMessage message, ReadOnlySpan<ThresholdShare> shares, Span<byte> signature)
    {
        Span<int> indices = stackalloc int[Threshold];
        Span<int> participants = stackalloc int[Threshold];
        for (var i = 0; i < Threshold; i++)
        {
            indices[i] = i;
            participants[i] = shares[i].Participant;
        }

        participants.Sort(indices);
        var points = ArrayPool<Point<Fp>>.Shared.Rent(Threshold);
        try
        {
            for (var i = 0; i < Threshold; i++)
            {
                if (!BlsSignature.TryRead(shares[indices[i]].Signature.Span, out var point))
                    return false;
                points[i] = Point<Fp>.From(point);
            }

            Combine(participants, points.AsSpan(0, Threshold), out var combined);
            return !Point<Fp>.IsInfinity(combined)
                && G1.IsInSubgroup(combined)
                && CombinedKey(participants) is { } key
                && key.Verify(message, combined)
                && BlsSignature.TryWrite(combined, signature);
        }
        finally
        {
            ArrayPool<Point<Fp>>.Shared.Return(points);
        }
    }

    private void VerifySuspects(in HashedMessage message, ReadOnlySpan<ThresholdShare> shares, ICollection<int> bad)
    {
        foreach (var share in shares)
        {
            if (IsSuspect(share.Participant) && !VerifyShare(message, share))
                bad.Add(share.Participant);
        }
    }

    private void CheckSigners(ReadOnlySpan<ThresholdShare> shares)
    {
        if (shares.Length < Threshold)
            throw new ArgumentException($"{shares.Length} shares, {Threshold} are needed", nameof(shares));
        Span<bool> seen = stackalloc bool[Participants + 1];
        seen.Clear();
        foreach (var share in shares)
        {
            if (share.Participant < 1 || share.Participant > Participants || seen[share.Participant])
                throw new ArgumentException($"participant {share.Participant} is unknown or appears twice", nameof(shares));
            seen[share.Participant] = true;
        }
    }
}
