namespace HotStuff.StateStore;

/// <summary>The keys that one write batch has changed.</summary>
/// <param name="After">The height of the database before the batch.</param>
/// <param name="Height">Its height after the batch.</param>
/// <param name="Keys">The first and last key of each range. For a single key, the last one is empty.</param>
internal sealed record BatchKeys(Height After, Height Height, ReadOnlyMemory<byte> Keys)
{
    // A note has the SHA-256 of the rest, both heights, the id of the batch's last block, and the keys.
    private const int HeadBytes = Digest.Size + 8 + 8 + Digest.Size;

    /// <summary>The batches from a height up to the database's last block; null unless intact notes cover all of that way.</summary>
    /// <remarks>A crash right after a batch leaves a gap, and so does a binary that writes no notes.</remarks>
    public static List<BatchKeys>? TryLoad(IDatabaseNotes notes, Height after, Block last)
    {
        List<BatchKeys> batches = [];
        for (; after < last.Height; after = batches[^1].Height)
        {
            var note = notes.Read(after.Number);
            var reader = new CanonicalReader(note);
            var (digest, start, end, block) = (reader.Digest(), reader.Int64(), reader.Int64(), reader.Digest());
            if (reader.Failed || digest != Digest.Of(note.AsSpan(Digest.Size)) || start != after.Number || end <= start
                || (end >= last.Height.Number && block != last.Id.Hash))
            {
                return null;
            }

            batches.Add(new BatchKeys(after, new Height(end), note.AsMemory(HeadBytes)));
        }

        return batches;
    }

    public void Save(IDatabaseNotes notes, BlockId last)
    {
        var note = new byte[HeadBytes + Keys.Length];
        var writer = new CanonicalWriter(note.AsSpan(Digest.Size));
        writer.Int64(After.Number);
        writer.Int64(Height.Number);
        writer.Digest(last.Hash);
        writer.Bytes(Keys.Span);
        new CanonicalWriter(note).Digest(Digest.Of(note.AsSpan(Digest.Size)));
        notes.Write(After.Number, note);
    }
}
