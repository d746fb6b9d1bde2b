namespace HotStuff.Signatures;

/// <summary>Parses hex strings of an exact length in bytes.</summary>
internal static class Hexadecimal
{
    public static byte[]? TryRead(string text, int length)
    {
        if (text.Length != 2 * length)
            return null;

        var bytes = new byte[length];
        return Convert.FromHexString(text, bytes, out _, out var written) == System.Buffers.OperationStatus.Done && written == length
            ? bytes
            : null;
    }
}
