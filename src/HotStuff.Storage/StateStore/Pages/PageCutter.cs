using System.Buffers;
using System.Runtime.InteropServices;

namespace HotStuff.StateStore;

/// <summary>
/// Splits entries into pages. Unchanged pages of an earlier index may stand in for their entries. All input must be in key order.
/// </summary>
/// <param name="reread">Reads the given number of bytes of entries, starting at a key. Needed when an unchanged page merges with a
/// neighbour that has shrunk.</param>
/// <param name="emit">Receives the pages, in order.</param>
internal sealed class PageCutter(Func<byte[], int, ReadOnlyMemory<byte>> reread, Action<Page> emit)
{
    private const int NoNeighbour = -1;

    // The parts not yet assigned to a page. If there are several, their total size never exceeds a page.
    private readonly List<Part> _parts = [];
    private readonly byte[] _lastKey = new byte[IStateStore.MaxKeyBytes];
    private ArrayBufferWriter<byte> _entries = new();
    private ArrayBufferWriter<byte> _spare = new();
    private int _lastKeyLength = NoNeighbour;
    private int _length;

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Add(key, Page.BitsOf(key), KeyValueFields.SizeOf(key) + KeyValueFields.SizeOf(value), null);
        KeyValueFormat.Instance.WriteEntry(key, value, _entries);
    }

    /// <summary>
    /// All keys with the page's prefix have the same number of bits in common with the neighbours, so the page's start key represents them
    /// all.
    /// </summary>
    public void Add(Page unchanged) => Add(unchanged.Start, unchanged.Bits, unchanged.Length, unchanged);

    public void End()
    {
        while (_parts.Count > 0)
            EmitFirst(NoNeighbour);
    }

    private void Add(ReadOnlySpan<byte> key, int bits, int length, Page? unchanged)
    {
        var common = _lastKeyLength == NoNeighbour ? NoNeighbour : Page.CommonBits(_lastKey.AsSpan(0, _lastKeyLength), key);
        while (_parts.Count > 0 && _length + length > Page.MaxBytes)
            EmitFirst(common);
        _parts.Add(new Part(common, bits, length, unchanged));
        _length += length;
        key.CopyTo(_lastKey);
        _lastKeyLength = key.Length;
    }

    /// <summary>Emits the longest run of leading parts that have more bits in common with each other than with either neighbour.</summary>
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

    /// <summary>An entry or an unchanged page, with the number of bits that it has in common with the previous part.</summary>
    private readonly record struct Part(int CommonBefore, int Bits, int Length, Page? Unchanged);
}
