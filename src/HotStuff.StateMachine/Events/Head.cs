namespace HotStuff.StateMachine.Events;

/// <summary>What a space knows about one persistence id.</summary>
/// <param name="Highest">The highest sequence number.</param>
/// <param name="Deleted">The deletion mark. No read returns an event up to this number.</param>
/// <param name="Digest">Identifies the last write.</param>
/// <param name="Hidden">How many numbers up to the mark may still have entries, because their deletion is in progress.</param>
/// <param name="Saves">How many <see cref="EventOperation.ReplaceSnapshot"/> commands have succeeded.</param>
internal readonly record struct Head(long Highest, long Deleted, ReadOnlyMemory<byte> Digest, long Hidden, long Saves)
{
    public static Head Of(Space space, string id)
    {
        var from = space.Read(EntryKind.Head, id);
        return new Head(from.Number(), from.Number(), from.Bytes(), from.Number(), from.Number());
    }

    /// <summary>Before typed format 3, the last two fields are always 0, and the entry must not have them.</summary>
    public void Save(Space space, string id)
    {
        var entry = new WireWriter().Number(Highest).Number(Deleted).Bytes(Digest.Span);
        space.Put(EntryKind.Head, id, 0, (Hidden > 0 || Saves > 0 ? entry.Number(Hidden).Number(Saves) : entry).Span);
    }
}
