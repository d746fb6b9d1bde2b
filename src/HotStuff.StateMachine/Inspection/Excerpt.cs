namespace HotStuff.StateMachine;

/// <summary>A copy of a value, or of its start if the value is too long.</summary>
/// <param name="Bytes">The copied bytes.</param>
/// <param name="FullLength">The length of the value.</param>
internal readonly record struct Excerpt(byte[] Bytes, int FullLength)
{
    /// <summary>How much of a truncated value is kept.</summary>
    public const int StartBytes = 1024;

    public bool IsTruncated => Bytes.Length < FullLength;

    public static Excerpt Of(ReadOnlySpan<byte> value, int maxBytes) =>
        new(value[..(value.Length <= maxBytes ? value.Length : Math.Min(maxBytes, StartBytes))].ToArray(), value.Length);
}
