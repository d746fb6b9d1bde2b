namespace HotStuff.StateMachine;

/// <summary>
/// The running scans of a request. They borrow a few cursors, which are closed when the request ends. An abandoned scan would otherwise pin
/// database files.
/// </summary>
internal sealed class Scans
{
    // With cursors of their own, the scans inside a loop do not move the loop's cursor. Any further scans share the last one.
    private const int MaxCursors = 4;

    private readonly List<Loan> _loans = [];
    private long _scans;
    private long _writes;

    /// <summary>Makes each scan seek again at its next step.</summary>
    public void NoteWrite() => _writes++;

    /// <summary>Closes the cursors. A scan that continues opens another.</summary>
    public void Close()
    {
        foreach (var loan in _loans)
        {
            loan.Scan = null;
            loan.Cursor.Dispose();
        }

        _loans.Clear();
    }

    public IEnumerable<KeyValuePair<byte[], byte[]>> Enumerate(Func<EntryCursor> open, byte[] first, byte[]? limit, bool isDescending)
    {
        var (scan, writes, passed) = (++_scans, _writes, new ScanPosition());
        passed.Set(isDescending ? limit : first);
        Loan? loan = null;
        try
        {
            while (true)
            {
                var isInPlace = loan?.Scan == scan && writes == _writes;
                if (loan?.Scan != scan)
                    loan = Lend(open, scan);
                var cursor = loan.Cursor;
                if (isInPlace)
                    cursor.Next();
                else if (isDescending)
                    cursor.SeekDown(passed.Bound, first);
                else
                    cursor.Seek(passed.Bound, limit);
                writes = _writes;
                if (!cursor.IsValid)
                    yield break;
                var key = cursor.Key.ToArray();
                passed.Pass(key, isDescending);
                yield return new KeyValuePair<byte[], byte[]>(key, cursor.Value.ToArray());
            }
        }
        finally
        {
            if (loan?.Scan == scan)
                loan.Scan = null;
        }
    }

    private Loan Lend(Func<EntryCursor> open, long scan)
    {
        var loan = _loans.Find(one => one.Scan is null);
        if (loan is null && _loans.Count < MaxCursors)
            _loans.Add(new Loan(open()));
        loan ??= _loans[^1];
        loan.Scan = scan;
        return loan;
    }

    private sealed class Loan(EntryCursor cursor)
    {
        public EntryCursor Cursor => cursor;

        /// <summary>The number of the scan that has the cursor; null if it is free.</summary>
        public long? Scan { get; set; }
    }
}
