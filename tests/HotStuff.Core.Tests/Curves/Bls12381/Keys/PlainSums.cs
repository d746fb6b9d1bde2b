namespace HotStuff.Curves;

/// <summary>Sums of keys and signatures, to check the faster ones of a quorum against, and to forge with.</summary>
internal static class PlainSums
{
    extension(BlsPublicKey)
    {
        public static BlsPublicKey Aggregate(IEnumerable<BlsPublicKey> keys)
        {
            var sum = Point<Fp2>.Infinity;
            foreach (var key in keys)
                Point<Fp2>.Add(sum, Point<Fp2>.From(key.Point), out sum);
            return BlsPublicKey.FromPoint(sum);
        }
    }

    extension(BlsSignature)
    {
        public static bool TryAggregate(IEnumerable<ReadOnlyMemory<byte>> signatures, Span<byte> aggregate)
        {
            var sum = Point<Fp>.Infinity;
            foreach (var signature in signatures)
            {
                if (!BlsSignature.TryRead(signature.Span, out var point))
                    return false;
                Point<Fp>.Add(sum, Point<Fp>.From(point), out sum);
            }

            return BlsSignature.TryWrite(sum, aggregate);
        }
    }
}
