using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>The snapshot in a backup file, whose chunks begin at an offset.</summary>
internal sealed class BackupSnapshot(
    RecordFile file, long start, CheckpointCertificate checkpoint, SnapshotManifest manifest, KnownEpochs epochs)
    : CertifiedSnapshot(checkpoint, manifest, epochs)
{
    public override IEnumerable<FileRecord> ReadAll()
    {
        var offset = start;
        foreach (var chunk in ReadChunks())
        {
            yield return chunk;
            offset = chunk.Next;
        }

        foreach (var pages in IsPaged() ? ReadPages(offset) : [])
            yield return pages;
    }

    protected override IEnumerable<FileRecord> ReadChunks()
    {
        var offset = start;
        for (var index = 0; index < Manifest.Chunks.Length; index++)
        {
            var chunk = file.Read(offset, RecordKind.Chunk);
            yield return Manifest.IsChunk(index, chunk.Content.Span)
                ? chunk
                : throw file.Altered(offset, $"chunk {index} of the snapshot differs from its certified digest");
            offset = chunk.Next;
        }
    }

    protected override StoreException Altered(string how) => file.Altered(start, how);

    /// <summary>Returns the records of pages from an offset on. Each holds the entries of one or more whole pages.</summary>
    private IEnumerable<FileRecord> ReadPages(long offset)
    {
        FileRecord? record = null;
        var rest = ReadOnlyMemory<byte>.Empty;
        foreach (var page in ReadIndex())
        {
            if (rest.IsEmpty)
            {
                record = file.Read(record?.Next ?? offset, RecordKind.Pages);
                rest = record.Value.Content;
            }

            if (rest.Length < page.Length || !page.Has(rest.Span[..page.Length]))
                throw file.Altered(record!.Value.Offset, "a page of the state differs from its certified digest");
            rest = rest[page.Length..];
            if (rest.IsEmpty)
                yield return record!.Value;
        }

        if (!rest.IsEmpty)
            throw file.Altered(record!.Value.Offset, "there are entries beyond the last page");
    }
}
