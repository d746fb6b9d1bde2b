using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>Keys and values in commands, results and snapshots: length (LEB128) and bytes.</summary>
internal static class KeyValueFields
{
    public static int SizeOf(ReadOnlySpan<byte> field) => Varint.SizeOf(field.Length) + field.Length;

    public static void Write(IBufferWriter<byte> destination, ReadOnlySpan<byte> field)
    {
        var prefix = Varint.Write(destination.GetSpan(Varint.MaxSize), field.Length);
        destination.Advance(prefix);
        destination.Write(field);
    }

    public static bool TryRead(scoped ref ReadOnlySpan<byte> bytes, out ReadOnlySpan<byte> field)
    {
        field = [];
        if (!Varint.TryRead(ref bytes, out var length) || length > bytes.Length)
            return false;
        field = bytes[..length];
        bytes = bytes[length..];
        return true;
    }
}
