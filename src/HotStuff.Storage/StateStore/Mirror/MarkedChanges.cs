using System.Buffers;

namespace HotStuff.StateStore;

/// <summary>
/// The changes of one write batch of a state in memory. The writer reads the marked entries from the state itself, while commands continue.
/// Only an entry that changes again before the writer has read it is copied.
/// </summary>
/// <param name="table">The current entries.</param>
/// <param name="gate">Guards the table, and these changes once they are frozen.</param>
internal sealed class MarkedChanges(EntryTable table, Lock gate) : IFrozenChanges
{
    // Commands wait while the writer copies a piece.
    private const int PieceBytes = 32 * 1024;

    // When a quarter of the state has been deleted, writing the rest again is cheaper than collecting, scanning and compacting tombstones.
    // That is usual for a busy typed service, whose state consists mostly of responses that expire.
    private const int ReplacedShare = 4;
    private const int FewTombstones = 1_000;

    private readonly IdSet _marked = new();

    // Entries that the database lacks, or whose keys are in the list of deleted keys. Deleting them needs no further tombstone.
    private readonly IdSet _added = new();
    private readonly EntryTable _saved = new();
    private KeyList _deleted = new();
    private long _deletedBytes;
    private int _puts;
    private bool _replacesAll;
    private volatile bool _isRead;

    public long Bytes => _deleted.Bytes;

    /// <summary>Whether the writer has read all marked entries.</summary>
    public bool IsRead => _isRead;

    public void NotePut(int id, bool isNew)
    {
        if (_marked.Add(id))
            _puts++;
        if (isNew)
            _added.Add(id);
    }

    public void NoteDelete(EntryRecord entry)
    {
        if (!_replacesAll && !_added.Remove(entry.Id))
        {
            _deleted.Add(entry.Key);
            _deletedBytes += entry.Length;
            if (_deleted.Count > Math.Max(FewTombstones, table.Count / ReplacedShare) && _deletedBytes > table.Bytes / ReplacedShare)
                ReplaceAll();
        }

        if (_marked.Remove(entry.Id))
            _puts--;
    }

    /// <summary>Once the changes are frozen, call it under the lock before an entry is changed or deleted.</summary>
    public void Save(EntryRecord entry)
    {
        if (_marked.Remove(entry.Id))
            _saved.Put(entry.Key, entry.Value);
    }

    public void WriteTo(IEntryBatch batch)
    {
        if (_replacesAll)
            batch.Clear();
        _deleted.Sort();
        var piece = new ArrayBufferWriter<byte>();
        var deleted = 0;
        for (byte[]? unread = _puts > 0 ? [] : null; unread is not null; piece.ResetWrittenCount())
        {
            lock (gate)
                unread = ReadPiece(unread, piece);
            var entries = piece.WrittenSpan;
            while (KeyValueFields.TryRead(ref entries, out var key) && KeyValueFields.TryRead(ref entries, out var value))
            {
                for (; deleted < _deleted.Count && _deleted[deleted].SequenceCompareTo(key) is <= 0 and var order; deleted++)
                {
                    // Otherwise the key was deleted and then added again.
                    if (order < 0)
                        batch.Delete(_deleted[deleted]);
                }

                batch.Put(key, value);
            }
        }

        _isRead = true;
        for (; deleted < _deleted.Count; deleted++)
            batch.Delete(_deleted[deleted]);
        batch.Commit();
    }

    private void ReplaceAll()
    {
        _replacesAll = true;
        _deleted = new KeyList();
        for (byte[]? next = []; next is not null;)
        {
            foreach (var id in table.IdsFrom(next, out next))
                NotePut(id, isNew: false);
        }
    }

    /// <summary>Merges some marked and saved entries, starting at a key. Returns the key at which to continue; null at the end.</summary>
    private byte[]? ReadPiece(byte[] start, ArrayBufferWriter<byte> piece)
    {
        var ids = table.IdsFrom(start, out var end);
        using var saved = _saved.OpenLiveCursor();
        saved.Seek(start, end);
        for (var i = 0; ;)
        {
            while (i < ids.Length && !_marked.Contains(ids[i]))
                i++;
            if (i == ids.Length && !saved.IsValid)
                return end;
            var isSaved = saved.IsValid && (i == ids.Length || saved.Key.SequenceCompareTo(table[ids[i]].Key) < 0);
            var key = isSaved ? saved.Key : table[ids[i]].Key;
            if (piece.WrittenCount >= PieceBytes)
                return key.ToArray();
            KeyValueFormat.Instance.WriteEntry(key, isSaved ? saved.Value : table[ids[i]].Value, piece);
            if (isSaved)
                saved.Next();
            else
                _marked.Remove(ids[i++]);
        }
    }
}
