using System.Buffers;
using System.Buffers.Binary;

namespace HotStuff.PrivateValues;

/// <summary>
/// The ids of members and values. Up to 256 values that are shared together form a pack, and their ids differ only in the last byte. A pack
/// has one timer on the chain, and one file at each holder.
/// </summary>
internal static class Ids
{
    public const int Bytes = 16;
    public const int MemberBytes = 32;
    public const int PerPack = 256;

    /// <summary>The third group of each value's id. Its first digit is the version of custom UUIDs, which random ones never have.</summary>
    public const ushort Mark = 0x8e5f;

    private const int HistoryAt = 8;

    private static readonly SearchValues<char> Digits = SearchValues.Create("0123456789abcdef");

    public static bool IsMember(string? id) => id is { Length: 2 * MemberBytes } && !id.AsSpan().ContainsAnyExcept(Digits);

    /// <summary>It starts with the time, so that the replicas add new rows next to each other.</summary>
    public static Guid NewPack(HostRuntime runtime, IHotStuffClient chain)
    {
        Span<byte> bytes = stackalloc byte[Bytes];
        BinaryPrimitives.WriteInt64BigEndian(bytes, runtime.Time.GetUtcNow().ToUnixTimeMilliseconds() << 16);
        runtime.FillRandom(bytes[8..]);
        return PackFrom(bytes, chain);
    }

    public static Guid PackFrom(Span<byte> bytes, IHotStuffClient chain)
    {
        if (ClientCapabilities.Of(chain).Limits()?.SessionMark is { } history and not 0)
            BinaryPrimitives.WriteUInt32BigEndian(bytes[HistoryAt..], (uint)history);
        BinaryPrimitives.WriteUInt16BigEndian(bytes[6..], Mark);
        return PackOf(Read(bytes));
    }

    /// <summary>
    /// After a restore, a new id names the chain's history. Otherwise a sender could register the id of a lost value again, and erase it,
    /// to destroy the copies that its readers have set aside.
    /// </summary>
    public static bool IsOfHistory(Guid id, ulong history) =>
        history == 0 || BinaryPrimitives.ReadUInt32BigEndian(BytesOf(id).AsSpan(HistoryAt)) == (uint)history;

    public static Guid PackOf(Guid id) => InPack(id, 0);

    public static int IndexOf(Guid id) => BytesOf(id)[^1];

    public static Guid InPack(Guid pack, int index)
    {
        Span<byte> bytes = stackalloc byte[Bytes];
        pack.TryWriteBytes(bytes, bigEndian: true, out _);
        bytes[^1] = (byte)index;
        return Read(bytes);
    }

    public static byte[] BytesOf(Guid id) => id.ToByteArray(bigEndian: true);

    public static Guid Read(ReadOnlySpan<byte> bytes) => new(bytes[..Bytes], bigEndian: true);
}
