using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>Appends records to the files of one directory of an archive. Finished files are never touched again.</summary>
internal sealed class ArchiveAppender : IDisposable
{
    private readonly string _directory;
    private readonly ChainId _chain;
    private (ArchiveFile Name, FileStream Stream, RecordFile Records)? _open;

    /// <summary>Continues after the last block of the newest file.</summary>
    public ArchiveAppender(string directory, Genesis genesis)
    {
        (_directory, _chain) = (directory, genesis.ChainId);
        Directory.CreateDirectory(directory);
        NewFile.FlushName(directory);
        foreach (var file in Enumerable.Reverse(ArchiveFile.In(directory)))
        {
            if (TryResume(file, new HistoryProofs(genesis)))
                break;
        }
    }

    /// <summary>Null if the directory has no block.</summary>
    public Block? Last { get; private set; }

    /// <summary>The size of the open file; 0 if there is none.</summary>
    public long OpenBytes => _open?.Stream.Length ?? 0;

    /// <summary>Appends a block. An opening block comes with the proof that the previous epoch has ended.</summary>
    public void Append(Block block, Handover? handover)
    {
        if (_open is null)
        {
            var file = ArchiveFile.New(_directory, block.Height);
            var stream = NewFile.OpenPrivate(file.Path, FileMode.CreateNew);
            _open = (file, stream, new RecordFile(stream, file.Path, ArchiveFile.FileType));
            _open.Value.Records.Begin(_chain);
            NewFile.FlushName(file.Path);
        }

        if (handover is not null)
            Append(RecordKind.Handover, HandoverCodec.Encode(handover));
        Append(RecordKind.Block, block.Encoded.Span);
        Last = block;
    }

    /// <summary>Requires an open file.</summary>
    public void Append(RecordKind kind, ReadOnlySpan<byte> content) => _open!.Value.Records.Append(kind, content);

    public void Flush()
    {
        if (_open is { } open)
            NewFile.Flush(open.Stream);
    }

    /// <summary>Finishes the open file, if there is one. The next block begins a new file.</summary>
    public void Finish()
    {
        if (_open is not var (file, _, _))
            return;
        Append(RecordKind.End, []);
        Flush();
        Dispose();
        File.Move(file.Path, file.FinishedPath, overwrite: false);
        NewFile.FlushName(file.Path);
    }

    public void Dispose()
    {
        var open = _open;
        _open = null;
        open?.Stream.Dispose();
    }

    /// <summary>A crash can leave any bytes after the last fsync. The store still has the blocks that were written since.</summary>
    private static FileRecord? TryReadIntact(RecordFile records, long offset)
    {
        try
        {
            return records.TryRead(offset) is { Kind: >= RecordKind.Handover and < RecordKind.End } record ? record : null;
        }
        catch (StoreException)
        {
            return null;
        }
    }

    /// <summary>False if the file has no block. An open file is then removed.</summary>
    private bool TryResume(ArchiveFile file, HistoryProofs proofs)
    {
        var stream = file.IsOpen ? NewFile.OpenPrivate(file.Path, FileMode.Open) : File.OpenRead(file.Path);
        var records = new RecordFile(stream, file.Path, ArchiveFile.FileType);
        _open = (file, stream, records);
        var end = records.Start;
        ReadOnlyMemory<byte> lastBlock = default;
        for (; TryReadIntact(records, end) is { } record; end = record.Next)
            lastBlock = record.Kind == RecordKind.Block ? record.Content : lastBlock;
        if (!lastBlock.IsEmpty)
        {
            records.CheckHeader(_chain);
            Last = proofs.DecodeBlock(lastBlock) ?? throw records.Altered(end, "its last block is malformed");
        }

        if (file.IsOpen && Last is not null)
            stream.SetLength(end);
        else
            Dispose();
        if (file.IsOpen && Last is null)
            File.Delete(file.Path);
        return Last is not null;
    }
}
