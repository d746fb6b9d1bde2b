using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>Wraps a store's entries and records the changes made by each command, so that two runs can be compared.</summary>
internal sealed class EntryDifference : IEntries
{
    private const int MaxShown = 3;

    // Creating a table costs more than clearing the entries of a typical command.
    private const int MaxReusedEntries = 32;
    private const int MaxReusedBytes = 64 * 1024;

    private readonly EntryStore _store;
    private ArrayBufferWriter<byte> _changes = new();
    private EntryTable _before = new();
    private bool _isShared;

    public EntryDifference(EntryStore store)
    {
        store.SaveLedger();
        (_store, Wrapped, store.Stored) = (store, store.Stored, this);
    }

    /// <summary>The actual entries. They may be replaced by equal ones between commands.</summary>
    public IEntries Wrapped { get; set; }

    public long Count => Wrapped.Count;

    /// <summary>Returns the first few entries that changed since the last call, as text, and a digest of all changed entries.</summary>
    /// <param name="showsOwn">
    /// Whether the text includes keys that start with 0, under which a typed state machine keeps its internal data.
    /// </param>
    /// <param name="isBrief">Whether only the digest is needed.</param>
    public (string Shown, string Digest) Take(bool showsOwn, bool isBrief = false)
    {
        var shown = new List<string>();
        _changes.ResetWrittenCount();
        using var before = _before.OpenCursor();
        // Skips the ledger, which is not written by each command. The trailers show who has paid.
        for (before.Seek([0]); before.IsValid; before.Next())
        {
            var exists = Wrapped.TryGet(before.Key, out var value);
            if (exists ? !before.IsRemoval && value.SequenceEqual(before.Value) : before.IsRemoval)
                continue;
            KeyValueFormat.Instance.WriteEntry(before.Key, value, _changes);
            _changes.Write([exists ? (byte)1 : (byte)0]);
            if (isBrief || shown.Count == MaxShown || (!showsOwn && before.Key[0] == 0))
                continue;
            _store.Entries.TryGet(before.Key, out value);
            if (Show(before.Key, exists, value, showsOwn) is { } entry)
                shown.Add(entry);
        }

        var digest = Digest.Of(_changes.WrittenSpan);
        if (_isShared || _before.Count > MaxReusedEntries || _before.Bytes + _changes.Capacity > MaxReusedBytes)
            (_before, _changes, _isShared) = (new(), new(), false);
        _before.Clear();
        return (shown.Count == 0 ? "no row" : string.Join(" and ", shown), digest.ToString());
    }

    /// <summary>
    /// The entries as they were before the changes that <see cref="Take"/> has not returned yet. Write to them only after that call.
    /// </summary>
    public IEntries Earlier()
    {
        _store.SaveLedger();
        _isShared = true;
        return new LayeredEntries(_before, Wrapped);
    }

    /// <summary>Restores the store's original, unwrapped entries.</summary>
    public void Detach()
    {
        _store.SaveLedger();
        _store.Stored = Wrapped;
    }

    public EntryCursor OpenCursor() => Wrapped.OpenCursor();

    public EntryCursor OpenPass() => Wrapped.OpenPass();

    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value) => Wrapped.TryGet(key, out value);

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Save(key);
        Wrapped.Put(key, value);
    }

    public void Delete(ReadOnlySpan<byte> key)
    {
        Save(key);
        Wrapped.Delete(key);
    }

    public void ThrowIfFailed() => Wrapped.ThrowIfFailed();

    // A row's key starts with its table's name and a 0. The key without a 0 holds the table's row count.
    private static string? Show(ReadOnlySpan<byte> key, bool exists, ReadOnlySpan<byte> value, bool isRaw) =>
        isRaw || key.Contains((byte)0)
            ? $"{Explanations.Of(isRaw ? key : key[..key.IndexOf((byte)0)])}: {(exists ? Explanations.Of(value) : "removed")}"
            : null;

    private void Save(ReadOnlySpan<byte> key)
    {
        if (_before.TryFind(key, out _))
            return;
        if (Wrapped.TryGet(key, out var value))
            _before.Put(key, value);
        else
            _before.PutRemoval(key);
    }
}
