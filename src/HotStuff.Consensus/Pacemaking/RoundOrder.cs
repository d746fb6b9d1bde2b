using System.Buffers.Binary;
using System.Security.Cryptography;

namespace HotStuff.Consensus;

/// <summary>
/// Shuffles the validators by hash for each round of n views. This separates one site's replicas, and no faulty set is worst-case in every
/// round.
/// </summary>
/// <remarks>Thread-safe: cached rounds are immutable and may be computed twice.</remarks>
internal sealed class RoundOrder(Committee committee)
{
    // Indexed by round parity.
    private readonly Round?[] _latest = new Round?[2];

    public int PlaceOf(View view) => (int)(view.Number % committee.Size);

    public IReadOnlyList<ReplicaId> Of(View view)
    {
        var number = view.Number / committee.Size;
        var place = number & 1;
        if (_latest[place] is { } known && known.Number == number)
            return known.Order;
        var round = new Round(number, [.. committee.Members.OrderBy(replica => Rank(number, replica)).ThenBy(replica => replica)]);
        _latest[place] = round;
        return round.Order;
    }

    private static ulong Rank(long round, ReplicaId replica)
    {
        Span<byte> input = stackalloc byte[64];
        var writer = new CanonicalWriter(input);
        writer.Tag("hotstuff/round-order/1"u8);
        writer.Int64(round);
        writer.Int32(replica.Index);
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(input[..writer.Length], hash);
        return BinaryPrimitives.ReadUInt64BigEndian(hash);
    }

    private sealed record Round(long Number, ReplicaId[] Order);
}
