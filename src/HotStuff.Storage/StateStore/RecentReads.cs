using System.Runtime.InteropServices;

namespace HotStuff.StateStore;

/// <summary>
/// Caches the latest reads of a database, also of absent keys. A command reads a row up to three times: for its rules, and after its last
/// write for the checksum and for the storage quota. Not thread-safe.
/// </summary>
internal sealed class RecentReads(IEntryDatabase database)
{
    // The ring grows with use, because a simulation creates many caches. The largest holds the rows of one step of a migration.
    private const int MinBytes = 16 * 1024;
    private const int MaxBytes = 4 * 1024 * 1024;
    private const int BytesPerSlot = 32;

    // A record has the lengths of its key and its value, and then both. The value's length is negative if the key is absent.
    private const int HeaderBytes = 2 * sizeof(int);

    private byte[] _ring = new byte[MinBytes];

    // Positions count the bytes that the ring has ever taken. A slot has the position of the last record with its hash.
    private long[] _slots = new long[MinBytes / BytesPerSlot];
    private long _oldest = 1;
    private long _end = 1;
    private byte[] _value = [];

    /// <summary>The number of values that the database has returned.</summary>
    public long Loaded { get; set; }

    /// <summary>The number of absent keys since the last value.</summary>
    public long MissesInARow { get; private set; }

    /// <summary>The database's cursor that has moved last. A loop that writes reads the row at which it stands.</summary>
    public EntryCursor? Scanning { get; set; }

    /// <summary>The value is valid until the next call.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, KeyFilter? filter, out ReadOnlySpan<byte> value)
    {
        if (SlotOf(key) is var position && position >= _oldest)
        {
            var record = _ring.AsSpan((int)(position % _ring.Length));
            var known = MemoryMarshal.Read<(int Key, int Value)>(record);
            if (key.SequenceEqual(record.Slice(HeaderBytes, known.Key)))
            {
                value = record.Slice(HeaderBytes + key.Length, Math.Max(known.Value, 0));
                return known.Value >= 0;
            }
        }

        var length = Read(key, filter);
        value = _value.AsSpan(0, Math.Max(length, 0));
        Add(key, value, length);
        return length >= 0;
    }

    /// <summary>Call it before a key that a write batch has changed is read.</summary>
    public void Clear() => (_oldest, Scanning) = (_end, null);

    // A collision only costs a read, so the hash needs no random seed, which would keep a simulation from being replayed. The factor mixes
    // the checksum's bits, of which consecutive keys change only some.
    private ref long SlotOf(ReadOnlySpan<byte> key) => ref _slots[(Checksum.Append(0, key) * 0x9e3779b1u * (long)_slots.Length) >> 32];

    private int Read(ReadOnlySpan<byte> key, KeyFilter? filter)
    {
        if (Scanning is { IsValid: true } row && row.Key.SequenceEqual(key))
        {
            if (_value.Length < row.Value.Length)
                _value = new byte[Math.Max(row.Value.Length, 2 * _value.Length)];
            row.Value.CopyTo(_value);
            return row.Value.Length;
        }

        var length = filter is null ? database.Read(key, ref _value) : filter.Read(key, ref _value);
        (Loaded, MissesInARow) = length >= 0 ? (Loaded + 1, 0) : (Loaded, MissesInARow + 1);
        return length;
    }

    private void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, int length)
    {
        var size = HeaderBytes + key.Length + value.Length;
        if (size > MinBytes)
            return;
        if (_end + size >= _ring.Length && _ring.Length < MaxBytes)
            Grow();
        // A record does not wrap around.
        if (_ring.Length - (_end % _ring.Length) is var rest && rest < size)
            _end += rest;
        var record = _ring.AsSpan((int)(_end % _ring.Length));
        MemoryMarshal.Write(record, (key.Length, length));
        key.CopyTo(record[HeaderBytes..]);
        value.CopyTo(record[(HeaderBytes + key.Length)..]);
        SlotOf(key) = _end;
        _end += size;
        _oldest = Math.Max(_oldest, _end - _ring.Length);
    }

    // The ring has not wrapped around yet, so its positions stay valid.
    private void Grow()
    {
        Array.Resize(ref _ring, 4 * _ring.Length);
        _slots = new long[_ring.Length / BytesPerSlot];
        for (var position = (int)_oldest; position < _end;)
        {
            var known = MemoryMarshal.Read<(int Key, int Value)>(_ring.AsSpan(position));
            SlotOf(_ring.AsSpan(position + HeaderBytes, known.Key)) = position;
            position += HeaderBytes + known.Key + Math.Max(known.Value, 0);
        }
    }
}
