using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>Holds every execution of a block against the first one on this node, also across restarts. Thread-safe.</summary>
/// <remarks>It has only this node's own checksums, and those of a restored chain, so no peer can make a replay differ.</remarks>
internal sealed class StoredChecksums(IChecksumDisk disk, IBlockStore blocks) : IChecksumSource, IDisposable
{
    public const string Manual = "docs/operate/faulty-rules.md, \"A replay differs\"";

    private readonly Lock _lock = new();
    private ChecksumPage? _current;
    private Height? _withdrawnFrom;

    // The lowest height whose checksum the archive may lack; null if it has all.
    private Height? _unarchived = Height.Genesis;

    /// <inheritdoc cref="IChecksumDisk.Build"/>
    public string? Build
    {
        get => Use(() => disk.Build);
        set => Use(() => disk.Build == value ? value : disk.Build = value);
    }

    /// <summary>Stores what a block has produced, or compares it with the stored checksum. Call it before any result is sent.</summary>
    /// <exception cref="StoreException">The block has produced something else before, or the disk has failed.</exception>
    public void Check(Block block, uint outcome)
    {
        if (block.IsEmpty || Use(() => FindOrStore(block, outcome)) == outcome)
            return;
        throw new StoreException(
            $"block {block.Height.Number} has other results or rows than when it was first executed, so this program would change what "
            + "clients were told. Start the previous program, and put the change under a new version of the rules (hotstuff rehearse "
            + $"finds the command). To accept the new results instead, delete {disk.Name}, and state/live beside it ({Manual})");
    }

    /// <summary>Whether <see cref="Check"/> would compare the block's outcome. An empty block has none.</summary>
    public bool Has(Block block) => block.IsEmpty || Use(() => PageOf(block).OutcomeOf(block) is not null);

    /// <summary>Gives up the checksums of a state that is wrong since a height, and stores none until <see cref="Resume"/>.</summary>
    /// <remarks>Otherwise they would stop the replay that repairs the state.</remarks>
    public void Withdraw(Height from) => Use(() =>
    {
        if (_withdrawnFrom <= from)
            return false;
        foreach (var page in PagesFrom(from))
            page.Update(height => height >= from && page.Find(height) is not null ? StoredChecksum.Withdrawn : null, disk, flushes: true);
        (_withdrawnFrom, _current) = (from, null);
        NoteUnarchived(from);
        return true;
    });

    /// <summary>Call it when a certified snapshot has replaced the state.</summary>
    public void Resume()
    {
        lock (_lock)
            _withdrawnFrom = null;
    }

    /// <summary>Copies the new checksums to an archive. One thread may call it.</summary>
    /// <exception cref="IOException">The archive cannot be written.</exception>
    public void CopyTo(IChecksumDisk archive)
    {
        Height? from;
        lock (_lock)
            (from, _unarchived) = (_unarchived, null);
        if (from is null)
            return;
        try
        {
            // The executor does not wait for the archive's disk.
            foreach (var page in PagesFrom(from.Value))
                archive.Read(page.Number).Update(page.Find, archive, flushes: false);
        }
        catch
        {
            lock (_lock)
                NoteUnarchived(from.Value);
            throw;
        }
    }

    public ChecksumPage Read(long number) => Use(() => disk.Read(number));

    public void Dispose()
    {
        lock (_lock)
            disk.Dispose();
    }

    private uint FindOrStore(Block block, uint outcome)
    {
        if (_withdrawnFrom is not null)
            return outcome;
        var page = PageOf(block);
        if (page.OutcomeOf(block) is { } stored)
            return stored;
        var slot = page.Put(block.Height, new StoredChecksum(StoredChecksum.KeyOf(block), outcome));
        disk.Write(page.Number, ChecksumPage.OffsetOf(block.Height), slot, flushes: false);
        NoteUnarchived(block.Height);
        return outcome;
    }

    private ChecksumPage PageOf(Block block)
    {
        var number = ChecksumPage.NumberOf(block.Height);
        if (_current?.Number == number)
            return _current;
        disk.DeleteBelow(ChecksumPage.NumberOf(blocks.OldestHeight));
        return _current = disk.Read(number);
    }

    private IEnumerable<ChecksumPage> PagesFrom(Height first) =>
        ChecksumPage.NumbersOf(first > blocks.OldestHeight ? first : blocks.OldestHeight, blocks.CommittedHeight).Select(Read);

    private void NoteUnarchived(Height height) => _unarchived = _unarchived < height ? _unarchived : height;

    private T Use<T>(Func<T> access)
    {
        try
        {
            lock (_lock)
                return access();
        }
        catch (Exception problem) when (FileErrors.Is(problem))
        {
            throw StoreErrors.Unwritable(disk.Name, problem);
        }
    }
}
