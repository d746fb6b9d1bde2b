using HotStuff.Consensus;

namespace HotStuff.Storage;

/// <summary>
/// Counts safety record writes in the database, and copies the count to a file on open, close and periodically. A database behind the file
/// has lost records through a restore or power loss. Not thread-safe.
/// </summary>
/// <remarks>
/// The file (record.generation), big-endian: tag "hotstuff/record-generation/1", generation (8), SHA-256 of both (32). It is replaced
/// atomically and never flushed. A stale, missing or corrupt file detects less, but raises no false alarm.
/// </remarks>
internal sealed class RecordGeneration
{
    private const string FileName = "record.generation";
    private const int Interval = 1_000;
    private const int FileBytes = 1 + 28 + 8 + Digest.Size;

    private readonly string _file;
    private long _noted;

    public RecordGeneration(string directory, long stored)
    {
        _file = Path.Combine(directory, FileName);
        _noted = Read(_file);
        if (_noted > stored)
        {
            throw new StoreException(
                $"The store in {directory} has lost safety records: it is at record {stored}, and record {_noted} was written. "
                + "It was put back from an older copy, or the power failed where durability is Os. "
                + $"If that is so for not more than f replicas at a time, remove {_file} and start again: "
                + "the replica asks the others what it has signed.");
        }

        Current = stored;
        Note();
    }

    private static ReadOnlySpan<byte> Tag => "hotstuff/record-generation/1"u8;

    public long Current { get; private set; }

    /// <summary>Counts a record after it is persisted.</summary>
    public void Advance()
    {
        Current++;
        if (Current - _noted >= Interval)
            Note();
    }

    /// <summary>Updates the file.</summary>
    public void Note()
    {
        if (Current == _noted)
            return;
        var buffer = new byte[FileBytes];
        var writer = new CanonicalWriter(buffer);
        writer.Tag(Tag);
        writer.Int64(Current);
        writer.Digest(Digest.Of(buffer.AsSpan(0, writer.Length)));
        try
        {
            File.WriteAllBytes(_file + ".new", buffer);
            File.Move(_file + ".new", _file, overwrite: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A stale number only detects less. The next write reports a full disk.
        }

        _noted = Current;
    }

    /// <summary>Reads the generation; 0 if missing or corrupt.</summary>
    internal static long Read(string file)
    {
        Span<byte> bytes = stackalloc byte[FileBytes];
        try
        {
            using var handle = File.OpenHandle(file);
            if (RandomAccess.GetLength(handle) != FileBytes || RandomAccess.Read(handle, bytes, 0) != FileBytes)
                return 0;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return 0;
        }

        var reader = new CanonicalReader(bytes);
        var tagged = reader.HasTag(Tag);
        var generation = reader.Int64();
        return tagged && reader.Digest() == Digest.Of(bytes[..^Digest.Size]) ? generation : 0;
    }
}
