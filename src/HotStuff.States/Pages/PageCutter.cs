using System.Buffers;
using System.Runtime.InteropServices;

namespace HotStuff.States;

/// <summary>Cuts entries into pages. Unchanged pages of an earlier index may stand in for their entries. All come in order.</summary>
/// <param name="reread">Returns so many bytes of entries from a key on, when an unchanged page joins a neighbour that has shrunk.</param>
/// <param name="emit">Gets the pages, in order.</param>
internal sealed class PageCutter(Func<byte[], int, ReadOnlyMemory<byte>> reread, Action<Page> emit)
{
    private const int NoNeighbour = -1;

    // The parts that are in no page yet. Several of them never exceed a page together.
    private readonly List<Part> _parts = [];
    private readonly byte[] _lastKey = new byte[IStateStore.MaxKeyBytes];
    private ArrayBufferWriter<byte> _entries = new();
    private ArrayBufferWriter<byte> _spare = new();
    private int _lastKeyLength;
    private int _length;

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Add(key, Page.BitsOf(key), KeyValueFields.SizeOf(key) + KeyValueFields.SizeOf(value), null);
        KeyValueFormat.Instance.WriteEntry(key, value, _entries);
    }

    /// <summary>Any key with the page's prefix has as many bits in common with the neighbours, so its start stands for all.</summary>
    public void Add(Page unchanged) => Add(unchanged.Start, unchanged.Bits, unchanged.Length, unchanged);

    public void End()
    {
        while (_parts.Count > 0)
            EmitFirst(NoNeighbour);
    }

    private void Add(ReadOnlySpan<byte> key, int bits, int length, Page? unchanged)
    {
        var common = _lastKeyLength == 0 ? NoNeighbour : Page.CommonBits(_lastKey.AsSpan(0, _lastKeyLength), key);
        while (_parts.Count > 0 && _length + length > Page.MaxBytes)
            EmitFirst(common);
        _parts.Add(new Part(common, bits, length, unchanged));
        _length += length;
        key.CopyTo(_lastKey);
        _lastKeyLength = key.Length;
    }

    /// <summary>Emits the longest run of first parts that have more bits in common with each other than with both neighbours.</summary>
    private void EmitFirst(int commonAfter)
    {
        var parts = CollectionsMarshal.AsSpan(_parts);
        var (count, bits, inner) = (1, parts[0].Bits, int.MaxValue);
        for (var i = 1; i < parts.Length && parts[i].CommonBefore > parts[0].CommonBefore; i++)
        {
            inner = Math.Min(inner, parts[i].CommonBefore);
            if (inner > (i + 1 < parts.Length ? parts[i + 1].CommonBefore : commonAfter))
                (count, bits) = (i + 1, inner);
        }

        var (length, buffered) = (0, 0);
        foreach (var part in parts[..count])
            (length, buffered) = (length + part.Length, buffered + (part.Unchanged is null ? part.Length : 0));
        emit(count == 1 && parts[0].Unchanged is { } same ? same : Hash(parts[0], bits, length, buffered));
        _parts.RemoveRange(0, count);
        _length -= length;
        if (buffered == 0)
            return;
        _spare.ResetWrittenCount();
        _spare.Write(_entries.WrittenSpan[buffered..]);
        (_entries, _spare) = (_spare, _entries);
    }

    private Page Hash(Part first, int bits, int length, int buffered)
    {
        var entries = _entries.WrittenSpan[..buffered];
        var rest = entries;
        KeyValueFields.TryRead(ref rest, out var key);
        if (first.Unchanged is { } page)
            key = page.Start;
        return Page.Of(key, bits, buffered == length ? entries : reread(key.ToArray(), length).Span);
    }

    /// <summary>An entry or an unchanged page, with the bits that it has in common with the part before.</summary>
    private readonly record struct Part(int CommonBefore, int Bits, int Length, Page? Unchanged);
}
