namespace HotStuff.Typed;

/// <summary>The value of a stored response: the length of its charge (1), the charge, and the content.</summary>
internal static class ChargedEntry
{
    /// <summary>The content is the response, after a label that identifies its command if the key does not.</summary>
    public static byte[] Of(byte[] charge, ReadOnlySpan<byte> label, byte[] answer)
    {
        var entry = new byte[1 + charge.Length + label.Length + answer.Length];
        entry[0] = (byte)charge.Length;
        charge.CopyTo(entry, 1);
        label.CopyTo(entry.AsSpan(1 + charge.Length));
        answer.CopyTo(entry, entry.Length - answer.Length);
        return entry;
    }

    public static ReadOnlySpan<byte> ChargeOf(ReadOnlySpan<byte> entry) => entry.Slice(1, entry[0]);

    public static ReadOnlySpan<byte> ContentOf(ReadOnlySpan<byte> entry) => entry[(1 + entry[0])..];
}
