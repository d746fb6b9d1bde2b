namespace HotStuff.Storage;

/// <summary>
/// The stored safety record and its write count. The count is copied to a file on open, close and periodically. A database behind the file
/// has lost records through a restore or power loss. Only <see cref="Load"/> is thread-safe.
/// </summary>
/// <remarks>
/// The file (record.generation), big-endian: tag "hotstuff/record-generation/1", generation (8), SHA-256 of both (32). It is replaced
/// atomically and never fsynced. A stale, missing or corrupt file may miss lost records, but raises no false alarm.
/// </remarks>
internal sealed class StoredRecord
{
    public const string FileName = "record.generation";

    private const int Interval = 1_000;
    private const int FileBytes = 1 + 28 + 8 + Digest.Size;

    private static readonly byte[] RecordKey = "record"u8.ToArray();
    private static readonly byte[] GenerationKey = "generation"u8.ToArray();

    private readonly RocksDatabase _database;
    private readonly ChainId _chain;
    private readonly string _file;
    private long _generation;
    private long _noted;

    public StoredRecord(RocksDatabase database, ChainId chain)
    {
        _database = database;
        _chain = chain;
        _generation = LoadGeneration();
        _file = Path.Combine(database.Path, FileName);
        _noted = ReadGeneration(_file);
        if (_noted > _generation)
        {
            throw new StoreException(
                $"The store in {database.Path} has lost safety records: it is at record {_generation}, but record {_noted} was written. "
                + "It was restored from an older copy, or the power failed with durability Os; otherwise replace the disk, "
                + "which loses writes despite fsync. "
                + "If at most f replicas are affected at a time, "
                + $"remove {_file} and start again: the replica asks the others what it has signed.");
        }

        NoteGeneration();
    }

    private static ReadOnlySpan<byte> Tag => "hotstuff/record-generation/1"u8;

    public SafetyRecord? Load() =>
        _database.Get(RecordKey, _database.Record) is { } encoded ? SafetyRecordCodec.Decode(_chain, encoded, _database.Path) : null;

    public void Put(WriteBatch batch, byte[] encoded)
    {
        batch.Put(RecordKey, encoded, _database.Record);
        batch.Put(GenerationKey, RocksKeys.Of(_generation + 1), _database.Record);
    }

    /// <summary>Increments the write count. Call it after a safety record is persisted.</summary>
    public void Advance()
    {
        _generation++;
        if (_generation - _noted >= Interval)
            NoteGeneration();
    }

    /// <summary>Copies the write count to its file.</summary>
    public void NoteGeneration()
    {
        if (_generation == _noted)
            return;
        var buffer = new byte[FileBytes];
        var writer = new CanonicalWriter(buffer);
        writer.Tag(Tag);
        writer.Int64(_generation);
        writer.Digest(Digest.Of(buffer.AsSpan(0, writer.Length)));
        try
        {
            File.WriteAllBytes(_file + ".new", buffer);
            File.Move(_file + ".new", _file, overwrite: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A stale number only weakens the detection of lost records. The next write reports a full disk.
        }

        _noted = _generation;
    }

    /// <summary>Reads the generation; 0 if missing or corrupt.</summary>
    internal static long ReadGeneration(string file)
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

    private long LoadGeneration() => _database.Get(GenerationKey, _database.Record) switch
    {
        null => 0,
        { Length: sizeof(long) } stored => new CanonicalReader(stored).Int64(),
        _ => throw _database.Damaged("its count of written records is invalid"),
    };
}
