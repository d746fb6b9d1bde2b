using System.Buffers;

namespace HotStuff.StateMachine;

/// <summary>Writes a fixed set of entries as a snapshot, in pieces.</summary>
internal sealed class EntrySnapshot(IEntrySource entries, ISnapshotFormat format) : IStateSnapshot
{
    private byte[]? _unread;
    private bool _isOver;

    public bool WriteNext(IBufferWriter<byte> destination, int bytes)
    {
        if (_isOver)
            return false;
        if (_unread is null)
            format.WriteStart(() => entries.Count, destination);
        using var cursor = entries.OpenPass();
        var left = (long)bytes;
        for (cursor.Seek(_unread); cursor.IsValid && (left > 0 || left == bytes); cursor.Next())
        {
            format.WriteEntry(cursor.Key, cursor.Value, destination);
            left -= 2 + cursor.Key.Length + cursor.Value.Length;
        }

        _isOver = !cursor.IsValid;
        if (_isOver)
            return false;
        _unread = cursor.Key.ToArray();
        if (entries is FrozenEntries frozen)
            frozen.Unread = _unread;
        return true;
    }

    public void Dispose() => (entries as FrozenEntries)?.Dispose();
}
