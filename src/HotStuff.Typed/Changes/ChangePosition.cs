using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;

namespace HotStuff.Typed;

/// <summary>
/// A place in the change feed. Unlike a number, it also identifies the history, so a subscriber notices when the chain was restored from a
/// backup. Store it as text, such as <c>17-5c1f09a7e2b4d633</c>. The default value is the start of the feed.
/// </summary>
public readonly record struct ChangePosition
{
    internal ChangePosition(long number, long history)
    {
        Number = number;
        History = history;
    }

    /// <summary>The <see cref="Change.Number"/> of the change.</summary>
    public long Number { get; }

    /// <summary>A digest of the change. 0 matches every history, so callers get it only for the start of the feed.</summary>
    internal long History { get; }

    /// <summary>Reads the text of a position.</summary>
    /// <exception cref="FormatException">The text is not a position. A plain number other than 0 is none.</exception>
    public static ChangePosition Parse(string text) => TryParse(text, out var position)
        ? position
        : throw new FormatException(
            "A position is 0, or the number of a change, a hyphen and 16 hexadecimal digits. "
            + $"A plain number does not identify the history: convert it once with {nameof(TypedClient.PositionOfAsync)}.");

    /// <summary>Reads the text of a position; false if it is none.</summary>
    public static bool TryParse(string? text, out ChangePosition position)
    {
        position = text?.Split('-') is [var digits, { Length: 16 } digest]
            && long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0
            && long.TryParse(digest, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var history) && history != 0
            ? new ChangePosition(number, history)
            : default;
        return position != default || text == "0";
    }

    /// <summary>The text that <see cref="Parse"/> reads.</summary>
    public override string ToString() => History == 0
        ? Number.ToString(CultureInfo.InvariantCulture)
        : string.Create(CultureInfo.InvariantCulture, $"{Number}-{History:x16}");

    /// <summary>A stored change has its block's time, and in format 2 its block's digest, so another history has other bytes.</summary>
    internal static long HistoryOf(ReadOnlySpan<byte> storedChange)
    {
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(storedChange, digest);
        return BinaryPrimitives.ReadInt64BigEndian(digest) | 1;
    }
}
