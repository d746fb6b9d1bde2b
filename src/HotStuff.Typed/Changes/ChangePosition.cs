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

    /// <summary>A digest of the change; 0 matches every history.</summary>
    internal long History { get; }

    /// <summary>Reads the text of a position, or a plain change number.</summary>
    /// <exception cref="FormatException">The text is neither.</exception>
    public static ChangePosition Parse(string text) => TryParse(text, out var position)
        ? position
        : throw new FormatException("A position is the number of a change, optionally followed by a hyphen and 16 hexadecimal digits.");

    /// <summary>Reads the text of a position, or a plain change number; false if the text is neither.</summary>
    public static bool TryParse(string? text, out ChangePosition position)
    {
        var parts = (text ?? "").Split('-', 2);
        var history = 0L;
        var isValid = long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && (parts is [_] || (number > 0 && parts[1].Length == 16
                && long.TryParse(parts[1], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out history)));
        position = isValid ? new ChangePosition(number, history) : default;
        return isValid;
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
