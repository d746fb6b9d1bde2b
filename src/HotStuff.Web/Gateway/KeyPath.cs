using System.Globalization;
using HotStuff.StateMachine;

namespace HotStuff.Web;

/// <summary>Reads a key from the raw path after <c>/kv/</c>, one byte per <c>%xx</c>.</summary>
/// <remarks>
/// The decoded path confuses slashes with encoded ones, and holds only text. The server rejects byte 0 in paths, so <c>/kv?key=%00</c>
/// works too.
/// </remarks>
internal static class KeyPath
{
    private const string Prefix = "/kv/";
    private const string Parameter = "key=";

    /// <summary>Returns 1 to <see cref="KeyValueCommand.MaxKeyBytes"/> bytes, or null.</summary>
    public static byte[]? TryRead(string rawTarget)
    {
        var end = rawTarget.IndexOf('?', StringComparison.Ordinal);
        var path = end < 0 ? rawTarget : rawTarget[..end];
        if (path is "/kv" or Prefix)
            return end < 0 ? null : InQuery(rawTarget[(end + 1)..]);
        return path.StartsWith(Prefix, StringComparison.Ordinal) ? Decode(path.AsSpan(Prefix.Length)) : null;
    }

    private static byte[]? InQuery(string query) =>
        query.Split('&').FirstOrDefault(part => part.StartsWith(Parameter, StringComparison.Ordinal)) is { } part
            ? Decode(part.AsSpan(Parameter.Length))
            : null;

    private static byte[]? Decode(ReadOnlySpan<char> encoded)
    {
        var key = new List<byte>(encoded.Length);
        for (var i = 0; i < encoded.Length; i++)
        {
            var sign = encoded[i];
            if (!char.IsAscii(sign))
                return null;
            if (sign != '%')
            {
                key.Add((byte)sign);
                continue;
            }

            if (encoded.Length - i < 3
                || !byte.TryParse(encoded.Slice(i + 1, 2), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var value))
                return null;
            key.Add(value);
            i += 2;
        }

        return key.Count is >= 1 and <= KeyValueCommand.MaxKeyBytes ? [.. key] : null;
    }
}
