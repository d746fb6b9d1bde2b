namespace HotStuff.StateMachine.Events;

/// <summary>The snapshots of one persistence id.</summary>
internal sealed class ActorSnapshots(Space space, string id)
{
    private readonly Uploads _uploads = new(space);

    /// <summary>
    /// With <paramref name="saves"/>, the snapshot is stored only if no other has been since the client read that count, so a delayed
    /// command has no effect. Without it, of two snapshots with one sequence number the one with the later time is kept.
    /// </summary>
    public EventStatus Save(long sequence, long ticks, Blob blob, long? saves, long height)
    {
        var old = Find(sequence);
        if (old?.Upload == blob.Upload)
            return space.Repeat();
        if (saves is null && old?.Ticks > ticks)
            return EventStatus.Ok;
        var head = Head.Of(space, id);
        if (saves is not null && saves != head.Saves)
            return EventStatus.Conflict;
        if (!_uploads.IsReady(blob))
            return EventStatus.Missing;
        if (old is not null)
            _uploads.Remove(old.Upload);
        _uploads.Keep(blob);
        var info = new SnapshotInfo(sequence, ticks, blob.Upload, blob.Uploaded + blob.Tail.Length);
        space.Put(EntryKind.Snapshot, id, sequence, info.Write().Span);
        new EventLog(space).Register(id, height);
        if (saves is not null)
            (head with { Saves = head.Saves + 1 }).Save(space, id);
        return EventStatus.Ok;
    }

    /// <summary>The request names the upload, so that a delayed copy of it cannot delete a later snapshot.</summary>
    public void Delete(long sequence, string upload)
    {
        if (Find(sequence)?.Upload != upload)
            return;
        _uploads.Remove(upload);
        space.Delete(EntryKind.Snapshot, id, sequence);
    }

    public void List(long highest, WireWriter response)
    {
        foreach (var (_, info) in space.Scan(EntryKind.Snapshot, id, 0, highest, isDescending: true).Take(EventLimits.SnapshotsPerList))
            response.Raw(info.Rest.Span);
    }

    private SnapshotInfo? Find(long sequence) =>
        space.Read(EntryKind.Snapshot, id, sequence) is { HasMore: true } info ? SnapshotInfo.Read(info) : null;
}
