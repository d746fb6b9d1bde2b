namespace HotStuff.Typed;

/// <summary>
/// Requests the rows after a stored key, as they were after a change. It is a read of the change feed, so it has the same rights, bans and
/// metrics, and all binaries reject it in a block.
/// </summary>
internal readonly record struct RowsRequest(ChangePosition At, byte[] AfterKey)
{
    private const byte Marker = (byte)'r';

    /// <summary>The request for no changes, which only checks that the feed has the position.</summary>
    public PageRequest Check => new(At.Number, 0, 0, At.History);

    public static bool Is(ReadOnlySpan<byte> body) => body.Length > PageRequest.MaxBytes && body[PageRequest.MaxBytes] == Marker;

    public static RowsRequest Read(ReadOnlySpan<byte> body)
    {
        var check = PageRequest.Read(body);
        return new RowsRequest(new ChangePosition(check.After, check.History ?? 0), body[(PageRequest.MaxBytes + 1)..].ToArray());
    }

    public byte[] Write() => [.. Check.Write(), Marker, .. AfterKey];
}
