namespace HotStuff.Typed;

/// <summary>
/// Reads ahead the heights and sizes of the changes that the feed drops next. On disk, a lookup for each would take a fifth of a
/// command's time. Changes are immutable, so this affects no result.
/// </summary>
internal sealed class OldestChanges(EntryStore store)
{
    private const int MaxChanges = 256;
    private const int MaxBytes = 256 * 1024;

    private readonly Queue<(long Number, long Height, long Size, RowParts Parts)> _ahead = [];
    private int _generation;

    /// <summary>Describes the oldest change; null if the feed is empty.</summary>
    public (long Height, long Size, RowParts Parts)? Take(in Clock clock)
    {
        if (_generation != store.Generation || !_ahead.TryPeek(out var first) || first.Number != clock.LastDropped + 1)
            ReadAhead(clock);
        return _ahead.TryDequeue(out var oldest) ? (oldest.Height, oldest.Size, oldest.Parts) : null;
    }

    private void ReadAhead(in Clock clock)
    {
        _ahead.Clear();
        _generation = store.Generation;
        using var cursor = store.Entries.OpenPass();
        cursor.Seek(Journal.KeyOf(clock.LastDropped + 1), Journal.KeyOf(clock.LastChange + 1));
        for (var bytes = 0; cursor.IsValid && _ahead.Count < MaxChanges && bytes < MaxBytes; cursor.Next())
        {
            var change = cursor.Value;
            var number = OwnKeys.NumberOf(cursor.Key);
            _ahead.Enqueue((number, ChangeEncoding.HeightOf(change), Journal.SizeOf(change), ChangeEncoding.PartsOf(change)));
            bytes += change.Length;
        }
    }
}
