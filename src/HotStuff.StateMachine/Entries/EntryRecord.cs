using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace HotStuff.StateMachine;

/// <summary>An entry or a tombstone at the start of a span. Layout: id, value length, key length, key, value.</summary>
internal readonly ref struct EntryRecord(Span<byte> bytes)
{
    private const int HeaderBytes = 10;
    private const int Removal = -1;

    private readonly Span<byte> _bytes = bytes;

    public int Id => Head.Id;

    public bool IsRemoval => Head.ValueLength == Removal;

    public int Length => HeaderBytes + Head.KeyLength + Math.Max(Head.ValueLength, 0);

    public ReadOnlySpan<byte> Key
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => _bytes.Slice(HeaderBytes, Head.KeyLength);
    }

    /// <summary>Empty for a tombstone.</summary>
    public ReadOnlySpan<byte> Value
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => _bytes.Slice(HeaderBytes + Head.KeyLength, Math.Max(Head.ValueLength, 0));
    }

    private Header Head
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => MemoryMarshal.Read<Header>(_bytes);
    }

    public static int LengthOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => HeaderBytes + key.Length + value.Length;

    public void Write(int id, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isRemoval)
    {
        MemoryMarshal.Write(_bytes, new Header(id, isRemoval ? Removal : value.Length, checked((ushort)key.Length)));
        key.CopyTo(_bytes[HeaderBytes..]);
        value.CopyTo(_bytes[(HeaderBytes + key.Length)..]);
    }

    /// <summary>Overwrites the value in place; false if the length differs.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool TryOverwrite(ReadOnlySpan<byte> value, bool isRemoval) =>
        Head.ValueLength == (isRemoval ? Removal : value.Length) && value.TryCopyTo(_bytes[(HeaderBytes + Head.KeyLength)..]);

    [StructLayout(LayoutKind.Sequential, Pack = 1)]
    private readonly record struct Header(int Id, int ValueLength, ushort KeyLength);
}
