namespace HotStuff.Persistence;

/// <summary>Transfers writes and snapshots that exceed one request.</summary>
internal sealed class Blobs(StoreClient store)
{
    // The largest snapshot takes 16 round trips, or 32 with the smallest commands. Half of the client's window stays free for others.
    private const int BytesInFlight = 4 * 1024 * 1024;
    private const int MaxPartsInFlight = 2048;

    /// <summary>Uploads what does not fit into a command, and passes the blob's fields to <paramref name="submit"/>.</summary>
    public async Task UploadAsync(ReadOnlyMemory<byte> blob, bool isKept, Func<WireWriter, Task> submit, CancellationToken cancellation)
    {
        var size = store.PartBytes;
        var parts = (blob.Length - 1) / size;
        var upload = isKept || parts > 0 ? Guid.NewGuid().ToString("N") : "";
        try
        {
            if (parts > 0)
                await Pipeline.RunAsync(Enumerable.Range(0, parts), Math.Min(BytesInFlight / size, MaxPartsInFlight), SendAsync);
            await submit(new WireWriter().Text(upload).Number(parts * size).Bytes(blob.Span[(parts * size)..]));
        }
        catch when (parts > 0)
        {
            _ = DiscardAsync(upload);
            throw;
        }

        Task SendAsync(int part) => store.SubmitAsync(
            StoreClient.Request(EventOperation.Upload, upload).Number(part * size).Bytes(blob.Span.Slice(part * size, size)), cancellation);
    }

    public async Task<ReadOnlyMemory<byte>> DownloadAsync(SnapshotInfo snapshot, CancellationToken cancellation)
    {
        var first = await FetchAsync(0);
        if (first.Length >= snapshot.Length)
            return first;

        // A response consists of whole parts, which have one size. So the first tells where the others begin.
        var (bytes, size) = (new byte[snapshot.Length], first.Length);
        first.CopyTo(bytes);
        await Pipeline.RunAsync(Enumerable.Range(1, (bytes.Length - 1) / size), BytesInFlight / EventLimits.PageBytes, async number =>
        {
            var piece = await FetchAsync(number * size);
            if (piece.Length != Math.Min(size, bytes.Length - (number * size)))
                throw new InvalidDataException("a stored snapshot was not written by this plugin");
            piece.CopyTo(bytes.AsMemory(number * size));
        });
        return bytes;

        async Task<ReadOnlyMemory<byte>> FetchAsync(int position) => (await store.QueryAsync(
            StoreClient.Request(EventOperation.Download, snapshot.Upload).Number(position), atLeast: null, cancellation)).Rest;
    }

    // One attempt is enough, because the replicas also remove abandoned uploads, though much later.
    private async Task DiscardAsync(string upload)
    {
        var command = StoreClient.Request(EventOperation.Discard, upload);
        Task sent = store.Client.ReadAsync(StoreClient.InSpace(await store.SpaceAsync(store.Stopped), command), store.Stopped);
        await sent.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
