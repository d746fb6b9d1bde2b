using HotStuff.Consensus;

namespace HotStuff.Storage;

/// <summary>Stored evidence. Allows one writer and concurrent readers.</summary>
internal sealed class StoredEvidence
{
    private readonly RocksDatabase _database;
    private readonly ChainId _chain;
    private readonly EvidenceList _list = new();

    public StoredEvidence(RocksDatabase database, ChainId chain)
    {
        _database = database;
        _chain = chain;
        foreach (var encoded in database.Values(database.Evidence))
        {
            _list.Add(EvidenceCodec.TryDecode(chain, encoded)
                ?? throw StoreErrors.Damaged($"The store in {database.Path}", "its evidence is malformed"));
        }
    }

    /// <inheritdoc cref="IEvidenceStore.Evidence"/>
    public IReadOnlyList<Evidence> All => _list.All;

    /// <inheritdoc cref="IEvidenceStore.Keep"/>
    public bool Keep(Evidence evidence)
    {
        using var batch = _database.NewBatch();
        if (_list.Add(evidence) is not { } number)
            return false;
        batch.Put(RocksKeys.Of(number), EvidenceCodec.Encode(_chain, evidence), _database.Evidence);
        _database.Write(batch, flush: false);
        return true;
    }
}
