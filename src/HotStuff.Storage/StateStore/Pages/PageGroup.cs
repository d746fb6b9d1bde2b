namespace HotStuff.StateStore;

/// <summary>
/// Consecutive pages of a fetch. The missing pages fit into one response, except that a single page may need several. Not thread-safe.
/// </summary>
internal sealed class PageGroup(int chunkBytes)
{
    // Pages found locally wait in memory for the missing pages before them.
    private const int MaxBytes = 2 * 1024 * 1024;

    private readonly List<(Page Page, ReadOnlyMemory<byte> Entries)> _pages = [];
    private readonly List<(byte[] Start, int Length)> _runs = [];
    private int _requestBytes;

    public int Bytes { get; private set; }

    /// <summary>The length of the missing pages, according to the certified index.</summary>
    public int MissingBytes { get; private set; }

    public bool IsComplete => MissingBytes == 0;

    /// <summary>The entries of each page, once complete.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Entries => _pages.Select(page => page.Entries);

    /// <summary>Adds a page with its entries, which are empty if the page is missing. False if the group is full.</summary>
    public bool TryAdd(Page page, ReadOnlyMemory<byte> entries)
    {
        if (Bytes >= MaxBytes || (entries.IsEmpty && !TryAddMissing(page)))
            return false;
        _pages.Add((page, entries));
        Bytes += page.Length;
        return true;
    }

    /// <summary>The request for the missing pages, without the bytes that a peer has already sent.</summary>
    public byte[] RequestAfter(int receivedBytes) => PageRequest.Encode(_runs, receivedBytes);

    /// <summary>Verifies and keeps the untrusted bytes of all missing pages. False if they are wrong.</summary>
    public bool Take(ReadOnlyMemory<byte> received)
    {
        if (received.Length != MissingBytes)
            return false;
        var missing = Enumerable.Range(0, _pages.Count).Where(i => _pages[i].Entries.IsEmpty).ToList();
        var found = new List<ReadOnlyMemory<byte>>();
        var rest = received;
        foreach (var page in missing.Select(i => _pages[i].Page))
        {
            found.Add(rest[..page.Length]);
            rest = rest[page.Length..];
            if (!page.Has(found[^1].Span))
                return false;
        }

        foreach (var (i, entries) in missing.Zip(found))
            _pages[i] = (_pages[i].Page, entries);
        MissingBytes = 0;
        return true;
    }

    private bool TryAddMissing(Page page)
    {
        var continuesRun = _pages is [.., { Entries.IsEmpty: true }];
        var requestBytes = _requestBytes + (continuesRun ? 0 : KeyValueFields.SizeOf(page.Start) + 4);
        if (_runs.Count > 0 && (MissingBytes + page.Length > chunkBytes || requestBytes > chunkBytes
            || (!continuesRun && _runs.Count == PageRequest.MaxRuns)))
        {
            return false;
        }

        if (continuesRun)
            _runs[^1] = (_runs[^1].Start, _runs[^1].Length + page.Length);
        else
            _runs.Add((page.Start, page.Length));
        MissingBytes += page.Length;
        _requestBytes = requestBytes;
        return true;
    }
}
