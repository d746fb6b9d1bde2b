namespace HotStuff.StateMachine;

/// <summary>
/// Replaces a seek with at most one step if the key is right ahead. A loop that writes seeks after each row, which only the overlay with
/// its writes needs. In a database, a seek costs more than the write.
/// </summary>
/// <param name="entries">Entries that do not change while this cursor is open. This cursor disposes it.</param>
internal sealed class SteppingCursor(EntryCursor entries) : EntryCursor
{
    // A seek to this bound would find the current entry.
    private readonly ScanPosition _passed = new();
    private bool? _isDescending;
    private byte[]? _end;

    public override bool IsValid => entries.IsValid;

    public override ReadOnlySpan<byte> Key => entries.Key;

    public override ReadOnlySpan<byte> Value => entries.Value;

    public override void Seek(ReadOnlySpan<byte> key, byte[]? limit = null)
    {
        if (!TryStep(key, limit, isDescending: false))
            entries.Seek(key, limit);
    }

    public override void SeekDown(ReadOnlySpan<byte> key, byte[] lowest)
    {
        if (!TryStep(key, lowest, isDescending: true))
            entries.SeekDown(key, lowest);
    }

    public override void Next()
    {
        _passed.Pass(Key, _isDescending == true);
        entries.Next();
    }

    public override void Dispose() => entries.Dispose();

    private bool TryStep(ReadOnlySpan<byte> key, byte[]? end, bool isDescending)
    {
        var order = key.SequenceCompareTo(_passed.Bound);
        if (_isDescending == isDescending && _end == end && (isDescending ? order <= 0 : order >= 0))
        {
            if (IsBehind(key))
                Next();
            if (!IsBehind(key))
                return true;
        }

        (_isDescending, _end) = (isDescending, end);
        _passed.Set(key);
        return false;
    }

    private bool IsBehind(ReadOnlySpan<byte> key) => IsValid && (Key.SequenceCompareTo(key) >= 0) == _isDescending;
}
