using System.Buffers.Binary;

namespace HotStuff.Typed;

/// <summary>
/// The request id of an unnamed command in format 3: a marker (1), a random slot (11), and the number of the slot's use (4). By using a
/// slot again, a client says that it has the previous command's response, and that no copy of that command can still run.
/// </summary>
internal static class SlotId
{
    public const int UseBytes = 4;

    // Other generated ids start with the time.
    private const byte Marker = 0xff;

    public static bool Is(ReadOnlySpan<byte> id) => id[0] == Marker;

    public static ReadOnlySpan<byte> SlotOf(ReadOnlySpan<byte> id) => id[1..^UseBytes];

    public static ReadOnlySpan<byte> UseOf(ReadOnlySpan<byte> id) => id[^UseBytes..];

    public static byte[] New(HostRuntime runtime)
    {
        var id = new byte[Envelope.IdBytes];
        id[0] = Marker;
        runtime.FillRandom(id.AsSpan(1..^UseBytes));
        return id;
    }

    /// <summary>The id of the slot's next use; null if its numbers are used up.</summary>
    public static byte[]? After(ReadOnlySpan<byte> id)
    {
        var use = BinaryPrimitives.ReadUInt32BigEndian(UseOf(id));
        if (use == uint.MaxValue)
            return null;
        var next = id.ToArray();
        BinaryPrimitives.WriteUInt32BigEndian(next.AsSpan(^UseBytes), use + 1);
        return next;
    }
}
