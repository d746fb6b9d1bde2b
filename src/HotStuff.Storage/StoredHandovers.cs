using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Storage;

/// <summary>Stored handovers in epoch order. Allows one writer and concurrent readers.</summary>
internal sealed class StoredHandovers
{
    private static readonly byte[] KeyPrefix = "handover"u8.ToArray();

    private readonly RocksDatabase _database;
    private ImmutableList<Handover> _all = [];

    public StoredHandovers(RocksDatabase database)
    {
        _database = database;
        while (database.Get(KeyOf(_all.Count), database.Record) is { } encoded)
        {
            _all = _all.Add(HandoverCodec.TryDecode(encoded)
                ?? throw StoreErrors.Damaged($"The store in {database.Path}", "what it says of the end of an epoch is malformed"));
        }
    }

    /// <inheritdoc cref="IReplicaStore.Handovers"/>
    public IReadOnlyList<Handover> All => _all;

    /// <inheritdoc cref="IReplicaStore.Keep"/>
    public void Keep(Handover handover)
    {
        using var batch = _database.NewBatch();
        batch.Put(KeyOf(_all.Count), HandoverCodec.Encode(handover), _database.Record);
        StoreIdentity.PutFormat(batch, _database);
        _database.Write(batch, flush: false);
        _all = _all.Add(handover);
    }

    private static byte[] KeyOf(int epoch) => [.. KeyPrefix, .. RocksKeys.Of(epoch)];
}
