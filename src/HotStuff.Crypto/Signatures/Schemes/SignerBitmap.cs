using HotStuff.Consensus;

namespace HotStuff.Signatures;

/// <summary>
/// A signer set in ceil(n/8) bytes. Bit i, least significant first, stands for validator position i. Exactly a quorum of bits is set, all
/// below n. The encoding is thus canonical and excludes duplicate signers.
/// </summary>
internal static class SignerBitmap
{
    public static int SizeOf(Committee committee) => (committee.Size + 7) / 8;

    public static byte[] Of(Committee committee, IEnumerable<ReplicaId> signers)
    {
        var bitmap = new byte[SizeOf(committee)];
        foreach (var signer in signers)
        {
            var position = committee.PositionOf(signer);
            bitmap[position / 8] |= (byte)(1 << (position % 8));
        }

        return bitmap;
    }

    /// <summary>Returns the signers in validator order; null unless exactly a quorum. The caller checks the length.</summary>
    public static IReadOnlyList<ReplicaId>? TryRead(Committee committee, ReadOnlySpan<byte> bitmap)
    {
        var signers = new List<ReplicaId>(committee.Quorum);
        for (var i = 0; i < 8 * bitmap.Length; i++)
        {
            if ((bitmap[i / 8] & (1 << (i % 8))) == 0)
                continue;
            if (i >= committee.Size)
                return null;
            signers.Add(committee.ValidatorAt(i));
        }

        return signers.Count == committee.Quorum ? signers : null;
    }
}
