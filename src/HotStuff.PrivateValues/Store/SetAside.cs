using HotStuff.Consensus;

namespace HotStuff.PrivateValues;

/// <summary>
/// The values on a shelf that the chain does not know, as after a restore, and until when they are kept. They stay in their files, so they
/// are back as soon as their rows are. Thread-safe.
/// </summary>
internal sealed class SetAside(Shelf shelf)
{
    private const string Note = "set-aside";
    private const int EntryBytes = Ids.Bytes + 8;
    private const long Milliseconds = 30 * StoredResponses.Day;

    private ImmutableDictionary<Guid, long> _until = ImmutableDictionary<Guid, long>.Empty;
    private long _first = ValueRow.Never;

    /// <summary>Empty until the first <see cref="ReplaceAsync"/>. Times are Unix milliseconds.</summary>
    public IReadOnlyDictionary<Guid, long> Until => _until;

    /// <summary>No value's time ends earlier.</summary>
    public long First => Volatile.Read(ref _first);

    /// <summary>Takes the result of a complete check. A value that was set aside before keeps its time.</summary>
    public async Task ReplaceAsync(IEnumerable<FileEntry> unknown, long now)
    {
        var noted = shelf.ReadNote(Note).Chunk(EntryBytes).Where(entry => entry.Length == EntryBytes).DistinctBy(entry => Ids.Read(entry))
            .ToDictionary(entry => Ids.Read(entry), entry => new CanonicalReader(entry.AsSpan(Ids.Bytes)).Int64());
        var until = _until = unknown.ToImmutableDictionary(
            entry => entry.Id,
            entry => Math.Min(entry.EraseAt, noted.GetValueOrDefault(entry.Id, _until.GetValueOrDefault(entry.Id, now + Milliseconds))));
        NoteFirst();
        if (until.Count != noted.Count || !until.Keys.All(noted.ContainsKey))
            await shelf.WriteNoteAsync(Note, [.. until.SelectMany(one => Ids.BytesOf(one.Key).Concat(OwnKeys.BytesOf(one.Value)))]);
    }

    public void Remove(IReadOnlyCollection<Guid> ids)
    {
        if (ImmutableInterlocked.Update(ref _until, until => until.RemoveRange(ids)))
            NoteFirst();
    }

    private void NoteFirst() => Volatile.Write(ref _first, _until.Values.Append(ValueRow.Never).Min());
}
