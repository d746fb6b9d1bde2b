namespace HotStuff.StateMachine;

/// <summary>The entries of a state with a <see cref="StorageLedger"/>, without the ledger's entry and the trailers.</summary>
/// <remarks>Its writes bypass the ledger, so they are only for entries that nobody ever pays for.</remarks>
internal sealed class VisibleEntries(IEntries stored, PayerTrailer trailer) : IEntries
{
    private static readonly byte[] FirstKey = [0];

    public long Count => stored.Count - 1;

    public long? KnownCount => stored.KnownCount - 1;

    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        var isFound = stored.TryGet(key, out value);
        value = trailer.ValueOf(value);
        return isFound;
    }

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => stored.Put(key, trailer.Join(value, []));

    public void Delete(ReadOnlySpan<byte> key) => stored.Delete(key);

    public EntryCursor OpenCursor() => new Cursor(stored.OpenCursor(), trailer);

    public EntryCursor OpenPass() => new Cursor(stored.OpenPass(), trailer);

    public void ThrowIfFailed() => stored.ThrowIfFailed();

    private sealed class Cursor(EntryCursor stored, PayerTrailer trailer) : EntryCursor
    {
        public override bool IsValid => stored.IsValid;

        public override ReadOnlySpan<byte> Key => stored.Key;

        public override ReadOnlySpan<byte> Value => trailer.ValueOf(stored.Value);

        public override long Skipped => stored.Skipped;

        public override void Seek(ReadOnlySpan<byte> key, byte[]? limit = null) => stored.Seek(key.IsEmpty ? FirstKey : key, limit);

        public override void SeekDown(ReadOnlySpan<byte> key, byte[] lowest) =>
            stored.SeekDown(key, lowest.Length == 0 ? FirstKey : lowest);

        public override void Next() => stored.Next();

        public override void Dispose() => stored.Dispose();
    }
}

/// <summary>Reads one full snapshot like <see cref="VisibleEntries"/>. The first read must begin at the snapshot's start.</summary>
internal sealed class VisibleSnapshot(IProvableState stored) : IProvableState
{
    private PayerTrailer? _trailer;

    public IEnumerable<SnapshotEntry> ReadEntries(Stream snapshot, bool isWhole)
    {
        foreach (var entry in stored.ReadEntries(snapshot, isWhole))
        {
            if (entry.Key.IsEmpty)
                _trailer = PayerTrailer.OfLedger(entry.Value.Span);
            else
                yield return _trailer is null ? entry : entry with { Value = entry.Value[.._trailer.ValueOf(entry.Value.Span).Length] };
        }
    }
}
