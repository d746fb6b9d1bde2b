namespace HotStuff.StateStore;

/// <summary>What differs between a full snapshot and an incremental one, for serving, fetching and proofs. Thread-safe.</summary>
internal interface ICheckpointFormat
{
    /// <summary>Whether the snapshot itself contains the entries, so that proving a value takes a Merkle tree over it.</summary>
    bool ContainsEntries { get; }

    /// <summary>The bytes that a peer must fetch to get the state.</summary>
    long StateBytes(SnapshotManifest snapshot);

    /// <summary>Answers a peer's <see cref="PageRequest"/>; empty if the pages are not here.</summary>
    ReadOnlyMemory<byte> ReadPages(SnapshotManifest snapshot, ReadOnlyMemory<byte> request);

    /// <summary>Begins to fetch the entries that belong to a fetched snapshot; null if it contains them.</summary>
    PageFetch? BeginFetch(SnapshotManifest snapshot);

    /// <summary>Looks up a key without reading the snapshot; false if that is impossible. An absent key has the value null.</summary>
    bool TryLookUp(SnapshotManifest snapshot, ReadOnlyMemory<byte> key, out ReadOnlyMemory<byte>? value);
}

/// <summary>A full snapshot, which contains the whole state.</summary>
internal sealed class FullFormat : ICheckpointFormat
{
    public static FullFormat Instance { get; } = new();

    public bool ContainsEntries => true;

    public long StateBytes(SnapshotManifest snapshot) => snapshot.Size;

    public ReadOnlyMemory<byte> ReadPages(SnapshotManifest snapshot, ReadOnlyMemory<byte> request) => default;

    public PageFetch? BeginFetch(SnapshotManifest snapshot) => null;

    public bool TryLookUp(SnapshotManifest snapshot, ReadOnlyMemory<byte> key, out ReadOnlyMemory<byte>? value)
    {
        value = null;
        return false;
    }
}

/// <summary>An incremental snapshot: a page index, whose entries are in a database. They are missing while they are fetched.</summary>
internal sealed class PagedFormat(Checkpoints checkpoints, HostRuntime runtime) : ICheckpointFormat
{
    public bool ContainsEntries => false;

    public long StateBytes(SnapshotManifest snapshot) =>
        checkpoints.Read<long?>(snapshot, entries => entries.Bytes) ?? snapshot.Size;

    public ReadOnlyMemory<byte> ReadPages(SnapshotManifest snapshot, ReadOnlyMemory<byte> request) =>
        checkpoints.Read(snapshot, entries => PageRequest.Answer(entries, request.Span, snapshot.ChunkBytes));

    public PageFetch? BeginFetch(SnapshotManifest snapshot)
    {
        runtime.Reached(RarePath.PagesFetched);
        return checkpoints.Fetch(snapshot);
    }

    public bool TryLookUp(SnapshotManifest snapshot, ReadOnlyMemory<byte> key, out ReadOnlyMemory<byte>? value)
    {
        byte[] buffer = [];
        var length = checkpoints.Read<int?>(
            snapshot, entries => EntryStore.IsKey(key.Span) ? ReadValue(entries, key.Span, ref buffer) : -1);
        value = length >= 0 ? buffer.AsMemory(0, length.Value) : default(ReadOnlyMemory<byte>?);
        return length is not null;
    }

    /// <summary>Returns the length of a value without its <see cref="PayerTrailer"/>; -1 if the key is absent.</summary>
    private static int ReadValue(IEntryDatabase entries, ReadOnlySpan<byte> key, ref byte[] buffer)
    {
        var trailer = entries.Read(StorageLedger.Key, ref buffer) >= 0 ? PayerTrailer.OfLedger(buffer) : null;
        var length = entries.Read(key, ref buffer);
        return trailer is null || length < 0 ? length : trailer.ValueOf(buffer.AsSpan(0, length)).Length;
    }
}
