namespace HotStuff.Storage;

/// <summary>How RocksDB keeps votes and blocks. It gets about 40 MiB, to leave memory for the protocol.</summary>
internal static class StoreOptions
{
    /// <summary>The settings that all databases of a replica have.</summary>
    public const string Common = """
        create_if_missing=true; paranoid_checks=true; max_background_compactions=1;
        info_log_level=WARN_LEVEL; max_log_file_size=4M; keep_log_file_num=2; stats_dump_period_sec=0;
        """;

    public static NativeDatabase Open(string path, bool survivesPowerLoss)
    {
        // An fsynced log may lose only its torn tail: earlier corruption could hide a vote. A log without fsync may break anywhere, so keep
        // its intact prefix.
        var recovery = survivesPowerLoss ? "kTolerateCorruptedTailRecords" : "kPointInTimeRecovery";
        using var cache = new RocksCache(8 * 1024 * 1024);
        using var database = new RocksOptions(
            $"""
            {Common} create_missing_column_families=true; wal_recovery_mode={recovery};
            db_write_buffer_size=24M; max_total_wal_size=64M; max_open_files=128; max_background_flushes=1
            """,
            cache);
        using RocksOptions small = Family("1M"), medium = Family("2M"), large = Family("8M");
        return NativeDatabase.Open(path, database, [
            ("default", small), ("meta", small), ("record", small), ("blocks", large), ("heights", medium), ("committed", small),
            ("evidence", small),
        ]);

        // Compression is off, because it would take CPU time from the protocol.
        RocksOptions Family(string memtable) => new(
            $"write_buffer_size={memtable}; max_write_buffer_number=3; compression=kNoCompression;"
            + "block_based_table_factory={filter_policy=bloomfilter:10}",
            cache);
    }
}
