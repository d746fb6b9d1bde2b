namespace HotStuff.Consensus;

/// <summary>Fields that the safety record, the signing record and the snapshot head encode alike.</summary>
internal static class RecordFields
{
    /// <summary>Appends the SHA-256 of all bytes written to <paramref name="buffer"/>, and returns the record.</summary>
    public static byte[] Seal(this ref CanonicalWriter writer, byte[] buffer)
    {
        writer.Digest(Digest.Of(buffer.AsSpan(0, writer.Length)));
        return buffer[..writer.Length];
    }

    /// <summary>Whether a record ends in the SHA-256 of its other bytes.</summary>
    public static bool IsSealed(ReadOnlySpan<byte> record) =>
        record.Length >= Digest.Size && Digest.Of(record[..^Digest.Size]) == new Digest(record[^Digest.Size..]);

    public static bool HasTag(this ref CanonicalReader reader, ReadOnlySpan<byte> tag) => reader.Take(reader.Byte()).SequenceEqual(tag);

    /// <summary>Writes and returns the presence of an optional part.</summary>
    public static bool Presence(this ref CanonicalWriter writer, bool isPresent)
    {
        writer.Byte(isPresent ? (byte)1 : (byte)0);
        return isPresent;
    }

    public static void Write(this ref CanonicalWriter writer, Signature signature)
    {
        writer.UInt16(checked((ushort)signature.Bytes.Length));
        writer.Bytes(signature.Bytes.Span);
    }

    public static void Write(this ref CanonicalWriter writer, VoteStatement statement)
    {
        writer.Int64(statement.Epoch.Number);
        writer.Int64(statement.View.Number);
        writer.Digest(statement.Block.Hash);
        writer.Byte((byte)statement.Phase);
    }

    public static void Write(this ref CanonicalWriter writer, CheckpointStatement statement)
    {
        writer.Int64(statement.Epoch.Number);
        writer.Int64(statement.Height.Number);
        writer.Digest(statement.Block.Hash);
        writer.Digest(statement.Snapshot);
    }

    public static Signature ReadSignature(this ref CanonicalReader reader) => new(reader.Take(reader.UInt16()).ToArray());

    public static VoteStatement ReadVote(this ref CanonicalReader reader) =>
        new(new Epoch(reader.Int64()), new View(reader.Int64()), new BlockId(reader.Digest()), (Phase)reader.Byte());

    public static ComplaintStatement ReadComplaint(this ref CanonicalReader reader) =>
        new(new Epoch(reader.Int64()), new View(reader.Int64()));

    public static CheckpointStatement ReadCheckpoint(this ref CanonicalReader reader) =>
        new(new Epoch(reader.Int64()), new Height(reader.Int64()), new BlockId(reader.Digest()), reader.Digest());
}
