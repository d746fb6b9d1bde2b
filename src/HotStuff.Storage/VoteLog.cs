using System.Buffers.Binary;
using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;

namespace HotStuff.Storage;

/// <summary>
/// Preallocated write-ahead log of RocksDB's recent write batches, fsynced before each vote. Its fsync is three times faster than that of
/// RocksDB's growing log, which causes journal writes. RocksDB's log is fsynced on wraparound and for oversized write batches. Not
/// thread-safe.
/// </summary>
/// <remarks>
/// <para>
/// The file (batches.flushed) has 1,025 disk pages of 4 KiB, big-endian. Page 0: tag "hotstuff/batches/1", salt (32). Page-aligned entries:
/// first and last RocksDB sequence number (8 each), total length (4), write batches with length prefixes (4), SHA-256 of salt and entry
/// (32). The secret salt keeps clients from forging entries inside write batches.
/// </para>
/// <para>
/// An empty entry means that RocksDB's log is fsynced from then on. If the latest entry is nonempty, this file covers any missing tail of
/// RocksDB's log.
/// </para>
/// </remarks>
internal sealed class VoteLog : IDisposable
{
    internal const int MaxBatchBytes = 64 * 1024;

    private const string FileName = "batches.flushed";
    private const int Page = 4096;
    private const int Pages = 1025;
    private const int SaltBytes = 32;

    // Switching logs costs an fsync, so switch back only after this many small writes in a row.
    private const int SmallFlushesInARow = 8;

    private const int Header = 8 + 8 + 4;

    private readonly SafeFileHandle _file;
    private readonly Action _flushDatabase;

    // The salt, and then the next entry.
    private readonly byte[] _buffer = new byte[SaltBytes + Header + MaxBatchBytes + Digest.Size + Page];
    private ulong _first;
    private ulong _last;
    private int _length;
    private int _page = 1;
    private bool _isTooLarge;
    private bool _databaseFlushes;
    private int _smallFlushes;

    private VoteLog(SafeFileHandle file, ReadOnlySpan<byte> salt, Action flushDatabase)
    {
        _file = file;
        _flushDatabase = flushDatabase;
        salt.CopyTo(_buffer);
    }

    private static ReadOnlySpan<byte> Tag => "hotstuff/batches/1"u8;

    public static bool Exists(string directory) => File.Exists(Path.Combine(directory, FileName));

    public static void Create(string directory)
    {
        // Write every disk page: first writes into merely reserved space cause journal writes.
        var pages = new byte[Pages * Page];
        var writer = new CanonicalWriter(pages);
        writer.Tag(Tag);
        writer.Bytes(RandomNumberGenerator.GetBytes(SaltBytes));
        DurableFile.Create(Path.Combine(directory, FileName), pages, overwrite: true);
    }

    /// <summary>Reads the log; null if absent. Throws if damaged.</summary>
    public static LoggedBatches? Read(string directory)
    {
        var path = Path.Combine(directory, FileName);
        if (!File.Exists(path))
            return null;
        // A running node has the file open. Sharing it lets RocksDB's lock report that on Windows too.
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite, bufferSize: 0);
        var pages = new byte[Pages * Page];
        _ = file.ReadAtLeast(pages, pages.Length, throwOnEndOfStream: false);
        var reader = new CanonicalReader(pages);
        var isTagged = reader.HasTag(Tag);
        var salt = reader.Take(SaltBytes).ToArray();
        if (!isTagged || file.Length != pages.Length)
            throw StoreErrors.Damaged($"The store in {directory}", $"its file {FileName} is not a vote log");

        var entries = new List<LoggedBatches.Entry>();
        for (var page = 1; page < Pages;)
        {
            if (ReadEntry(salt, pages.AsMemory(page * Page)) is { } entry)
            {
                entries.Add(entry.Entry);
                page += PagesOf(entry.Length);
            }
            else
            {
                page++;
            }
        }

