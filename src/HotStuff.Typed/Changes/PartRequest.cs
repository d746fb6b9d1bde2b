using System.Buffers.Binary;

namespace HotStuff.Typed;

/// <summary>Requests one of a change's <see cref="RowParts"/>. Like a <see cref="RowsRequest"/>, it is a read of the change feed.</summary>
internal readonly record struct PartRequest(ChangePosition Change, long Index)
{
    private const byte Marker = (byte)'p';

    /// <summary>The request for no changes, which only checks that the feed has the change.</summary>
    public PageRequest Check => new(Change.Number, 0, 0, Change.History);

    public static bool Is(ReadOnlySpan<byte> body) => body.Length == PageRequest.MaxBytes + 1 + 8 && body[PageRequest.MaxBytes] == Marker;

    public static PartRequest Read(ReadOnlySpan<byte> body)
    {
        var check = PageRequest.Read(body);
        return new PartRequest(new ChangePosition(check.After, check.History ?? 0), BinaryPrimitives.ReadInt64BigEndian(body[^8..]));
    }

    public byte[] Write() => [.. Check.Write(), Marker, .. OwnKeys.BytesOf(Index)];
}
