using System.Text.Json.Nodes;

namespace HotStuff.StateMachine;

/// <summary>The entries of one view, and the direction in which they are listed.</summary>
/// <param name="First">The lower bound, inclusive.</param>
/// <param name="Limit">The upper bound, exclusive.</param>
internal sealed record ListedRange(byte[] First, byte[] Limit)
{
    public static ListedRange All => new([], [.. Enumerable.Repeat(byte.MaxValue, IStateStore.MaxKeyBytes + 1)]);

    public bool IsDescending { get; init; }

    /// <summary>For an index: gives the key of the entry whose value is listed instead.</summary>
    public Func<byte[], byte[]>? Target { get; init; }

    public static ListedRange StartingWith(byte[] prefix) => new(prefix, KeyValueCommand.EndOf(prefix));

    public ListedRange From(byte[]? first) => first is not null && IsBelow(First, first) ? this with { First = first } : this;

    public ListedRange Before(byte[]? limit) => limit is not null && IsBelow(limit, Limit) ? this with { Limit = limit } : this;

    /// <summary>Copies one page of entries. Its cursor is the last key, which is only compared, so any bytes are safe.</summary>
    public Listing List(IEntries entries, Paging paging, Func<byte[], Excerpt, JsonObject> describe) => paging.Take(
        After(paging).Scan(entries, paging.MaxItemBytes),
        entry => entry.Key.Length + entry.Value.FullLength,
        entry => Convert.ToHexStringLower(entry.Key),
        entry => describe(entry.Key, entry.Value));

    public bool HasAny(IEntries entries) => Scan(entries, maxValueBytes: 0).Any();

    private static bool IsBelow(byte[] key, byte[] other) => key.AsSpan().SequenceCompareTo(other) < 0;

    private ListedRange After(Paging paging)
    {
        if (paging.Cursor is not { } cursor)
            return this;
        if (cursor.Length % 2 != 0 || !cursor.All(char.IsAsciiHexDigit))
            throw paging.BadCursor();
        var last = Convert.FromHexString(cursor);
        if (IsBelow(last, First) || !IsBelow(last, Limit))
            throw paging.BadCursor();
        return IsDescending ? Before(last) : From([.. last, 0]);
    }

    private IEnumerable<(byte[] Key, Excerpt Value)> Scan(IEntries entries, int maxValueBytes)
    {
        if (!IsBelow(First, Limit))
            yield break;
        using var cursor = entries.OpenCursor();
        if (IsDescending)
            cursor.SeekDown(Limit, First);
        else
            cursor.Seek(First, Limit);
        for (; cursor.IsValid; cursor.Next())
        {
            var key = cursor.Key.ToArray();
            var value = Target is null ? cursor.Value
                : entries.TryGet(Target(key), out var row) ? row
                : throw new InspectionException("the index lists a row that the table lacks: has the function of its key changed?");
            yield return (key, Excerpt.Of(value, maxValueBytes));
        }
    }
}
