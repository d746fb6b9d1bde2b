using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>Appends records to the files of one directory of an archive. Finished files are never touched again.</summary>
internal sealed class ArchiveAppender : IDisposable
{
    private readonly string _directory;
    private readonly ChainId _chain;
    private readonly ArchiveDisk _disk;
    private OpenArchiveFile? _open;

    /// <summary>Continues after the last block of the newest file.</summary>
    /// <param name="directory">Created if it is absent.</param>
    /// <param name="genesis">The chain.</param>
    /// <param name="oldestStored">The lowest block that can be written again, if the end of the open file is torn.</param>
    /// <param name="disk">Performs the writes.</param>
    /// <exception cref="StoreException">The open file is damaged, or is not an archive file of this chain.</exception>
    public ArchiveAppender(string directory, Genesis genesis, Height oldestStored, ArchiveDisk disk)
    {
        (_directory, _chain, _disk) = (directory, genesis.ChainId, disk);
        Directory.CreateDirectory(directory);
        _disk.FlushName(directory);
        try
        {
            // The previous process may have died before the file's name was durable.
            if (ArchiveFile.In(directory).FindLast(file => TryResume(file, genesis, oldestStored)) is { } resumed)
                _disk.FlushName(resumed.Path);
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Null if the directory has no block.</summary>
    public Block? Last { get; private set; }

    /// <summary>The size of the open file; 0 if there is none.</summary>
    public long OpenBytes => _open?.Length ?? 0;

    /// <summary>Appends a block, after the proofs of the epochs that have ended since the last one.</summary>
    public void Append(Block block, IEnumerable<Handover> handovers)
    {
        if (_open is null)
        {
            var file = ArchiveFile.New(_directory, block.Height);
            _open = new OpenArchiveFile(file, FileMode.CreateNew, _disk);
            _open.Begin(_chain);
            _disk.FlushName(file.Path);
        }

        foreach (var handover in handovers)
            Append(RecordKind.Handover, HandoverCodec.Encode(handover));
        Append(RecordKind.Block, block.Encoded.Span);
        Last = block;
    }

    /// <summary>Requires an open file.</summary>
    public void Append(RecordKind kind, ReadOnlySpan<byte> content) => _open!.Append(kind, content);

    /// <inheritdoc cref="OpenArchiveFile.Flush"/>
    public void Flush() => _open?.Flush();

    /// <summary>Finishes the open file, if there is one. The next block begins a new file.</summary>
    public void Finish()
    {
        if (_open is not { Name: var file })
            return;
        Append(RecordKind.End, []);
        Flush();
        Dispose();
        File.Move(file.Path, file.FinishedPath, overwrite: false);
        _disk.FlushName(file.Path);
    }

    public void Dispose()
    {
        var open = _open;
        _open = null;
        open?.Dispose();
    }

    /// <summary>False if the file has no block. An open file is then removed.</summary>
    private bool TryResume(ArchiveFile file, Genesis genesis, Height oldestStored)
    {
        _open = file.IsOpen ? new OpenArchiveFile(file, FileMode.Open, _disk) : null;
        _open?.WriteAgain();
        var (last, end) = file.ReadIntact(genesis);
        var isTorn = end < _open?.Length;
        if (isTorn && (last?.Height.Next ?? file.First) is var next && next < oldestStored)
        {
            throw new StoreException(
                $"{file.Path} is damaged at byte {end}, and this replica no longer has block {next.Number} to write it again: check the "
                + "disk, and move the file to another directory. Audits then need another node's archive for these blocks");
        }

        Last = last;
        if (file.IsOpen && last is null)
        {
            Dispose();
            File.Delete(file.Path);
        }

        _open?.Truncate(end);
        return last is not null;
    }
}
