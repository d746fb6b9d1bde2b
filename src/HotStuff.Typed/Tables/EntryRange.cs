using System.Buffers;
using System.Buffers.Text;
using System.Security.Cryptography;

namespace HotStuff.Typed;

/// <summary>Entries of one table or index, and the direction in which they are read.</summary>
/// <param name="Prefix">The start of all keys of the table or index.</param>
/// <param name="First">The lower bound, inclusive.</param>
/// <param name="Limit">The upper bound, exclusive.</param>
/// <param name="IsDescending">Whether the highest key comes first.</param>
internal sealed record EntryRange(byte[] Prefix, byte[] First, byte[] Limit, bool IsDescending)
{
    private const int TagBytes = 4;

    /// <summary>Whether the rules have selected by leading parts of the key.</summary>
    public bool IsWithin { get; init; }

    public static EntryRange Of(byte[] prefix) => new(prefix, prefix, KeyValueCommand.EndOf(prefix), IsDescending: false);

    public EntryRange From(byte[] first) => IsBelow(First, first) ? this with { First = first } : this;

    public EntryRange Before(byte[] limit) => IsBelow(limit, Limit) ? this with { Limit = limit } : this;

    public EntryRange StartingWith(byte[] start) => From(start).Before(KeyValueCommand.EndOf(start));

    public bool Contains(byte[] key) => !IsBelow(key, First) && IsBelow(key, Limit);

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(CommandStore store) =>
        IsDescending ? store.ScanDown(First, Limit) : store.Scan(First, Limit);

    /// <summary>The cursor of a page that ends with this key.</summary>
    public string CursorAt(byte[] key)
    {
        byte[] bytes = [.. Tag(), .. key.AsSpan(Prefix.Length)];
        return Base64Url.EncodeToString(bytes);
    }

    /// <summary>The entries that follow a cursor. Its key is only compared, never decoded, so any bytes are safe.</summary>
    public EntryRange After(string cursor)
    {
        if (KeyOf(cursor) is not { } key || !Contains(key))
            throw new CallerMistakeException("the cursor is not from a page of this range: start again without a cursor");
        return IsDescending ? Before(key) : From([.. key, 0]);
    }

    private static bool IsBelow(byte[] key, byte[] other) => key.AsSpan().SequenceCompareTo(other) < 0;

    private byte[]? KeyOf(string cursor)
    {
        // Results must not depend on how a runtime's decoder treats white space, padding or other characters.
        if (cursor.Length > 2 * IStateStore.MaxKeyBytes || !cursor.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_'))
            return null;
        var bytes = new byte[cursor.Length];
        var status = Base64Url.DecodeFromChars(cursor, bytes, out _, out var length);
        if (status != OperationStatus.Done || length < TagBytes)
            return null;
        byte[] key = [.. Prefix, .. bytes.AsSpan(TagBytes, length - TagBytes)];
        // This compares the tag, and the unused bits of the last character.
        return CursorAt(key) == cursor ? key : null;
    }

    /// <summary>Tells apart the cursors of other tables, indexes and directions. It is no secret: the bounds protect the range.</summary>
    private byte[] Tag()
    {
        byte[] order = [.. Prefix, IsDescending ? (byte)1 : (byte)0];
        return SHA256.HashData(order)[..TagBytes];
    }
}
