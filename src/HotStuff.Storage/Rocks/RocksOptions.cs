using System.Runtime.InteropServices;
using static HotStuff.Storage.RocksApi;

namespace HotStuff.Storage;

/// <summary>The options of a database or a column family. RocksDB copies them when it uses them.</summary>
internal sealed class RocksOptions : SafeHandle
{
    /// <param name="text">Settings as in RocksDB's OPTIONS files, separated by semicolons.</param>
    /// <param name="cache">The cache for the blocks of table files, which text cannot name.</param>
    public RocksOptions(string text, RocksCache cache)
        : base(0, ownsHandle: true)
    {
        SetHandle(rocksdb_options_create());
        var tables = rocksdb_block_based_options_create();
        rocksdb_block_based_options_set_block_cache(tables, cache);
        rocksdb_options_set_block_based_table_factory(this, tables);
        rocksdb_block_based_options_destroy(tables);
        rocksdb_get_options_from_string(this, text.ReplaceLineEndings(""), this, out var error);
        Check(error);
    }

    public override bool IsInvalid => handle == 0;

    protected override bool ReleaseHandle()
    {
        rocksdb_options_destroy(handle);
        return true;
    }
}

/// <summary>A cache of blocks. Its memory is freed once no options and no database use it either.</summary>
internal sealed class RocksCache : SafeHandle
{
    public RocksCache(long bytes)
        : base(0, ownsHandle: true) => SetHandle(rocksdb_cache_create_lru((nuint)bytes));

    public override bool IsInvalid => handle == 0;

    public long Usage => (long)rocksdb_cache_get_usage(this);

    public void Resize(long bytes) => rocksdb_cache_set_capacity(this, (nuint)bytes);

    protected override bool ReleaseHandle()
    {
        rocksdb_cache_destroy(handle);
        return true;
    }
}
