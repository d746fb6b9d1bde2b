namespace HotStuff.StateStore;

/// <summary>
/// Caches the latest reads of a database, also of absent keys. A command reads a row up to three times: for its rules, for the checksum of
/// its writes, and for the storage quota. Not thread-safe.
/// </summary>
internal sealed class RecentReads(IEntryDatabase database)
{
    private const int Slots = 128;
    private const int MaxSlotBytes = 2048;

    // A slot holds a key and its value. The value's length is negative if the key is absent.
    private readonly byte[]?[] _slots = new byte[Slots][];
    private readonly (int Key, int Value)?[] _lengths = new (int, int)?[Slots];
    private byte[] _value = [];

    /// <summary>The number of values that the database has returned.</summary>
    public long Loaded { get; set; }

    /// <summary>The number of absent keys since the last value.</summary>
    public long MissesInARow { get; private set; }

    /// <summary>The value is valid until the next call.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, KeyFilter? filter, out ReadOnlySpan<byte> value)
    {
        // A collision only costs a read, so the hash needs no random seed, which would keep a simulation from being replayed.
        var number = (int)(Checksum.Append(0, key) % Slots);
        var slot = _slots[number].AsSpan();
        if (_lengths[number] is { } known && key.SequenceEqual(slot[..known.Key]))
        {
            value = slot.Slice(known.Key, Math.Max(known.Value, 0));
            return known.Value >= 0;
        }

        var length = filter is null ? database.Read(key, ref _value) : filter.Read(key, ref _value);
        value = _value.AsSpan(0, Math.Max(length, 0));
        if (key.Length + value.Length is <= MaxSlotBytes and var needed && needed > slot.Length)
            slot = _slots[number] = new byte[needed];
        _lengths[number] = key.TryCopyTo(slot) && value.TryCopyTo(slot[key.Length..]) ? (key.Length, length) : null;
        (Loaded, MissesInARow) = length >= 0 ? (Loaded + 1, 0) : (Loaded, MissesInARow + 1);
        return length >= 0;
    }

    /// <summary>Call it before a key that a write batch has changed is read.</summary>
    public void Clear() => Array.Clear(_lengths);
}
