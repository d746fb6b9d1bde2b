namespace HotStuff.StateMachine.Events;

/// <summary>Bytes of which the first were uploaded in parts, because they exceed one command.</summary>
internal readonly record struct Blob(string Upload, long Uploaded, ReadOnlyMemory<byte> Tail)
{
    public static Blob Read(WireReader from, int maxBytes)
    {
        var (upload, uploaded) = (from.Text(EventLimits.WriterBytes), from.Number(maxBytes));
        return new Blob(upload, uploaded, from.Bytes(maxBytes - (int)uploaded));
    }
}

/// <summary>The parts of long writes and of snapshots.</summary>
internal sealed class Uploads(Space space)
{
    private const long AbandonedAfterBlocks = 100_000;
    private const int MaxParts = 65_536;
    private const int MaxPartsPerDownload = 256;

    public EventStatus Add(string name, long position, ReadOnlySpan<byte> part, long height)
    {
        // Each part removes at most one abandoned upload, which is enough to keep them from piling up.
        if (space.Scan(EntryKind.Pending, "").FirstOrDefault().Value is { } oldest && height - oldest.Number() > AbandonedAfterBlocks)
            Remove(space.DiscardedUpload = oldest.Text());
        if (space.Has(EntryKind.Part, name, position))
            return space.Repeat();
        var (pending, bytes, parts) = Find(name);
        if ((pending == 0 && parts > 0) || parts == MaxParts || part.IsEmpty || bytes + part.Length > EventLimits.SnapshotBytes)
            return EventStatus.Malformed;
        if (pending == 0)
        {
            pending = space.Scan(EntryKind.Pending, "", isDescending: true).FirstOrDefault().Number + 1;
            space.Put(EntryKind.Pending, "", pending, new WireWriter().Number(height).Text(name).Span);
        }

        space.Put(EntryKind.Part, name, position, part);
        Save(name, pending, bytes + part.Length, parts + 1);
        return EventStatus.Ok;
    }

    /// <summary>Whether all parts have arrived, and belong to no snapshot yet.</summary>
    public bool IsReady(Blob blob) => Find(blob.Upload) is var found && found.Bytes == blob.Uploaded && found is not (0, _, > 0);

    /// <summary>Joins the parts of a ready blob, and removes them.</summary>
    public ReadOnlyMemory<byte> Take(Blob blob)
    {
        var joined = space.Scan(EntryKind.Part, blob.Upload).Aggregate(new WireWriter(), (all, part) => all.Raw(part.Value.Rest.Span));
        Remove(space.DiscardedUpload = blob.Upload);
        return joined.Raw(blob.Tail.Span).Memory;
    }

    /// <summary>Keeps a ready blob until <see cref="Remove"/>.</summary>
    public void Keep(Blob blob)
    {
        var (pending, bytes, parts) = Find(blob.Upload);
        space.Delete(EntryKind.Pending, "", pending);
        space.Put(EntryKind.Part, blob.Upload, bytes, blob.Tail.Span);
        Save(blob.Upload, pending: 0, bytes + blob.Tail.Length, parts + 1);
    }

    public void Discard(string name)
    {
        if (Find(name).Pending > 0)
            Remove(name);
    }

    public void Remove(string name)
    {
        foreach (var position in space.Scan(EntryKind.Part, name).Select(part => part.Number).ToList())
            space.Delete(EntryKind.Part, name, position);
        space.Delete(EntryKind.Pending, "", Find(name).Pending);
        space.Delete(EntryKind.Upload, name);
    }

    public EventStatus Download(string name, long position, WireWriter response)
    {
        foreach (var (_, part) in space.Scan(EntryKind.Part, name, position).Take(MaxPartsPerDownload))
        {
            if (response.Raw(part.Rest.Span).Length >= EventLimits.PageBytes)
                break;
        }

        return response.Length > 0 ? EventStatus.Ok : EventStatus.Missing;
    }

    private (long Pending, long Bytes, long Parts) Find(string name)
    {
        var upload = space.Read(EntryKind.Upload, name);
        return (upload.Number(), upload.Number(), upload.Number());
    }

    private void Save(string name, long pending, long bytes, long parts) =>
        space.Put(EntryKind.Upload, name, 0, new WireWriter().Number(pending).Number(bytes).Number(parts).Span);
}
