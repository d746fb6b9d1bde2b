using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.StateStore;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>The certified snapshot in a backup file, whose chunks begin at an offset. Every read verifies what it returns.</summary>
internal sealed class BackupSnapshot(RecordFile file, long start, SnapshotManifest manifest, ChainId chain, KnownEpochs epochs)
{
    public SnapshotManifest Manifest => manifest;

    /// <summary>The snapshot's last block.</summary>
    public Block ReadRoot()
    {
        using var contents = Open();
        return ReplicatedState.LastBlockOf(contents, epochs.Chain.Latest.Limits.Largest, chain)
            ?? throw file.Altered(start, "the snapshot has no block");
    }

    public IEnumerable<FileRecord> ReadChunks()
    {
        var offset = start;
        for (var index = 0; index < manifest.Chunks.Length; index++)
        {
            var chunk = file.Read(offset, RecordKind.Chunk);
            yield return manifest.IsChunk(index, chunk.Content.Span)
                ? chunk
                : throw file.Altered(offset, $"chunk {index} of the snapshot differs from its certified digest");
            offset = chunk.Next;
        }
    }

    /// <summary>Whether the snapshot is an index of pages, whose entries follow its chunks.</summary>
    public bool IsPaged()
    {
        using var contents = Open();
        return ReplicatedState.IsPaged(contents);
    }

    public IEnumerable<Page> ReadIndex()
    {
        using var head = Open();
        using var index = Open(ReplicatedState.FindMachine(head, chain, epochs.LimitsIn));
        foreach (var page in Page.ReadAll(index))
            yield return page;
    }

    /// <summary>Returns the records of pages from an offset on. Each holds the entries of one or more whole pages.</summary>
    public IEnumerable<FileRecord> ReadPages(long offset)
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

    private SnapshotStream Open(long position = 0)
    {
        var chunks = ReadChunks().Skip((int)(position / manifest.ChunkBytes)).GetEnumerator();
        return new SnapshotStream(_ => chunks.MoveNext() ? chunks.Current.Content : default(ReadOnlyMemory<byte>?), manifest, position);
    }
}
