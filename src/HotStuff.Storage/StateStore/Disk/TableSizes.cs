using System.Globalization;

namespace HotStuff.StateStore;

/// <summary>
/// Converts the sizes of a database's table files to sizes before compression, on which the cost of scans and downloads depends.
/// Thread-safe.
/// </summary>
/// <param name="property">Returns a property of RocksDB; null if it cannot be read.</param>
internal sealed class TableSizes(Func<string, string?> property)
{
    // Measuring visits every file. So a larger database is measured again only when this fraction of its size has been written.
    private const long SmallBytes = 64 * 1024 * 1024;
    private const int WrittenShare = 16;

    private volatile Measurement? _last;
    private long _written;

    public long Total => FileBytes is > SmallBytes and var bytes ? Uncompressed(bytes) : Measure().Bytes;

    private long FileBytes => Parse(property("rocksdb.live-sst-files-size") ?? "0");

    /// <summary>Assumes that all entries compress equally well.</summary>
    public long Uncompressed(long fileBytes) => (long)(fileBytes * (_last ?? Measure()).Ratio);

    /// <summary>Call it on the writer's thread after each write batch, with the batch's size before compression.</summary>
    public void NoteWritten(long bytes)
    {
        _written += bytes;
        if (_last is not { } last || _written < last.Bytes / WrittenShare)
            return;
        _written = 0;
        Measure();
    }

    private static long Parse(string number) => long.Parse(number, CultureInfo.InvariantCulture);

    private Measurement Measure()
    {
        var fields = (property("rocksdb.aggregated-table-properties") ?? "").Split("; ").Select(field => field.Split('=')).ToList();
        var bytes = Sum("raw key size", "raw value size");
        var ratio = (double)bytes / Math.Max(1, Sum("data block size", "filter block size"));
        return _last = new Measurement(Math.Max(bytes, FileBytes), Math.Max(1, ratio));

        long Sum(params string[] names) =>
            fields.Where(field => names.Contains(field[0], StringComparer.Ordinal)).Sum(field => Parse(field[1]));
    }

    private sealed record Measurement(long Bytes, double Ratio);
}
