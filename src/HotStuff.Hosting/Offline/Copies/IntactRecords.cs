using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>Reads the records of an archive file, and skips damaged places, so that one bad sector does not cost the whole file.</summary>
internal sealed class IntactRecords(RecordFile file, bool isOpen, Action<StoreException> damaged)
{
    // A hostile file can claim a long record every few bytes, so the search may read the file only this many times.
    private const int MaxPasses = 32;

    // An open file may grow meanwhile.
    private readonly long _length = file.Length;
    private long _searchedBytes;

    public IEnumerable<FileRecord> From(long offset)
    {
        while (Find(offset) is { } record)
        {
            if (record.Offset > offset)
                damaged(file.Altered(offset, $"{record.Offset - offset} bytes are unreadable"));
            yield return record;
            offset = record.Next;
        }

        // Only an open file may end within a record.
        if (!isOpen)
            _ = file.Read(offset, RecordKind.End);
        else
            _ = file.TryRead(offset);
    }

    private FileRecord? Find(long start)
    {
        for (var offset = start; offset < _length; offset++)
        {
            if (file.ClaimedEnd(offset) is not { } end || end > _length)
                continue;
            // Two plausible headers in a row are rare in other data, which saves most checksums.
            if (offset > start && end + RecordFile.FramingBytes <= _length && file.ClaimedEnd(end) is null)
                continue;
            if (ArchiveFile.TryReadIntact(file, offset) is { Content.IsEmpty: false } record)
                return record;
            if ((_searchedBytes += end - offset) > MaxPasses * _length)
                throw file.Altered(start, $"the remaining {_length - start} bytes are unreadable");
        }

        return null;
    }
}
