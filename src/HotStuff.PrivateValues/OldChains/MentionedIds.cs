using System.Buffers.Text;
using System.Text;

namespace HotStuff.PrivateValues;

/// <summary>
/// Finds the ids of values anywhere in a command's JSON: in any text, such as XML or more JSON, and in Base64, which a byte array is too.
/// It searches for the <see cref="Ids.Mark"/>, so other ids cost no table operation. It is part of typed format 5.
/// </summary>
internal static class MentionedIds
{
    private const int IdLength = 36;
    private const int MarkAt = 13;

    private static readonly byte[] Mark = Encoding.ASCII.GetBytes($"-{Ids.Mark:x4}-");

    // Base64 encodes groups of three bytes, and one of these three parts of the mark is such a group.
    private static readonly byte[][] EncodedMarks =
        [.. Enumerable.Range(0, 3).Select(shift => Encoding.ASCII.GetBytes(Convert.ToBase64String(Mark, shift, 3)))];

    public static IEnumerable<Guid> In(ReadOnlySpan<byte> json)
    {
        List<Guid>? ids = null;
        for (var at = Next(json, Mark, -1); at >= 0; at = Next(json, Mark, at))
        {
            if (at >= MarkAt)
                Add(json[(at - MarkAt)..]);
        }

        Span<byte> text = stackalloc byte[IdLength];
        for (var shift = 0; shift < EncodedMarks.Length; shift++)
        {
            for (var at = Next(json, EncodedMarks[shift], -1); at >= 0; at = Next(json, EncodedMarks[shift], at))
            {
                for (var i = 0; i < IdLength; i++)
                    text[i] = DecodedAt(json, (6L * at) + (8 * (i - MarkAt - shift)));
                Add(text);
            }
        }

        return ids?.Distinct() ?? [];

        void Add(ReadOnlySpan<byte> start)
        {
            if (Utf8Parser.TryParse(start, out Guid id, out _))
                (ids ??= []).Add(id);
        }
    }

    private static int Next(ReadOnlySpan<byte> json, byte[] pattern, int after) =>
        json[(after + 1)..].IndexOf(pattern) is >= 0 and var found ? after + 1 + found : -1;

    /// <summary>The byte at a position in bits, where each character has six.</summary>
    private static byte DecodedAt(ReadOnlySpan<byte> base64, long bit)
    {
        var at = (int)(bit / 6);
        return bit < 0 || at + 1 >= base64.Length
            ? default
            : (byte)(((BitsOf(base64[at]) << 6) | BitsOf(base64[at + 1])) >> (int)(4 - (bit % 6)));
    }

    // The other two digits have several spellings. An id can only end in one, and then has its first two bits, which are set in both.
    private static int BitsOf(byte character) =>
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"u8.IndexOf(character) is >= 0 and var bits ? bits : 0b111111;
}
