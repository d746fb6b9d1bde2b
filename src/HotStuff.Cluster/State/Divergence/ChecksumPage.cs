using System.Buffers.Binary;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>What a block produced when it was first executed.</summary>
/// <param name="Block">The first bytes of the block's id, because a salvage or restore gives its height to another block.</param>
/// <param name="Outcome">The checksum of its results and writes.</param>
internal readonly record struct StoredChecksum(ulong Block, uint Outcome)
{
    /// <summary>Replaces a checksum that may be wrong. It fits no block, and unlike an empty slot it overwrites the archive's.</summary>
    public static StoredChecksum Withdrawn => default;

    public static ulong KeyOf(Block block)
    {
        Span<byte> id = stackalloc byte[Digest.Size];
        block.Id.Hash.CopyTo(id);
        return BinaryPrimitives.ReadUInt64BigEndian(id);
    }
}

/// <summary>The stored checksums of consecutive heights (docs/internals/state-storage.md, "Checksums of blocks").</summary>
/// <remarks>Any bytes are a valid page: a slot that is torn, damaged or in the wrong place counts as empty.</remarks>
internal sealed class ChecksumPage
{
    public const int Slots = 4096;
    public const int Bytes = Slots * SlotBytes;

    private const int SlotBytes = ContentBytes + sizeof(uint);
    private const int ContentBytes = sizeof(ulong) + sizeof(uint);

    private readonly byte[] _slots = new byte[Bytes];

    public ChecksumPage(long number, ReadOnlySpan<byte> stored = default)
    {
        Number = number;
        stored[..Math.Min(stored.Length, Bytes)].CopyTo(_slots);
    }

    public long Number { get; }

    public IEnumerable<Height> Heights => Enumerable.Range(0, Slots).Select(slot => new Height((Number * Slots) + slot));

    /// <summary>The page without its trailing zeros.</summary>
    public ReadOnlySpan<byte> Encoded => _slots.AsSpan().TrimEnd((byte)0);

    public static long NumberOf(Height height) => height.Number / Slots;

    public static IEnumerable<long> NumbersOf(Height first, Height last)
    {
        for (var number = NumberOf(first); number <= NumberOf(last); number++)
            yield return number;
    }

    public static int OffsetOf(Height height) => (int)(height.Number % Slots) * SlotBytes;

    /// <summary>Null if the page has no checksum of this block.</summary>
    public uint? OutcomeOf(Block block) =>
        Find(block.Height) is { } stored && stored.Block == StoredChecksum.KeyOf(block) ? stored.Outcome : null;

    public StoredChecksum? Find(Height height)
    {
        var slot = _slots.AsSpan(OffsetOf(height), SlotBytes);
        return slot.ContainsAnyExcept((byte)0) && BinaryPrimitives.ReadUInt32BigEndian(slot[ContentBytes..]) == CheckOf(height, slot)
            ? new StoredChecksum(BinaryPrimitives.ReadUInt64BigEndian(slot), BinaryPrimitives.ReadUInt32BigEndian(slot[sizeof(ulong)..]))
            : null;
    }

    /// <summary>Returns the bytes of the slot.</summary>
    public ReadOnlySpan<byte> Put(Height height, StoredChecksum checksum)
    {
        var slot = _slots.AsSpan(OffsetOf(height), SlotBytes);
        BinaryPrimitives.WriteUInt64BigEndian(slot, checksum.Block);
        BinaryPrimitives.WriteUInt32BigEndian(slot[sizeof(ulong)..], checksum.Outcome);
        BinaryPrimitives.WriteUInt32BigEndian(slot[ContentBytes..], CheckOf(height, slot));
        return slot;
    }

    /// <summary>Sets the slots for which the function returns a checksum, and writes the bytes that have changed.</summary>
    public void Update(Func<Height, StoredChecksum?> next, IChecksumDisk disk, bool flushes)
    {
        var (start, end) = (Bytes, 0);
        foreach (var height in Heights)
        {
            if (next(height) is { } checksum && checksum != Find(height))
                (start, end) = (Math.Min(start, OffsetOf(height)), OffsetOf(height) + Put(height, checksum).Length);
        }

        if (start < end)
            disk.Write(Number, start, _slots.AsSpan(start..end), flushes);
    }

    /// <summary>A page of the checksums that a function returns.</summary>
    public static ChecksumPage Of(long number, Func<Height, StoredChecksum?> find)
    {
        var page = new ChecksumPage(number);
        foreach (var height in page.Heights)
        {
            if (find(height) is { } checksum && checksum != StoredChecksum.Withdrawn)
                page.Put(height, checksum);
        }

        return page;
    }

    private static uint CheckOf(Height height, ReadOnlySpan<byte> slot) => Checksum.Append((uint)height.Number, slot[..ContentBytes]);
}
