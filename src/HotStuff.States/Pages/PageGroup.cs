namespace HotStuff.States;

/// <summary>Consecutive pages of a fetch. The missing ones fit one answer, unless they are a single page. Not thread-safe.</summary>
internal sealed class PageGroup(int chunkBytes)
{
    // Pages that are here already wait in memory for the missing ones before them.
    private const int MostBytes = 2 * 1024 * 1024;

    private readonly List<(Page Page, ReadOnlyMemory<byte> Entries)> _pages = [];
    private readonly List<(byte[] Start, int Length)> _runs = [];
    private int _missingBytes;
    private int _requestBytes;
    private byte[] _received = [];
    private int _receivedBytes;

    public int Bytes { get; private set; }

    public bool IsComplete => _missingBytes == 0;

    /// <summary>Whether a long page has come in part. That cannot be verified, so the rest must come from the same peer.</summary>
    public bool IsBegun => _receivedBytes > 0;

    /// <summary>The request for the bytes that are still missing.</summary>
    public byte[] Request => PageRequest.Encode(_runs, _receivedBytes);

    /// <summary>The entries of each page, once complete.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Entries => _pages.Select(page => page.Entries);

    /// <summary>Adds a page with its entries, or none if they are missing. False if the group is full.</summary>
    public bool TryAdd(Page page, ReadOnlyMemory<byte> entries)
    {
        if (Bytes >= MostBytes || (entries.IsEmpty && !TryAddMissing(page)))
            return false;
        _pages.Add((page, entries));
        Bytes += page.Length;
        return true;
    }

    /// <summary>Takes an untrusted answer to <see cref="Request"/>. False if it is wrong; the group then starts over.</summary>
    public bool Take(ReadOnlySpan<byte> answer)
    {
        if (answer.Length != Math.Min(chunkBytes, _missingBytes - _receivedBytes))
            return StartOver();
        // The certified index gives the length.
        if (_received.Length == 0)
            _received = new byte[_missingBytes];
        answer.CopyTo(_received.AsSpan(_receivedBytes));
        _receivedBytes += answer.Length;
        if (_receivedBytes < _missingBytes)
            return true;

        var missing = Enumerable.Range(0, _pages.Count).Where(i => _pages[i].Entries.IsEmpty).ToList();
        var found = new List<ReadOnlyMemory<byte>>();
        ReadOnlyMemory<byte> rest = _received;
        foreach (var page in missing.Select(i => _pages[i].Page))
        {
            found.Add(rest[..page.Length]);
            rest = rest[page.Length..];
            if (!page.Has(found[^1].Span))
                return StartOver();
        }

        foreach (var (i, entries) in missing.Zip(found))
            _pages[i] = (_pages[i].Page, entries);
        _missingBytes = 0;
        return true;
    }

    /// <summary>Drops unverified bytes, and returns false.</summary>
    public bool StartOver()
    {
        _receivedBytes = 0;
        return false;
    }

    private bool TryAddMissing(Page page)
    {
        var continuesRun = _pages is [.., { Entries.IsEmpty: true }];
        var requestBytes = _requestBytes + (continuesRun ? 0 : KeyValueFields.SizeOf(page.Start) + 4);
        if (_runs.Count > 0 && (_missingBytes + page.Length > chunkBytes || requestBytes > chunkBytes
            || (!continuesRun && _runs.Count == PageRequest.MostRuns)))
        {
            return false;
        }

        if (continuesRun)
            _runs[^1] = (_runs[^1].Start, _runs[^1].Length + page.Length);
        else
            _runs.Add((page.Start, page.Length));
        (_missingBytes, _requestBytes) = (_missingBytes + page.Length, requestBytes);
        return true;
    }
}
