using RocksDbSharp;

namespace HotStuff.StateStore;

/// <summary>Counts the tombstones that RocksDB's iterators step over. RocksDB keeps this counter for each thread.</summary>
internal static class TombstoneCounter
{
    // A native pointer to the thread's counters. Its few bytes are never freed.
    [ThreadStatic]
    private static IntPtr _counters;

    public static long OfThread
    {
        get
        {
            if (_counters == IntPtr.Zero)
            {
                Native.Instance.rocksdb_set_perf_level(PerfLevel.EnableCount);
                _counters = Native.Instance.rocksdb_perfcontext_create();
            }

            return (long)Native.Instance.rocksdb_perfcontext_metric(_counters, PerfMetric.InternalDeleteSkippedCount);
        }
    }
}
