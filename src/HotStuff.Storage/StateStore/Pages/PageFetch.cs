namespace HotStuff.StateStore;

/// <summary>
/// Fills a new database with the pages of a certified index, in order. Pages found in an older checkpoint or an interrupted fetch are
/// copied locally. The others come from peers and are verified against their digests. Not thread-safe.
/// </summary>
internal sealed class PageFetch : IDisposable
{
    // Bounds the memory use and the duration of one call.
    private const int MaxWaitingBytes = 8 * 1024 * 1024;

    private readonly List<IDisposable> _open = [];
    private readonly List<PageFinder> _finders = [];
    private readonly Queue<PageGroup> _groups = new();
    private readonly IEnumerator<Page> _pages;
    private readonly EntryLoader _loader;
    private readonly int _chunkBytes;
    private readonly Action _install;
    private (Page Page, byte[] Entries)? _next;

    /// <summary>
    /// Takes ownership of <paramref name="target"/> and <paramref name="sources"/>. <paramref name="install"/> runs once the target has all
    /// pages and all these databases are closed.
    /// </summary>
    public PageFetch(IEnumerable<Page> pages, IEntryDatabase target, IEnumerable<IEntryDatabase> sources, int chunkBytes, Action install)
    {
        (_pages, _loader, _chunkBytes, _install) = (pages.GetEnumerator(), new EntryLoader(target), chunkBytes, install);
        _open.AddRange([target, _loader, _pages]);
        foreach (var source in sources)
        {
            _finders.Add(new PageFinder(source));
            _open.AddRange([source, _finders[^1]]);
        }
    }

    /// <summary>Runs when the fetch is complete or disposed.</summary>
    public required Action Closed { get; init; }

    public bool IsComplete { get; private set; }

    /// <summary>Bytes of pages that no peer had to send.</summary>
    public long CopiedBytes { get; private set; }

    /// <summary>The groups that wait for a peer, in order.</summary>
    public IEnumerable<PageGroup> Missing => _groups.Where(group => !group.IsComplete);

    /// <summary>
    /// Writes completed groups and looks up the next pages. Call it after each response, and repeatedly while no group is missing.
    /// </summary>
    /// <exception cref="InvalidDataException">The index has become unreadable.</exception>
    public void Advance()
    {
        while (_groups.TryPeek(out var first) && first.IsComplete)
            Write(_groups.Dequeue());
        for (var waiting = _groups.Sum(group => (long)group.Bytes); waiting < MaxWaitingBytes && HasNext();)
        {
            var group = new PageGroup(_chunkBytes);
            while (HasNext() && group.TryAdd(_next!.Value.Page, _next.Value.Entries))
                _next = null;
            _groups.Enqueue(group);
            waiting += group.Bytes;
        }

        if (_groups.Count > 0 || IsComplete)
            return;
        _loader.Commit();
        CloseDatabases();
        _install();
        IsComplete = true;
        Closed();
    }

    public void Dispose()
    {
        CloseDatabases();
        Closed();
    }

    private void CloseDatabases()
    {
        for (var i = _open.Count - 1; i >= 0; i--)
            _open[i].Dispose();
        _open.Clear();
    }

    private bool HasNext()
    {
        if (_next is not null || _open.Count == 0 || !_pages.MoveNext())
            return _next is not null;
        byte[] entries = [];
        for (var i = 0; i < _finders.Count && entries.Length == 0; i++)
            entries = _finders[i].Find(_pages.Current).ToArray();
        CopiedBytes += entries.Length;
        _next = (_pages.Current, entries);
        return true;
    }

    private void Write(PageGroup group)
    {
        foreach (var page in group.Entries)
            _loader.AddPage(page.Span);
    }
}
