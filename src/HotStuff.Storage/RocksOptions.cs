using RocksDbSharp;

namespace HotStuff.Storage;

/// <summary>RocksDB options, sized for about 40 MiB to leave memory for the protocol.</summary>
internal static class RocksOptions
{
    private const ulong MiB = 1024 * 1024;

    public static DbOptions Database(bool survivesPowerLoss) => new DbOptions()
        .SetCreateIfMissing(true)
        .SetCreateMissingColumnFamilies(true)
        .SetParanoidChecks(true)
        .SetDbWriteBufferSize(24 * MiB)
        .SetMaxTotalWalSize(64 * MiB)
        .SetMaxOpenFiles(128)
        .SetMaxBackgroundCompactions(1)
        .SetMaxBackgroundFlushes(1)
        .SetInfoLogLevel(InfoLogLevel.Warn)
        .SetMaxLogFileSize(4 * MiB)
        .SetKeepLogFileNum(2)
        .SetStatsDumpPeriodSec(0)

        // An fsynced log may lose only its torn tail: earlier corruption could hide a vote. A log without fsync may break anywhere, so keep
        // its intact prefix.
        .SetWalRecoveryMode(survivesPowerLoss ? RocksDbSharp.Recovery.TolerateCorruptedTailRecords : RocksDbSharp.Recovery.PointInTime);

    public static ColumnFamilies Families()
    {
        var cache = Cache.CreateLru(8 * MiB);
        var small = Family(cache, 1 * MiB);
        return new ColumnFamilies(small)
        {
            { "meta", small },
            { "record", small },
            { "blocks", Family(cache, 8 * MiB) },
            { "heights", Family(cache, 2 * MiB) },
            { "committed", small },
            { "evidence", small },
        };
    }

    // Compression is off, because it would take CPU time from the protocol.
    private static ColumnFamilyOptions Family(Cache cache, ulong memtable) => new ColumnFamilyOptions()
        .SetWriteBufferSize(memtable)
        .SetMaxWriteBufferNumber(3)
        .SetCompression(Compression.No)
        .SetBlockBasedTableFactory(new BlockBasedTableOptions()
            .SetBlockCache(cache)
            .SetFilterPolicy(BloomFilterPolicy.Create(10, false)));
}
