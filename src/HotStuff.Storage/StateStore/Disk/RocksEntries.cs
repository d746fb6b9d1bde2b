using System.Buffers;
using System.Globalization;

namespace HotStuff.StateStore;

/// <summary>
/// Entries in a RocksDB database. Keys with the prefix byte 0 hold the progress record, and entry keys have the prefix byte 1.
/// </summary>
/// <remarks>
/// Write batches are already sorted, so each becomes a table file that RocksDB ingests. That is atomic, and needs neither a log nor a
/// memtable.
/// </remarks>
internal sealed class RocksEntries(RocksDisk disk, string name, NativeDatabase database) : IEntryDatabase
{
    // A read looks at the filter of each file in level 0, and a seek reads a block of each.
    private const int UsualFiles = 12;
    private const int MaxFiles = 36;

    private const byte ProgressKey = 0;

    // RocksDB copies a value several times, so a large progress record is split into pieces, numbered in their keys. The last piece is
    // shorter than this.
    private const int ProgressPieceBytes = 256 * 1024;
    private const byte EntryPrefix = 1;
    private const int KeyBytes = 1 + IStateStore.MaxKeyBytes + 1;

    // Ingestion makes a batch's file a hard link to a live table, and some file systems keep a deleted name while the table is open.
    // Writing to that name again would destroy the table, so no name is used twice.
    private static long _batches;

    private readonly RocksDisk _disk = disk;
    private readonly NativeDatabase _database = database;
    private readonly RocksOptions _tables = disk.NewTableOptions();
    private readonly TableSizes _sizes = new(database.Property);

    public long Count => OpenPass(CancellationToken.None).CountAll();

    public long Bytes => _sizes.Total;

    public double Backlog => BacklogOf(Property);

    public IDatabaseNotes Notes => new NoteFiles(_disk, name);

    /// <summary>Derives the backlog from RocksDB's properties.</summary>
    /// <remarks>
    /// If an error has stopped the compactions, the files remain, so there is no backlog to wait for, and the next write batch reports the
    /// error. The count of errors alone does not tell, because it stays when RocksDB recovers.
    /// </remarks>
    public static double BacklogOf(Func<string, long> property) =>
        property("rocksdb.background-errors") > 0 && property("rocksdb.num-running-compactions") == 0
            ? 0
            : Math.Max(0, property("rocksdb.num-files-at-level0") - UsualFiles) / (double)(MaxFiles - UsualFiles);

    /// <summary>Removes the batch files that a crash has left. Call it before the database is opened for writing.</summary>
    public static void RemoveBatchFiles(string directory)
    {
        foreach (var file in Directory.GetFiles(directory, "batch*.new"))
            File.Delete(file);
    }

    public long BytesBetween(ReadOnlySpan<byte> first, ReadOnlySpan<byte> last)
    {
        var start = Prefixed(first, stackalloc byte[1 + first.Length]);
        try
        {
            return _sizes.Uncompressed(_database.BytesBetween(start, Prefixed(last, stackalloc byte[1 + last.Length])));
        }
        catch (RocksException e)
        {
            throw _disk.Failure(e, isRead: true);
        }
    }

    public int Read(ReadOnlySpan<byte> key, ref byte[] buffer) => ReadRaw(Prefixed(key, stackalloc byte[1 + key.Length]), ref buffer);

    public byte[]? ReadProgress()
    {
        // Finding the length first saves a growing buffer, whose garbage would be three times as large as the record.
        byte[] piece = [];
        int pieces = 0, length;
        while ((length = ReadRaw(ProgressKeyOf(pieces), ref piece)) == ProgressPieceBytes)
            pieces++;
        if (length < 0)
            return null;
        var progress = new byte[(pieces * ProgressPieceBytes) + length];
        for (var number = 0; number <= pieces; number++)
        {
            length = ReadRaw(ProgressKeyOf(number), ref piece);
            piece.AsSpan(0, length).CopyTo(progress.AsSpan(number * ProgressPieceBytes));
        }

        return progress;
    }

    public EntryCursor OpenCursor() => new Cursor(this, isPass: false, CancellationToken.None);

    public EntryCursor OpenPass(CancellationToken cancellation) => new Cursor(this, isPass: true, cancellation);

    public IEntryBatch Begin(IEnumerable<ReadOnlyMemory<byte>> progress)
    {
        var batch = new Batch(this, Path.Combine(_disk.PathOf(name), $"batch-{Interlocked.Increment(ref _batches)}.new"));
        try
        {
            batch.Open(progress);
            return batch;
        }
        catch
        {
            batch.Dispose();
            throw;
        }
    }

    public void Link(string name) => _disk.Change(() =>
    {
        _database.Link(_disk.PathOf(name));
        _disk.Seal(name);
    });

    public void Dispose()
    {
        _database.StopCompactions();
        _database.Dispose();
        _tables.Dispose();
    }

    private static byte[] ProgressKeyOf(int piece) => [ProgressKey, (byte)(piece >> 8), (byte)piece];

    // Truncates an overlong seek key, which still finds the same entry.
    private static Span<byte> Prefixed(ReadOnlySpan<byte> key, Span<byte> buffer)
    {
        var length = Math.Min(key.Length, buffer.Length - 1);
        buffer[0] = EntryPrefix;
        key[..length].CopyTo(buffer[1..]);
        return buffer[..(1 + length)];
    }

