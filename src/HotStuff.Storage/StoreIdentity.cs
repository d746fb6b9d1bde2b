namespace HotStuff.Storage;

/// <summary>A database's format, chain and replica, written at creation.</summary>
internal static class StoreIdentity
{
    // Format 2 adds the VoteLog and epochs.
    private const int FormatVersion = 2;
    private const int FirstFormat = 1;
    private static readonly byte[] FormatKey = "format"u8.ToArray();
    private static readonly byte[] ChainKey = "chain"u8.ToArray();
    private static readonly byte[] ReplicaKey = "replica"u8.ToArray();

    public static void Check(RocksDatabase database, ChainId chain, ReplicaId? replica)
    {
        CheckChain(database, chain);
        if (replica is { } owner)
            CheckReplica(database, owner);
    }

    /// <summary>Marks the store as one that may have epochs.</summary>
    public static void PutFormat(WriteBatch batch, RocksDatabase database) => batch.Put(FormatKey, Number(FormatVersion), database.Meta);

    private static void CheckChain(RocksDatabase database, ChainId chain)
    {
        if (database.Get(FormatKey, database.Meta) is not { } format)
        {
            if (database.Last(database.Record) is not null || database.Last(database.Blocks) is not null)
                throw database.Damaged("it has data but no format version");
            Create(database, chain);
            return;
        }

        var version = new CanonicalReader(format).Int32();
        if (version is < FirstFormat or > FormatVersion)
            throw StoreErrors.NewerFormat(database.Path, $"format {version}, but this binary supports only formats up to {FormatVersion}");
        // The log may be missing after manual removal or an upgrade from format 1.
        if (version == FormatVersion && !VoteLog.Exists(database.Path))
            VoteLog.Create(database.Path);
        if (database.Get(ChainKey, database.Meta) is not { Length: Digest.Size } owner)
            throw database.Damaged("its chain id is missing or malformed");
        if (new ChainId(new Digest(owner)) is var found && found != chain)
            throw StoreErrors.WrongChain($"The store in {database.Path}", found, chain);
    }

    // Stores of format 1 may name no owner; the first replica to open one claims it.
    private static void CheckReplica(RocksDatabase database, ReplicaId replica)
    {
        if (database.Get(ReplicaKey, database.Meta) is { } encoded)
        {
            var owner = new ReplicaId(new CanonicalReader(encoded).Int32());
            if (owner != replica)
                throw StoreErrors.WrongReplica($"The store in {database.Path}", owner, replica);
            return;
        }

        using var batch = database.NewBatch();
        batch.Put(ReplicaKey, Number(replica.Index), database.Meta);
        database.Write(batch, Survives.PowerLoss);
    }

    private static void Create(RocksDatabase database, ChainId chain)
    {
        VoteLog.Create(database.Path);
        using var batch = database.NewBatch();
        PutFormat(batch, database);
        batch.Put(ChainKey, chain.Hash.ToArray(), database.Meta);
        database.Write(batch, Survives.PowerLoss);
    }

    private static byte[] Number(int number)
    {
        var encoded = new byte[sizeof(int)];
        new CanonicalWriter(encoded).Int32(number);
        return encoded;
    }
}

/// <summary>
/// Clean-shutdown marker: the digest (32 bytes) of <see cref="FileStatus.IdentityOf"/> and content of RocksDB's <c>CURRENT</c> file.
/// </summary>
/// <remarks>
/// Opening the database or restoring a copy replaces that file and invalidates the marker. Restoring a whole disk goes undetected.
/// </remarks>
internal static class CleanStop
{
    private static readonly byte[] Key = "clean-stop"u8.ToArray();

    /// <summary>Computes the marker; null if unreadable.</summary>
    public static byte[]? MarkOf(string directory)
    {
        var file = Path.Combine(directory, "CURRENT");
        try
        {
            return Digest.Of([.. FileStatus.IdentityOf(file), .. File.ReadAllBytes(file)]).ToArray();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Writes and fsyncs the marker as the final write.</summary>
    public static void Leave(RocksDatabase database)
    {
        if (MarkOf(database.Path) is not { } mark)
            return;
        using var batch = database.NewBatch();
        batch.Put(Key, mark, database.Meta);
        database.Write(batch, Survives.PowerLoss);
    }

    /// <summary>Durably removes the marker, ahead of other writes. Returns whether it matches the one computed before opening.</summary>
    public static bool Take(RocksDatabase database, byte[]? found)
    {
        if (database.Get(Key, database.Meta) is not { } mark)
            return false;
        using var batch = database.NewBatch();
        batch.Delete(Key, database.Meta);
        database.Write(batch, Survives.PowerLoss);
        return mark.AsSpan().SequenceEqual(found);
    }
}
