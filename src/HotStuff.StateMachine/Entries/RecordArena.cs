using System.Runtime.CompilerServices;

namespace HotStuff.StateMachine;

/// <summary>
/// An arena allocator for byte records. An address holds a slab number in its upper bits, and an offset in its lower bits.
/// </summary>
/// <remarks>
/// Slabs are pinned arrays without references, so the garbage collector neither scans nor moves them, but still frees them. Records are
/// appended. The owner compacts sparse slabs, so memory is reclaimed when values change size.
/// </remarks>
internal sealed class RecordArena
{
    /// <summary>Enough for 256 GiB of records, even at the record size that needs the most slabs.</summary>
    public const int AddressBits = 42;

    private const int OffsetBits = 20;
    private const int MinSlabBytes = 256;
    private const int MaxSlabBytes = 1 << OffsetBits;

    // Records of this size or more get a slab of their own. Smaller slabs are cheap to move, so they are not pinned.
    private const int LongBytes = 64 * 1024;

    private Slab[] _slabs = new Slab[1];
    private Stack<int>? _unused;
    private int _count;
    private int _open = -1;
    private long _used;

    /// <summary>Total size of the records that have not been freed.</summary>
    public long LiveBytes { get; private set; }

    /// <summary>Total size of all slabs.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether freed records take more than a quarter of the memory.</summary>
    public bool IsSparse => _used - LiveBytes > Math.Max(4L * MaxSlabBytes, LiveBytes / 3);

    /// <summary>The bytes from an address to the end of its slab.</summary>
    public Span<byte> this[long address]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => _slabs[address >> OffsetBits].Bytes.AsSpan((int)address & (MaxSlabBytes - 1));
    }

    public long Allocate(int size)
    {
        if (size < LongBytes && (_open < 0 || _slabs[_open].Bytes.Length - _slabs[_open].Used < size))
        {
            var full = _open;
            _open = AddSlab(Math.Max(size, (int)Math.Clamp(LiveBytes, MinSlabBytes, MaxSlabBytes)));
            if (full >= 0)
                DropIfEmpty(full);
        }

        var number = size < LongBytes ? _open : AddSlab(size);
        ref var slab = ref _slabs[number];
        var address = ((long)number << OffsetBits) + slab.Used;
        slab.Used += size;
        slab.Live += size;
        _used += size;
        LiveBytes += size;
        return address;
    }

    public void Free(long address, int size)
    {
        var number = (int)(address >> OffsetBits);
        _slabs[number].Live -= size;
        LiveBytes -= size;
        if (number != _open)
            DropIfEmpty(number);
    }

    /// <summary>Finds the full slab with the most freed bytes, and returns its address and all its records, including freed ones.</summary>
    public (long Address, Memory<byte> Records) Sparsest()
    {
        var (best, max) = (0, -1);
        for (var number = 0; number < _count; number++)
        {
            if (number != _open && _slabs[number].Used - _slabs[number].Live is var freed && freed > max)
                (best, max) = (number, freed);
        }

        return ((long)best << OffsetBits, _slabs[best].Bytes.AsMemory(0, _slabs[best].Used));
    }

    private int AddSlab(int size)
    {
        if (_unused is null || !_unused.TryPop(out var number))
        {
            if (_count == 1 << (AddressBits - OffsetBits))
                throw new InvalidOperationException("The state is too large for memory: keep it on disk.");
            if (_count == _slabs.Length)
                Array.Resize(ref _slabs, 2 * _count);
            number = _count++;
        }

        _slabs[number] = new Slab { Bytes = GC.AllocateUninitializedArray<byte>(size, pinned: size >= LongBytes) };
        Bytes += size;
        return number;
    }

    private void DropIfEmpty(int number)
    {
        if (_slabs[number].Live > 0)
            return;
        _used -= _slabs[number].Used;
        Bytes -= _slabs[number].Bytes.Length;
        _slabs[number] = new Slab { Bytes = [] };
        (_unused ??= new Stack<int>()).Push(number);
    }

    private struct Slab
    {
        public byte[] Bytes;
        public int Used;
        public int Live;
    }
}
