namespace HotStuff.Storage;

/// <summary>Database keys, big-endian for numeric ordering.</summary>
internal static class RocksKeys
{
    public const int HeightSize = sizeof(long);

    public const int BlockSize = HeightSize + Digest.Size;

    public static byte[] Of(Height height) => Of(height.Number);

    public static byte[] OfHandover(int epoch) => [.. "handover"u8, .. Of(epoch)];

    public static byte[] Of(long number)
    {
        var key = new byte[sizeof(long)];
        new CanonicalWriter(key).Int64(number);
        return key;
    }

    public static Span<byte> Write(Span<byte> key, Height height, BlockId id)
    {
        var writer = new CanonicalWriter(key);
        writer.Int64(height.Number);
        writer.Digest(id.Hash);
        return key;
    }

    public static (Height Height, BlockId Id) ReadBlock(ReadOnlySpan<byte> key)
    {
        var reader = new CanonicalReader(key);
        return (new Height(reader.Int64()), new BlockId(reader.Digest()));
    }

    public static Height ReadHeight(ReadOnlySpan<byte> key) => new(new CanonicalReader(key).Int64());
}
