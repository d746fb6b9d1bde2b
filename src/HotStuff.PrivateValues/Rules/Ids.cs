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

    private static readonly SearchValues<char> Digits = SearchValues.Create("0123456789abcdef");

    public static bool IsMember(string? id) => id is { Length: 2 * MemberBytes } && !id.AsSpan().ContainsAnyExcept(Digits);

    /// <summary>It starts with the time, so that the replicas add new rows next to each other.</summary>
    public static Guid NewPack(HostRuntime runtime)
    {
        Span<byte> bytes = stackalloc byte[Bytes];
        BinaryPrimitives.WriteInt64BigEndian(bytes, runtime.Time.GetUtcNow().ToUnixTimeMilliseconds() << 16);
        runtime.FillRandom(bytes[8..]);
        return PackFrom(bytes);
    }

    public static Guid PackFrom(Span<byte> bytes)
    {
        BinaryPrimitives.WriteUInt16BigEndian(bytes[6..], Mark);
        return PackOf(Read(bytes));
    }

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