        return new LoggedBatches(entries);
    }

    /// <summary>Opens the log. Its write batches must already be durable in RocksDB.</summary>
    public static VoteLog Open(string directory, Action flushDatabase)
    {
        var file = File.OpenHandle(Path.Combine(directory, FileName), FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var salt = new byte[SaltBytes];
        RandomAccess.Read(file, salt, 1 + Tag.Length);
        return new VoteLog(file, salt, flushDatabase);
    }

    /// <summary>Buffers a write batch until the next <see cref="Flush"/>.</summary>
    public void Add(ulong first, ulong last, ReadOnlySpan<byte> batch)
    {
        if (_length == 0 && !_isTooLarge)
            _first = first;
        _last = last;
        _isTooLarge |= sizeof(int) + batch.Length > MaxBatchBytes - _length;
        if (_isTooLarge)
            return;
        var target = _buffer.AsSpan(SaltBytes + Header + _length);
        BinaryPrimitives.WriteInt32BigEndian(target, batch.Length);
        batch.CopyTo(target[sizeof(int)..]);
        _length += sizeof(int) + batch.Length;
    }

    public void Flush()
    {
        _smallFlushes = _isTooLarge ? 0 : Math.Min(_smallFlushes + 1, SmallFlushesInARow);
        if (_isTooLarge || (_databaseFlushes && _smallFlushes < SmallFlushesInARow))
        {
            _flushDatabase();
            _isTooLarge = false;
            _length = 0;
            if (_databaseFlushes)
                return;
            _first = _last + 1;
        }

        if (_page + PagesOf(_length) > Pages)
        {
            // Entries must be durable in RocksDB before they are overwritten.
            _flushDatabase();
            _page = 1;
        }

        Append();
    }

    public void Dispose() => _file.Dispose();

    private static int PagesOf(int length) => (Header + length + Digest.Size + Page - 1) / Page;

    private static (LoggedBatches.Entry Entry, int Length)? ReadEntry(ReadOnlySpan<byte> salt, ReadOnlyMemory<byte> pages)
    {
        var reader = new CanonicalReader(pages.Span);
        var first = (ulong)reader.Int64();
        var last = (ulong)reader.Int64();
        var length = reader.Int32();
        if (length is < 0 or > MaxBatchBytes || first == 0 || last < first - 1 || reader.Take(length).Length != length)
            return null;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        hash.AppendData(salt);
        hash.AppendData(pages.Span[..(Header + length)]);
        return reader.Digest() == new Digest(hash.GetHashAndReset())
            ? (new LoggedBatches.Entry(first, last, pages.Slice(Header, length)), length)
            : null;
    }

    private void Append()
    {
        var end = SaltBytes + Header + _length;
        var writer = new CanonicalWriter(_buffer.AsSpan(SaltBytes));
        writer.Int64((long)_first);
        writer.Int64((long)_last);
        writer.Int32(_length);
        Digest.Of(_buffer.AsSpan(0, end)).CopyTo(_buffer.AsSpan(end));

        // Whole disk pages avoid a read-modify-write.
        var pages = PagesOf(_length);
        RandomAccess.Write(_file, _buffer.AsSpan(SaltBytes, pages * Page), (long)_page * Page);
        DurableFile.FlushData(_file);
        _page += pages;
        _databaseFlushes = _length == 0;
        _length = 0;
    }
}

/// <summary>Latest gapless entries of a <see cref="VoteLog"/>, oldest first.</summary>
internal sealed class LoggedBatches
{
    private readonly List<Entry> _entries;

    public LoggedBatches(IEnumerable<Entry> found)
    {
        _entries = [.. found.OrderBy(entry => entry.First).ThenBy(entry => entry.Last)];
        var start = _entries.Count - 1;
        while (start > 0 && _entries[start - 1].Last + 1 == _entries[start].First)
            start--;
        _entries.RemoveRange(0, Math.Max(0, start));
    }

    /// <summary>Whether these entries cover a lost tail of RocksDB's log.</summary>
    public bool HaveTheEnd => _entries is [.., { Batches.Length: > 0 }];

    /// <summary>Replays missing writes. Throws if the entries cannot close the gap.</summary>
    public void WriteTo(NativeDatabase database, string path)
    {
        if (_entries.Count == 0)
            return;
        var found = database.LatestSequenceNumber;
        var flushed = HaveTheEnd ? _entries[0].First - 1 : _entries[^1].Last;
        if (found < flushed)
            throw StoreErrors.LostWrites(path, flushed, found);
        if (found >= _entries[^1].Last)
            return;
        foreach (var entry in _entries)
        {
            var next = entry.First;
            for (var rest = entry.Batches.Span; rest.Length > 0;)
            {
                var length = BinaryPrimitives.ReadInt32BigEndian(rest);
                using var batch = new WriteBatch(rest.Slice(sizeof(int), length));
                rest = rest[(sizeof(int) + length)..];
                if (next > database.LatestSequenceNumber)
                    database.Write(batch);
                next += (ulong)batch.Count;
            }
        }

        database.FsyncLog();
    }

    /// <summary>Length-prefixed write batches with their sequence range. Empty if RocksDB's log took over the fsyncs.</summary>
    internal readonly record struct Entry(ulong First, ulong Last, ReadOnlyMemory<byte> Batches);
}
