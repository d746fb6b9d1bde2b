using HotStuff.Consensus;
using RocksDbSharp;

namespace HotStuff.Storage;

/// <summary>The stored safety record and its write count. Only <see cref="Load"/> is thread-safe.</summary>
internal sealed class StoredRecord
{
    private static readonly byte[] RecordKey = "record"u8.ToArray();
    private static readonly byte[] GenerationKey = "generation"u8.ToArray();

    private readonly RocksDatabase _database;
    private readonly ChainId _chain;
    private readonly RecordGeneration _generation;

    public StoredRecord(RocksDatabase database, ChainId chain)
    {
        _database = database;
        _chain = chain;
        _generation = new RecordGeneration(database.Path, LoadGeneration());
    }

    /// <inheritdoc cref="ISafetyStore.LoadRecord"/>
    public SafetyRecord? Load() =>
        _database.Get(RecordKey, _database.Record) is { } encoded ? SafetyRecordCodec.Decode(_chain, encoded, _database.Path) : null;

    public void Put(WriteBatch batch, byte[] encoded)
    {
        batch.Put(RecordKey, encoded, _database.Record);
        batch.Put(GenerationKey, RocksKeys.Of(_generation.Current + 1), _database.Record);
    }

    /// <inheritdoc cref="RecordGeneration.Advance"/>
    public void Advance() => _generation.Advance();

    /// <inheritdoc cref="RecordGeneration.Note"/>
    public void NoteGeneration() => _generation.Note();

    private long LoadGeneration()
    {
        if (_database.Get(GenerationKey, _database.Record) is not { } stored)
            return 0;
        var reader = new CanonicalReader(stored);
        var generation = reader.Int64();
        return reader.AtEnd
            ? generation
            : throw StoreErrors.Damaged($"The store in {_database.Path}", "it does not say how many records were written");
    }
}