    private long Property(string property) => long.Parse(_database.Property(property) ?? "0", CultureInfo.InvariantCulture);

    private int ReadRaw(ReadOnlySpan<byte> key, ref byte[] buffer)
    {
        try
        {
            return _database.Read(key, ref buffer);
        }
        catch (RocksException e)
        {
            throw _disk.Failure(e, isRead: true);
        }
    }

    private sealed class Cursor(RocksEntries owner, bool isPass, CancellationToken cancellation) : EntryCursor
    {
        private RocksIterator? _iterator;
        private byte[]? _limit;
        private bool _isDescending;
        private bool _isDisposed;
        private long _skipped;

        public override bool IsValid => _iterator is { IsValid: true };

        public override ReadOnlySpan<byte> Key => IsValid ? _iterator!.Key[1..] : [];

        public override ReadOnlySpan<byte> Value => IsValid ? _iterator!.Value : [];

        public override long Skipped => _skipped;

        // Counting slows RocksDB down, and a single pass has no use for the count.
        private long Tombstones => isPass ? 0 : TombstoneCounter.OfThread;

        public override void Seek(ReadOnlySpan<byte> key, byte[]? limit = null) => Seek(key, limit, isDescending: false);

        public override void SeekDown(ReadOnlySpan<byte> key, byte[] lowest)
        {
            Seek(key, lowest, isDescending: true);
            // RocksDB stops at the key itself if it exists.
            if (IsValid && Key.SequenceEqual(key))
                Next();
        }

        public override void Next()
        {
            if (IsValid)
                Move(to: []);
        }

        public override void Dispose()
        {
            _iterator?.Dispose();
            _isDisposed = true;
        }

        private void Seek(ReadOnlySpan<byte> key, byte[]? limit, bool isDescending)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            // The new iterator may see later write batches. Their overlays are still in front of this cursor, and hide the difference.
            if (_iterator is null || limit != _limit || isDescending != _isDescending)
            {
                _iterator?.Dispose();
                // Even an empty lower bound gets the prefix of entries, so it excludes the progress record.
                var bound = limit is null ? [] : Prefixed(limit, stackalloc byte[Math.Min(1 + limit.Length, KeyBytes)]);
                (_iterator, _limit, _isDescending) = (new(owner._database, bound, isDescending, fillsCache: !isPass), limit, isDescending);
            }

            Move(Prefixed(key, stackalloc byte[Math.Min(1 + key.Length, KeyBytes)]));
        }

        // Seeks a prefixed key, or else takes one step.
        private void Move(ReadOnlySpan<byte> to)
        {
            var before = Tombstones;
            try
            {
                if (to.IsEmpty)
                    _iterator!.Step(_isDescending);
                else if (_isDescending)
                    _iterator!.SeekDown(to);
                else
                    _iterator!.Seek(to);
            }
            catch (RocksException e)
            {
                throw owner._disk.Failure(e, isRead: true);
            }

            _skipped = Tombstones - before;
            cancellation.ThrowIfCancellationRequested();
        }
    }

    private sealed class Batch(RocksEntries owner, string path) : IEntryBatch
    {
        private readonly TableWriter _file = new(path, owner._tables);
        private readonly byte[] _key = new byte[KeyBytes];
        private long _bytes;

        public void Open(IEnumerable<ReadOnlyMemory<byte>> progress)
        {
            owner._disk.Try(_file.Open);
            PutProgress(progress);
        }

        public void Clear() => owner._disk.Try(() => _file.Delete([EntryPrefix], [EntryPrefix + 1]));

        public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => PutRaw(Prefixed(key, _key), value);

        public void Delete(ReadOnlySpan<byte> key)
        {
            try
            {
                _file.Delete(Prefixed(key, _key));
            }
            catch (RocksException e)
            {
                throw owner._disk.Failure(e, isRead: false);
            }
        }

        public void Commit()
        {
            owner._disk.Try(() => _file.MoveInto(owner._database));
            owner._sizes.NoteWritten(_bytes);
        }

        public void Dispose()
        {
            _file.Dispose();
            WorkLock.TryCleanUp(() => File.Delete(path));
        }

        private void PutProgress(IEnumerable<ReadOnlyMemory<byte>> progress)
        {
            using var buffer = MemoryPool<byte>.Shared.Rent(ProgressPieceBytes);
            var piece = buffer.Memory.Span[..ProgressPieceBytes];
            var (number, length) = (0, 0);
            foreach (var part in progress)
            {
                var rest = part.Span;
                for (; length + rest.Length >= piece.Length; length = 0)
                {
                    rest[..(piece.Length - length)].CopyTo(piece[length..]);
                    rest = rest[(piece.Length - length)..];
                    PutRaw(ProgressKeyOf(number++), piece);
                }

                rest.CopyTo(piece[length..]);
                length += rest.Length;
            }

            if (number > 0 || length > 0)
                PutRaw(ProgressKeyOf(number), piece[..length]);
        }

        private void PutRaw(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
        {
            _bytes += key.Length + value.Length;
            try
            {
                _file.Put(key, value);
            }
            catch (RocksException e)
            {
                throw owner._disk.Failure(e, isRead: false);
            }
        }
    }
}
