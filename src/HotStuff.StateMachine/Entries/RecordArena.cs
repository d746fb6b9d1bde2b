using System.Runtime.CompilerServices;

namespace HotStuff.StateMachine;

/// <summary>
/// An arena allocator for byte records. An address holds a slab number in its upper bits, and an offset in its lower bits.
/// </summary>
/// <remarks>
/// Slabs are pinned arrays without references, so the garbage collector neither scans nor moves them, but still frees them. Records are
/// appended. The owner compacts sparse slabs, so memory is reclaimed when values change size. Each lane appends to a slab of its own,
/// so records that are freed in the order of their allocation need no compaction.
/// </remarks>
internal sealed class RecordArena(int lanes)
{
    /// <summary>Enough for 256 GiB of records, even at the record size that needs the most slabs.</summary>
    public const int AddressBits = 42;

    private const int OffsetBits = 20;
    private const int MinSlabBytes = 256;
    private const int MaxSlabBytes = 1 << OffsetBits;

    // Records of this size or more get a slab of their own. Smaller slabs are cheap to move, so they are not pinned.
    private const int LongBytes = 64 * 1024;

    // Only a full collection frees a pinned slab. Without reuse, the garbage of a queue would grow as large as the state.
    private const int MaxSpareSlabs = 4;

    // Enough for the changes of one write batch.
    private const int MaxTakenSlabs = 32;

    private readonly int[] _open = [.. Enumerable.Repeat(-1, lanes)];
    private Stack<byte[]>? _spare;
    private Slab[] _slabs = new Slab[1];
    private Stack<int>? _unused;
    private int _count;

    // The size of the freed records in full slabs.
    private long _waste;

    /// <summary>Total size of the records that have not been freed.</summary>
    public long LiveBytes { get; private set; }

    /// <summary>Total size of the slabs in use.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether freed records take more than a quarter of the memory.</summary>
    public bool IsSparse => _waste > Math.Max(4L * MaxSlabBytes, LiveBytes / 3);

    /// <summary>The bytes from an address to the end of its slab.</summary>
    public Span<byte> this[long address]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => _slabs[address >> OffsetBits].Bytes.AsSpan((int)address & (MaxSlabBytes - 1));
    }

    public long Allocate(int size, int lane)
    {
        var number = size < LongBytes ? OpenSlabFor(size, ref _open[lane]) : AddSlab(size);
        ref var slab = ref _slabs[number];
        var address = ((long)number << OffsetBits) + slab.Used;
        slab.Used += size;
        slab.Live += size;
        LiveBytes += size;
        return address;
    }

    public void Free(long address, int size)
    {
        var number = (int)(address >> OffsetBits);
        ref var slab = ref _slabs[number];
        slab.Live -= size;
        LiveBytes -= size;
        if (!slab.IsOpen)
            AddWaste(number, size);
        else if (slab.Live == 0)
            slab.Used = 0;
    }

    /// <summary>Reuses the slabs of an arena that is never used again.</summary>
    public void TakeSlabsOf(RecordArena finished)
    {
        var slabs = finished._slabs.Take(finished._count).Select(slab => slab.Bytes).Concat(finished._spare ?? []).Concat(_spare ?? []);
        _spare = new Stack<byte[]>(slabs.Where(slab => slab.Length == MaxSlabBytes).Take(MaxTakenSlabs));
        (finished._slabs, finished._spare) = ([], null);
    }

    /// <summary>Finds the full slab with the most freed bytes, and returns its address and all its records, including freed ones.</summary>
    public (long Address, Memory<byte> Records) Sparsest()
    {
        var (best, max) = (0, -1);
        for (var number = 0; number < _count; number++)
        {
            if (!_slabs[number].IsOpen && _slabs[number].Used - _slabs[number].Live is var freed && freed > max)
                (best, max) = (number, freed);
        }

        return ((long)best << OffsetBits, _slabs[best].Bytes.AsMemory(0, _slabs[best].Used));
    }

    private int OpenSlabFor(int size, ref int open)
    {
        var length = 0;
        if (open >= 0)
        {
            ref var slab = ref _slabs[open];
            length = slab.Bytes.Length;
            if (length - slab.Used >= size)
                return open;
            slab.IsOpen = false;
            AddWaste(open, slab.Used - slab.Live);
        }

        open = AddSlab(Math.Max(size, (int)Math.Clamp(Math.Min(LiveBytes, 2 * length), MinSlabBytes, MaxSlabBytes)));
        _slabs[open].IsOpen = true;
        return open;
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

        if (size != MaxSlabBytes || _spare is null || !_spare.TryPop(out var bytes))
            bytes = GC.AllocateUninitializedArray<byte>(size, pinned: size >= LongBytes);
        _slabs[number] = new Slab { Bytes = bytes };
        Bytes += size;
        return number;
    }

    /// <summary>Counts freed bytes of a full slab, and drops the slab if it is empty.</summary>
    private void AddWaste(int number, int bytes)
    {
        _waste += bytes;
        if (_slabs[number].Live > 0)
            return;
        _waste -= _slabs[number].Used;
        Bytes -= _slabs[number].Bytes.Length;
        if (_slabs[number].Bytes.Length == MaxSlabBytes && (_spare ??= new Stack<byte[]>()).Count < MaxSpareSlabs)
            _spare.Push(_slabs[number].Bytes);
        _slabs[number] = new Slab { Bytes = [] };
        (_unused ??= new Stack<int>()).Push(number);
    }

    private struct Slab
    {
        public byte[] Bytes;
        public int Used;
        public int Live;
        public bool IsOpen;
    }
}
