namespace HotStuff.Typed;

/// <summary>
/// Reads ahead the <see cref="NamedResponses"/> that expire next, because on disk a seek takes longer than a command. It always holds the
/// front of their queue, without gaps, so it affects no result.
/// </summary>
internal sealed class ExpiringResponses(EntryStore store)
{
    public const int MaxResponses = 512;
    private const int MaxBytes = 256 * 1024;

    private static readonly byte[] End = [0, (byte)(OwnEntry.NamedResponse + 1)];

    private readonly LinkedList<Response> _ahead = [];
    private int _generation;

    /// <summary>The response that expires first; null if there is none.</summary>
    public Response? First(in Clock clock)
    {
        if (_generation != store.Generation || _ahead.Count == 0)
            ReadAhead(clock);
        return _ahead.First?.Value;
    }

    public void NoteFirstDeleted() => _ahead.RemoveFirst();

    /// <summary>A new response stays for at least a minute, so callers can waste only one read per minute.</summary>
    public void NoteAdded(long expiry)
    {
        while (_ahead.Last?.Value.Expiry >= expiry)
            _ahead.RemoveLast();
    }

    private void ReadAhead(in Clock clock)
    {
        _ahead.Clear();
        _generation = store.Generation;
        using var cursor = store.Entries.OpenCursor();
        // Starting at the next expiry skips the tombstones of all earlier responses, even after a restart.
        cursor.Seek(OwnKeys.Of(OwnEntry.NamedResponse, clock.NextNamedExpiry), End);
        for (var bytes = 0; cursor.IsValid && _ahead.Count < MaxResponses && bytes < MaxBytes; cursor.Next())
        {
            var entry = cursor.Value;
            _ahead.AddLast(new Response(cursor.Key.ToArray(), ChargedEntry.ChargeOf(entry).ToArray(), entry.Length));
            bytes += entry.Length;
        }
    }

    internal readonly record struct Response(byte[] Key, byte[] Charge, int Length)
    {
        public long Expiry => OwnKeys.NumberOf(Key);
    }
}
