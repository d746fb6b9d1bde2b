using System.Runtime.CompilerServices;

namespace HotStuff.StateMachine;

/// <summary>A hash table of addresses, with linear probing. A slot holds the lower bits of the hash, and the address.</summary>
/// <remarks>
/// A large index is split into one table per value of the hash's upper bits. The tables grow independently, so no command waits for a
/// rehash of the whole index.
/// </remarks>
internal sealed class AddressIndex
{
    /// <summary>Maximum number of addresses before the index is split.</summary>
    public const int MaxUnsplit = 32 * 1024;

    private const int TagBits = 64 - RecordArena.AddressBits;
    private const int TagMask = (1 << TagBits) - 1;
    private const long AddressMask = (1L << RecordArena.AddressBits) - 1;
    private const long Empty = -1;
    private const int MinPinnedSlots = 4096;

    private readonly long[][] _tables;
    private readonly int[] _counts;

    public AddressIndex(bool isSplit)
    {
        _counts = new int[isSplit ? 1 << (32 - TagBits) : 1];
        _tables = Array.ConvertAll(_counts, _ => NewTable(4));
    }

    public bool IsSplit => _tables.Length > 1;

    /// <summary>Enumerates the candidate addresses for a hash.</summary>
    public Probe Find(int hash) => new(_tables[TableOf(hash)], hash & TagMask);

    public void Add(int hash, long address)
    {
        ref var table = ref _tables[TableOf(hash)];
        if (4 * ++_counts[TableOf(hash)] > 3 * table.Length)
        {
            var larger = NewTable(2 * table.Length);
            foreach (var slot in table)
            {
                if (slot != Empty)
                    Insert(larger, slot);
            }

            table = larger;
        }

        Insert(table, SlotOf(hash, address));
    }

    public void Move(int hash, long address, long newAddress)
    {
        var table = _tables[TableOf(hash)];
        table[PlaceOf(table, SlotOf(hash, address))] = SlotOf(hash, newAddress);
    }

    /// <summary>
    /// Removes an address, and fills the gap with later slots that probing would otherwise miss (Knuth, TAOCP 6.4, algorithm R).
    /// </summary>
    public void Remove(int hash, long address)
    {
        var table = _tables[TableOf(hash)];
        var (gap, mask) = (PlaceOf(table, SlotOf(hash, address)), table.Length - 1);
        for (var next = (gap + 1) & mask; table[next] != Empty; next = (next + 1) & mask)
        {
            if (((next - TagOf(table[next])) & mask) >= ((next - gap) & mask))
                (table[gap], gap) = (table[next], next);
        }

        table[gap] = Empty;
        _counts[TableOf(hash)]--;
    }

    private static long SlotOf(int hash, long address) => ((long)(hash & TagMask) << RecordArena.AddressBits) | address;

    private static int TagOf(long slot) => (int)(slot >>> RecordArena.AddressBits);

    private static long[] NewTable(int slots)
    {
        var table = GC.AllocateUninitializedArray<long>(slots, pinned: slots >= MinPinnedSlots);
        Array.Fill(table, Empty);
        return table;
    }

    private static void Insert(long[] table, long slot) => table[PlaceOf(table, Empty, TagOf(slot))] = slot;

    private static int PlaceOf(long[] table, long slot) => PlaceOf(table, slot, TagOf(slot));

    private static int PlaceOf(long[] table, long slot, int tag)
    {
        var place = tag & (table.Length - 1);
        while (table[place] != slot)
            place = (place + 1) & (table.Length - 1);
        return place;
    }

    private int TableOf(int hash) => (hash >>> TagBits) & (_tables.Length - 1);

    public ref struct Probe(long[] table, int tag)
    {
        private readonly int _tag = tag;
        private int _place = tag;

        /// <summary>The next address; negative after the last.</summary>
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public long Next()
        {
            while (table[_place++ & (table.Length - 1)] is var slot and not Empty)
            {
                if (TagOf(slot) == _tag)
                    return slot & AddressMask;
            }

            return -1;
        }
    }
}
