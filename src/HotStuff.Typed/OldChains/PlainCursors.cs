using System.Security.Cryptography;

namespace HotStuff.Typed;

/// <summary>The cursors before typed format 6, which show their key.</summary>
internal static class PlainCursors
{
    private const int TagBytes = 4;

    public static byte[] Write(EntryRange range, byte[] key) => [.. TagOf(range), .. key.AsSpan(range.Prefix.Length)];

    public static byte[]? Read(EntryRange range, ReadOnlySpan<byte> cursor) =>
        cursor.StartsWith(TagOf(range)) ? [.. range.Prefix, .. cursor[TagBytes..]] : null;

    private static byte[] TagOf(EntryRange range) => SHA256.HashData(range.Order)[..TagBytes];
}
