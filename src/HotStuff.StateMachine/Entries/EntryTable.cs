using System.Runtime.CompilerServices;

namespace HotStuff.StateMachine;

/// <summary>
/// Stores entries for lookup by key and for ordered iteration, without allocating an object per entry. Several threads may read as long as
/// none writes.
/// </summary>
/// <remarks>
/// Records move within the <see cref="RecordArena"/>. Searching the sorted index on every move would be slow, so that index holds stable
/// ids, which map to addresses. A table that overlays other tables also holds tombstones. They have their own sorted index, so that scans
/// need not step over them.
/// </remarks>
internal sealed class EntryTable
{
    private const int None = -1;

    private readonly RecordArena _records;
    private readonly byte[][] _queues;

    // Indexed by id. Unused ids form a free list: each holds a negative number that encodes the next unused id.
    private readonly ChunkedList<long> _addresses = new();
    private readonly OrderedIds _live;
    private readonly OrderedIds _removals;
    private AddressIndex _byKey = new(isSplit: false);
    private int _unused = None;

    /// <summary>Takes the key prefixes of queues, whose entries leave in the order of their arrival. Each gets its own slabs.</summary>
    public EntryTable(params byte[][] queues)
    {
        _queues = queues;
        _records = new RecordArena(lanes: 1 + queues.Length);
        _live = new OrderedIds(this);
        _removals = new OrderedIds(this);
    }

    /// <summary>Number of entries and tombstones.</summary>
    public int Count { get; private set; }

    /// <summary>Memory allocated for keys and values, in bytes.</summary>
    public long Bytes => _records.Bytes;

    /// <summary>The record of an id, valid until the next change.</summary>
    public EntryRecord this[int id]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => new(_records[_addresses[id]]);
    }

    /// <summary>Finds a key's entry or tombstone, valid until the next change.</summary>
    public bool TryFind(ReadOnlySpan<byte> key, out EntryRecord record)
    {
        record = default;
        return Count > 0 && Find(key, HashOf(key), out record) != None;
    }

    public bool HasRemoval(ReadOnlySpan<byte> key) => !_removals.IsEmpty && TryFind(key, out var record) && record.IsRemoval;

    /// <summary>Returns the entry's id, which stays the same until the key is removed.</summary>
    public int Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Put(key, value, isRemoval: false);

    /// <summary>Writes a tombstone, which hides any value of the key in the underlying tables.</summary>
    public void PutRemoval(ReadOnlySpan<byte> key) => Put(key, [], isRemoval: true);

    /// <summary>Removes the key's entry or tombstone from this table.</summary>
    public void Remove(ReadOnlySpan<byte> key)
    {
        var hash = HashOf(key);
        var address = Find(key, hash, out var record);
        if (address == None)
            return;
        OrderOf(record.IsRemoval).Remove(key);
        _byKey.Remove(hash, address);
        (_addresses[record.Id], _unused) = (-2L - _unused, record.Id);
        Count--;
        Free(address, record.Length);
    }

    /// <summary>Reuses the memory of a table that is never used again. Only a full garbage collection would free it.</summary>
    public void TakeMemoryOf(EntryTable finished) => _records.TakeSlabsOf(finished._records);

    public void Clear()
    {
        for (var id = 0; Count > 0; id++)
        {
            if (_addresses[id] >= 0)
                Remove(this[id].Key);
        }
    }

    /// <summary>Opens a cursor over the entries and the tombstones. Each cursor needs a new seek after each change.</summary>
    public EntryCursor OpenCursor() => new MergedCursor(_live.OpenCursor(), _removals.OpenCursor());

    /// <summary>Opens a cursor over the entries alone.</summary>
    public EntryCursor OpenLiveCursor() => _live.OpenCursor();

    /// <inheritdoc cref="OrderedIds.From"/>
    public ReadOnlySpan<int> IdsFrom(ReadOnlySpan<byte> key, out byte[]? next) => _live.From(key, out next);

    /// <summary>Opens a cursor over other entries as this table changes them.</summary>
    /// <param name="below">The other entries.</param>
    /// <param name="hidden">
    /// Caches the ranges in which this table hides all of them. It stays valid while they are unchanged and no key leaves this table.
    /// </param>
    public EntryCursor OpenCursorOver(EntryCursor below, EmptyRanges hidden) =>
        new MergedCursor(OpenLiveCursor(), new SkippingCursor(below, hidden, this));

    // The runtime's random seed prevents deliberate collisions. Nothing depends on the order of the slots.
    private static int HashOf(ReadOnlySpan<byte> key)
    {
        var hash = new HashCode();
        hash.AddBytes(key);
        return hash.ToHashCode();
    }

    private int LaneOf(ReadOnlySpan<byte> key)
    {
        var lane = 0;
        while (lane < _queues.Length && !key.StartsWith(_queues[lane]))
            lane++;
        return lane;
    }

    private OrderedIds OrderOf(bool isRemoval) => isRemoval ? _removals : _live;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private long Find(ReadOnlySpan<byte> key, int hash, out EntryRecord record)
    {
        var probe = _byKey.Find(hash);
        for (long address; (address = probe.Next()) >= 0;)
        {
            record = new EntryRecord(_records[address]);
            if (record.Key.SequenceEqual(key))
                return address;
        }

        record = default;
        return None;
    }

    private int Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isRemoval)
    {
        var hash = HashOf(key);
        var old = Find(key, hash, out var record);
        if (old != None && record.TryOverwrite(value, isRemoval))
            return record.Id;
        var id = old != None ? record.Id : NewId();
        var address = _addresses[id] = _records.Allocate(EntryRecord.LengthOf(key, value), LaneOf(key));
        new EntryRecord(_records[address]).Write(id, key, value, isRemoval);
        if (old != None)
        {
            if (record.IsRemoval != isRemoval)
            {
                OrderOf(record.IsRemoval).Remove(key);
                OrderOf(isRemoval).Add(id, key);
            }

            _byKey.Move(hash, old, address);
            Free(old, record.Length);
            return id;
        }

        _byKey.Add(hash, address);
        OrderOf(isRemoval).Add(id, key);
        if (++Count > AddressIndex.MaxUnsplit && !_byKey.IsSplit)
            SplitIndex();
        return id;
    }

    private int NewId()
    {
        if (_unused == None)
            return _addresses.Add();
        var id = _unused;
        _unused = (int)(-2 - _addresses[id]);
        return id;
    }

    private void SplitIndex()
    {
        _byKey = new AddressIndex(isSplit: true);
        // Unused ids are reused first, so there are none when the table has just reached a new maximum size.
        for (var id = 0; id < _addresses.Count; id++)
            _byKey.Add(HashOf(this[id].Key), _addresses[id]);
    }

    private void Free(long address, int length)
    {
        _records.Free(address, length);
        if (_records.IsSparse)
            EmptySparsestSlab();
    }

    private void EmptySparsestSlab()
    {
        var (address, records) = _records.Sparsest();
        for (var rest = records.Span; !rest.IsEmpty;)
        {
            var record = new EntryRecord(rest);
            if (_addresses[record.Id] == address)
            {
                var moved = _addresses[record.Id] = _records.Allocate(record.Length, LaneOf(record.Key));
                rest[..record.Length].CopyTo(_records[moved]);
                _byKey.Move(HashOf(record.Key), address, moved);
                _records.Free(address, record.Length);
            }

            address += record.Length;
            rest = rest[record.Length..];
        }
    }
}
