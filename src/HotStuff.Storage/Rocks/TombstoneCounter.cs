using static HotStuff.Storage.RocksApi;

namespace HotStuff.Storage;

/// <summary>Counts the tombstones that RocksDB's iterators step over. RocksDB keeps this counter for each thread.</summary>
internal static class TombstoneCounter
{
    // From rocksdb/c.h.
    private const int EnableCount = 2;
    private const int InternalDeleteSkippedCount = 11;

    // A native pointer to the thread's counters. Its few bytes are never freed.
    [ThreadStatic]
    private static IntPtr _counters;

    public static long OfThread
    {
        get
        {
            if (_counters == IntPtr.Zero)
            {
                rocksdb_set_perf_level(EnableCount);
                _counters = rocksdb_perfcontext_create();
            }

            return (long)rocksdb_perfcontext_metric(_counters, InternalDeleteSkippedCount);
        }
    }
}
