namespace HotStuff.Cluster;

/// <summary>Supplies unverifiable checksums of blocks.</summary>
internal interface IChecksumSource
{
    /// <summary>A page that was never written is empty.</summary>
    ChecksumPage Read(long number);
}

/// <summary>Where a node or an archive keeps its checksums. Any thread may read, and one at a time may write.</summary>
internal interface IChecksumDisk : IChecksumSource, IDisposable
{
    /// <summary>The place, for messages.</summary>
    string Name { get; }

    /// <summary>The <see cref="ProgramBuild"/> that last completed a start, and its contract from the second line on.</summary>
    string? Build { get; set; }

    /// <summary>The write survives a crash of the process, and with <paramref name="flushes"/> also a power loss.</summary>
    void Write(long page, int offset, ReadOnlySpan<byte> bytes, bool flushes);

    /// <summary>May keep some of the pages.</summary>
    void DeleteBelow(long page);
}

/// <summary>The checksums of a node without a data directory.</summary>
internal sealed class MemoryChecksums : IChecksumDisk
{
    private readonly Lock _lock = new();
    private readonly Dictionary<long, byte[]> _pages = [];

    public string Name => ChecksumFolder.FolderName;

    public string? Build { get; set; }

    public ChecksumPage Read(long number)
    {
        lock (_lock)
            return new ChecksumPage(number, _pages.GetValueOrDefault(number));
    }

    public void Write(long page, int offset, ReadOnlySpan<byte> bytes, bool flushes)
    {
        lock (_lock)
            bytes.CopyTo((_pages.GetValueOrDefault(page) ?? (_pages[page] = new byte[ChecksumPage.Bytes])).AsSpan(offset));
    }

    public void DeleteBelow(long page)
    {
        lock (_lock)
        {
            foreach (var old in _pages.Keys.Where(number => number < page).ToList())
                _pages.Remove(old);
        }
    }

    public void Dispose()
    {
    }
}
