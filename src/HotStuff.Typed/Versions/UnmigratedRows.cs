using System.Text;
using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>Records for operators what failed at the start of a version. The names of the steps are part of the state.</summary>
internal readonly struct UnmigratedRows(CommandStore state, int version)
{
    public const string Migration = "migration";
    public const string Read = "read";

    /// <summary>The only step without a row.</summary>
    public const string Begin = "Begin";

    public static string StepOf(StoredIndex index) => $"index {index.Declaration.Name}";

    public static string StepIn(byte[] entry) => Encoding.ASCII.GetString(OwnKeys.RestOf(entry)[Digest.Size..]);

    /// <summary>Whether reading has failed. A row that is absent or null gives no object either.</summary>
    public static bool IsUnreadable(byte[]? json, object? row) => row is null && json is not null && !"null"u8.SequenceEqual(json);

    public void Add(byte[] key, string step) => state.Put(EntryOf(key, step), key);

    public void Remove(byte[] key, string step)
    {
        var entry = EntryOf(key, step);
        if (state.Contains(entry))
            state.Delete(entry);
    }

    // The row's key may be too long to be a part of another.
    private byte[] EntryOf(byte[] key, string step) =>
        OwnKeys.Of(OwnEntry.UnmigratedRow, version, [.. Digest.Of(key).ToArray(), .. Encoding.ASCII.GetBytes(step)]);
}
