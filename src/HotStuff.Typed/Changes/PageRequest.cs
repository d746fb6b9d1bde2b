using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>
/// Requests the changes after a change number, between two heights. All replicas that have reached <paramref name="UpTo"/> return the same
/// page of results.
/// </summary>
/// <param name="After">The last change number that the subscriber has, <see cref="None"/> or <see cref="Last"/>.</param>
/// <param name="From">The lowest height.</param>
/// <param name="UpTo">The highest height.</param>
/// <param name="History">The <see cref="ChangePosition.History"/> of that change; null to skip the check of the position.</param>
internal readonly record struct PageRequest(long After, long From, long UpTo, long? History = null)
{
    /// <summary>Starts at the height <see cref="From"/>.</summary>
    public const long None = -1;

    /// <summary>Requests only the last change below the height <see cref="From"/>.</summary>
    public const long Last = -2;

    public const int MaxBytes = Bytes + 8;

    private const int Bytes = 3 * 8;

    /// <summary>The only topic of the typed change feed.</summary>
    public static byte[] Topic { get; } = default(PageRequest).Write();

    public static bool IsLength(int length) => length is Bytes or MaxBytes;

    public static PageRequest Read(ReadOnlySpan<byte> body)
    {
        var reader = new CanonicalReader(body);
        return new PageRequest(reader.Int64(), reader.Int64(), reader.Int64(), body.Length > Bytes ? reader.Int64() : null);
    }

    public byte[] Write()
    {
        var bytes = new byte[1 + Bytes + (History is null ? 0 : 8)];
        var writer = new CanonicalWriter(bytes);
        writer.Byte((byte)RequestKind.Changes);
        writer.Int64(After);
        writer.Int64(From);
        writer.Int64(UpTo);
        if (History is { } history)
            writer.Int64(history);
        return bytes;
    }
}
