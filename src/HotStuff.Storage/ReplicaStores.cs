using HotStuff.Consensus;

namespace HotStuff.Storage;

/// <summary>Opens stores by <see cref="Durability"/>.</summary>
public static class ReplicaStores
{
    /// <summary>Opens or creates a store, given any epoch's limits. <see cref="Durability.Memory"/> needs no directory.</summary>
    /// <exception cref="StoreException">It cannot be opened, or is not of this chain.</exception>
    public static IReplicaStore Open(string? directory, Durability durability, ChainId chain, ProtocolLimits limits) =>
        Open(directory, durability, chain, replica: null, limits);

    /// <summary>Opens or creates a store and binds it permanently to <paramref name="replica"/>, unless null.</summary>
    /// <exception cref="StoreException">It cannot be opened, or is not of this chain and replica.</exception>
    public static IReplicaStore Open(string? directory, Durability durability, ChainId chain, ReplicaId? replica, ProtocolLimits limits) =>
        (durability, directory) switch
        {
            (Durability.Memory, _) => new MemoryStore(chain),
            (_, null or "") => throw new StoreException(
                $"Durability {durability} needs a data directory: name one, or use durability Memory."),
            _ => RocksDbStore.Open(directory, chain, replica, limits, durability),
        };
}
