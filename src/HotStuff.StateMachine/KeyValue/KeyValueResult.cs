namespace HotStuff.StateMachine;

/// <summary>First byte of a <see cref="KeyValueStore"/> result.</summary>
public enum KeyValueStatus : byte
{
    /// <summary>Success without a value. An empty result means the same.</summary>
    Ok = 0,

    /// <summary>The requested or computed value.</summary>
    Value = 1,

    /// <summary>The requested entries.</summary>
    Entries = 2,

    /// <summary>The key has no value.</summary>
    NotFound = 3,

    /// <summary>The value differs from the expected one; the result holds it.</summary>
    Mismatch = 4,

    /// <summary>The value is not a 64-bit signed integer in decimal digits.</summary>
    NotANumber = 5,

    /// <summary>The sum does not fit 64 bits.</summary>
    Overflow = 6,

    /// <summary>The command is malformed, or a query tries to write.</summary>
    BadCommand = 7,

    /// <summary>Nothing was written, because the member would exceed <see cref="Consensus.ProtocolLimits.StorageQuota"/>.</summary>
    QuotaExceeded = 8,
}

/// <summary>A key and its value.</summary>
public readonly record struct KeyValueEntry(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value);

/// <summary>A decoded <see cref="KeyValueStore"/> result.</summary>
/// <param name="Status">The outcome.</param>
/// <param name="Value">The value, with <see cref="KeyValueStatus.Value"/> and <see cref="KeyValueStatus.Mismatch"/>; else empty.</param>
/// <param name="Entries">The entries in ascending order of their keys, with <see cref="KeyValueStatus.Entries"/>; else none.</param>
/// <param name="HasMore">Whether a limit truncated the entries. To continue, scan from the last key plus a zero byte.</param>
/// <remarks>
/// Encoding: the status (1 byte), then the value to the end; with entries: 1 if there are more, else 0, and for each entry, with lengths
/// in LEB128: key length, key, value length, value.
/// </remarks>
public sealed record KeyValueResult(KeyValueStatus Status, ReadOnlyMemory<byte> Value, IReadOnlyList<KeyValueEntry> Entries, bool HasMore)
{
    /// <summary>Decodes untrusted bytes, keeping slices of them; null if malformed.</summary>
    public static KeyValueResult? TryRead(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.IsEmpty)
            return new KeyValueResult(KeyValueStatus.Ok, default, [], HasMore: false);

        var status = (KeyValueStatus)bytes.Span[0];
        var rest = bytes[1..];
        return status switch
        {
            KeyValueStatus.Value or KeyValueStatus.Mismatch => new KeyValueResult(status, rest, [], HasMore: false),
            KeyValueStatus.Entries => TryReadEntries(rest),
            <= KeyValueStatus.QuotaExceeded when rest.IsEmpty => new KeyValueResult(status, default, [], HasMore: false),
            _ => null,
        };
    }

    private static KeyValueResult? TryReadEntries(ReadOnlyMemory<byte> rest)
    {
        if (rest.IsEmpty || rest.Span[0] > 1)
            return null;

        var hasMore = rest.Span[0] == 1;
        rest = rest[1..];
        var entries = new List<KeyValueEntry>();
        while (!rest.IsEmpty)
        {
            if (TryReadField(ref rest) is not { } key || TryReadField(ref rest) is not { } value)
                return null;
            entries.Add(new KeyValueEntry(key, value));
        }

        return new KeyValueResult(KeyValueStatus.Entries, default, entries, hasMore);
    }

    private static ReadOnlyMemory<byte>? TryReadField(ref ReadOnlyMemory<byte> rest)
    {
        var span = rest.Span;
        if (!KeyValueFields.TryRead(ref span, out var bytes))
            return null;
        var field = rest[^(bytes.Length + span.Length)..^span.Length];
        rest = rest[^span.Length..];
        return field;
    }
}
