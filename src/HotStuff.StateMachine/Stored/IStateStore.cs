namespace HotStuff.StateMachine;

/// <summary>
/// The ordered entries of a <see cref="StoredStateMachine"/>. They behave the same in memory and on disk. Keys are ordered by their bytes.
/// </summary>
/// <remarks>A command sees its own changes. Results are copies. Queries may only read.</remarks>
public interface IStateStore
{
    /// <summary>Maximum key length, in bytes. A key has at least one byte.</summary>
    const int MaxKeyBytes = 1024;

    /// <summary>Maximum value length, in bytes.</summary>
    const int MaxValueBytes = 16 * 1024 * 1024;

    /// <summary>Returns a key's value; null if the key is absent, empty or too long.</summary>
    byte[]? Find(ReadOnlySpan<byte> key);

    /// <summary>Sets a key's value.</summary>
    /// <exception cref="ArgumentException">The key is empty or too long, or the value is too long.</exception>
    void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    /// <summary>Removes a key's value, if it has one.</summary>
    void Delete(ReadOnlySpan<byte> key);

    /// <summary>
    /// Enumerates the entries from <paramref name="first"/> (inclusive) to <paramref name="limit"/> (exclusive; unbounded if empty). The
    /// command may change entries during the scan: each step yields the next key above the previous one.
    /// </summary>
    IEnumerable<KeyValuePair<byte[], byte[]>> Scan(ReadOnlySpan<byte> first, ReadOnlySpan<byte> limit);

    /// <summary>Scans the keys that begin with a prefix; all keys if it is empty.</summary>
    IEnumerable<KeyValuePair<byte[], byte[]>> ScanPrefix(ReadOnlySpan<byte> prefix) => Scan(prefix, KeyValueCommand.EndOf(prefix));

    /// <summary>Drops all changes that the command has made so far.</summary>
    void Undo();
}
