using HotStuff.Storage;
using Microsoft.Win32.SafeHandles;

namespace HotStuff.Crypto;

/// <summary>
/// Stores a <see cref="SigningRecord"/> so that it survives power failures. The file is locked while open. Not thread-safe.
/// </summary>
/// <remarks>
/// signed.record has three 4 KiB pages. Records alternate between the second and third, so one is always intact. The first holds the number
/// of the last flushed record (8 bytes, big-endian) and its complement. This marker is written after the flush, and becomes durable with
/// the next record. It distinguishes a corrupted durable record from a torn write.
/// </remarks>
internal sealed class SigningRecordFile : IDisposable
{
    private const string FileName = "signed.record";
    private const int Page = 4096;

    private readonly SafeFileHandle _file;
    private readonly RecordOwner _owner;
    private readonly byte[] _buffer = new byte[SigningRecordCodec.Size];
    private long _number;

    private SigningRecordFile(string path, SafeFileHandle file, RecordOwner owner)
    {
        _file = file;
        _owner = owner;
        (_number, Record) = Read(path);
    }

    public SigningRecord Record { get; private set; }

    /// <summary>Opens or creates the record.</summary>
    /// <exception cref="ConfigurationProblemException">The record is corrupt, foreign, in use or unwritable.</exception>
    public static SigningRecordFile Open(string directory, RecordOwner owner)
    {
        var path = Path.Combine(Path.GetFullPath(directory), FileName);
        try
        {
            if (!File.Exists(path))
                Create(path, owner);
            var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.None);
            try
            {
                var opened = new SigningRecordFile(path, file, owner);
                // A crash may have left the record unflushed.
                opened.Write(opened.Record);
                return opened;
            }
            catch
            {
                file.Dispose();
                throw;
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationProblemException($"{path}: cannot open the signing record: {e.Message.ReplaceLineEndings(" ")}", e);
        }
    }

    /// <summary>Writes and flushes a record.</summary>
    /// <exception cref="IOException">The record may not be durable.</exception>
    public void Write(SigningRecord record)
    {
        _number++;
        SigningRecordCodec.Encode(_owner, _number, record, _buffer);
        RandomAccess.Write(_file, _buffer, OffsetOf(_number));
        DurableFile.FlushData(_file);
        DurableFile.WriteMark(_file, _number);
        Record = record;
    }

    /// <inheritdoc/>
    public void Dispose() => _file.Dispose();

    private static long OffsetOf(long number) => Page * (1 + (number & 1));

    private static void Create(string path, RecordOwner owner)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        var pages = new byte[3 * Page];
        DurableFile.Mark(pages, 0);
        SigningRecordCodec.Encode(owner, 0, SigningRecord.Empty, pages.AsSpan(Page));
        DurableFile.Create(path, pages, overwrite: false);
    }

    private (long Number, SigningRecord Record) Read(string path)
    {
        (long Number, SigningRecord Record)? latest = null;
        for (var page = 1; page <= 2; page++)
        {
            var read = RandomAccess.Read(_file, _buffer, page * Page);
            if (SigningRecordCodec.TryDecode(_owner, _buffer.AsSpan(0, read), path) is { } found && !(found.Number <= latest?.Number))
                latest = found;
        }

        return latest is { } record && DurableFile.ReadMark(_file) is { } flushed && record.Number >= flushed
            ? record
            : throw new ConfigurationProblemException(
                $"{path}: the signing record is damaged: check the disk, remove the file, and start again "
                + "while the node's data directory is intact, which has the same record");
    }
}
