using System.Buffers.Binary;

namespace HotStuff.Typed;

/// <summary>The second byte of internal keys, which are not table rows. Their first byte is 0 (docs/internals/typed-encoding.md).</summary>
internal enum OwnEntry : byte
{
    BlockShare = (byte)'b',
    Clock = (byte)'c',
    Contract = (byte)'d',
    Expiry = (byte)'e',
    UnmigratedRow = (byte)'f',
    UnnamedResponse = (byte)'g',
    Index = (byte)'i',
    Change = (byte)'j',
    RowPart = (byte)'k',
    NamedResponse = (byte)'l',
    RequestId = (byte)'n',
    PrivateValue = (byte)'p',
    Format1Response = (byte)'r',
    Format2Response = (byte)'s',
    Timer = (byte)'t',
    Usage = (byte)'u',
    Walk = (byte)'w',
    CursorSecret = (byte)'x',
    FailedTimer = (byte)'y',
}

/// <summary>Internal keys that are ordered by a number.</summary>
internal static class OwnKeys
{
    private const int HeadBytes = 2 + 8;

    public static byte[] Of(OwnEntry kind, long number, ReadOnlySpan<byte> rest = default)
    {
        var key = new byte[HeadBytes + rest.Length];
        key[1] = (byte)kind;
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(2), number);
        rest.CopyTo(key.AsSpan(HeadBytes));
        return key;
    }

    public static byte[] Of(TimerId timer) => Of(OwnEntry.Timer, timer.Due.ToUnixTimeMilliseconds(), BytesOf(timer.Number));

    public static byte[] BytesOf(long number)
    {
        var bytes = new byte[8];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        return bytes;
    }

    public static long NumberOf(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt64BigEndian(key[2..]);

    public static ReadOnlySpan<byte> RestOf(byte[] key) => key.AsSpan(HeadBytes);

    /// <summary>Lists some keys with numbers from <paramref name="first"/> to below a limit, and the number of the next key.</summary>
    public static (List<byte[]> Keys, long Next) Between(EntryStore store, OwnEntry kind, long first, long limit, int maxKeys)
    {
        var keys = new List<byte[]>(maxKeys);
        using var cursor = store.Entries.OpenCursor();
        for (cursor.Seek(Of(kind, first), [0, (byte)(kind + 1)]); ; cursor.Next())
        {
            var next = cursor.IsValid ? NumberOf(cursor.Key) : Clock.Never;
            if (next >= limit || keys.Count == maxKeys)
                return (keys, next);
            keys.Add(cursor.Key.ToArray());
        }
    }

    /// <summary>
    /// Finds the first key of the same kind at or after the given key, and its number. Starting at that key skips the tombstones of deleted
    /// keys on disk.
    /// </summary>
    public static (byte[]? Key, long Number) FirstFrom(EntryStore store, byte[] first)
    {
        using var cursor = store.Entries.OpenCursor();
        cursor.Seek(first);
        return cursor.IsValid && cursor.Key.StartsWith(first.AsSpan(0, 2))
            ? (cursor.Key.ToArray(), NumberOf(cursor.Key))
            : (null, Clock.Never);
    }
}
