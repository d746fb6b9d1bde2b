namespace HotStuff.StateStore;

/// <summary>Collects keys in little more memory than their bytes, and sorts them once.</summary>
internal sealed class KeyList
{
    private readonly RecordArena _keys = new(lanes: 1);
    private readonly List<long> _addresses = [];

    public int Count => _addresses.Count;

    public long Bytes => _keys.Bytes + (sizeof(long) * (long)_addresses.Capacity);

    public ReadOnlySpan<byte> this[int index] => KeyAt(_addresses[index]);

    public void Add(ReadOnlySpan<byte> key)
    {
        var address = _keys.Allocate(key.Length, lane: 0);
        key.CopyTo(_keys[address]);
        // The length fits in the bits that an address leaves unused.
        _addresses.Add(((long)key.Length << RecordArena.AddressBits) | address);
    }

    public void Sort() => _addresses.Sort((one, other) => KeyAt(one).SequenceCompareTo(KeyAt(other)));

    private Span<byte> KeyAt(long address) =>
        _keys[address & ((1L << RecordArena.AddressBits) - 1)][..(int)(address >> RecordArena.AddressBits)];
}
