using System.Buffers;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using RocksDbSharp;

namespace HotStuff.StateStore;

/// <summary>
/// Entries in a RocksDB database. Keys with the prefix byte 0 hold the progress record, and entry keys have the prefix byte 1.
/// </summary>
/// <remarks>
/// Write batches are already sorted, so each becomes a table file that RocksDB ingests. That is atomic, and needs neither a log nor a
/// memtable.
/// </remarks>
internal sealed unsafe class RocksEntries(RocksDisk disk, string name, RocksDb database) : IEntryDatabase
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

    private static readonly ReadOptions Cached = new();
    private static readonly IngestExternalFileOptions Moved = new IngestExternalFileOptions().SetMoveFiles(true);
    private static readonly EnvOptions SteadyWrites = NewSteadyWrites();

    // Ingestion makes a batch's file a hard link to a live table, and some file systems keep a deleted name while the table is open.
    // Writing to that name again would destroy the table, so no name is used twice.
    private static long _batches;

    private readonly RocksDisk _disk = disk;
    private readonly RocksDb _database = database;
    private readonly ColumnFamilyOptions _tables = disk.WithTables(new ColumnFamilyOptions());
    private readonly TableSizes _sizes = new(database.GetProperty);

    public long Count => OpenPass(CancellationToken.None).CountAll();

    public long Bytes => _sizes.Total;

    public double Backlog => BacklogOf(Property);

    public IDatabaseNotes Notes => new NoteFiles(_disk, name);

    // A closed handle would crash the process.
    private IntPtr Handle => _database.Handle != IntPtr.Zero ? _database.Handle : throw new ObjectDisposedException(name);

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
        var bytes = 0L;
        fixed (byte* start = Prefixed(first, stackalloc byte[1 + first.Length]), end = Prefixed(last, stackalloc byte[1 + last.Length]))
        {
            var range = stackalloc nint[] { (nint)start, 1 + first.Length, (nint)end, 1 + last.Length };
            Native.Instance.rocksdb_approximate_sizes(
                Handle, 1, (nint)range, (nint)(range + 1), (nint)(range + 2), (nint)(range + 3), (nint)(&bytes), out var error);
            Check(error, isRead: true);
        }

        return _sizes.Uncompressed(bytes);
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

    public IEntryCursor OpenCursor() => new Cursor(this, isPass: false, CancellationToken.None);

    public IEntryCursor OpenPass(CancellationToken cancellation) => new Cursor(this, isPass: true, cancellation);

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
        using var checkpoint = _database.Checkpoint();
        IntPtr error;
        fixed (byte* directory = NativePath(_disk.PathOf(name)))
            Native.Instance.rocksdb_checkpoint_create(checkpoint.Handle, (IntPtr)directory, 0, out error);
        Check(error);
        _disk.Seal(name);
    });

    public void Dispose()
    {
        if (_database.Handle == IntPtr.Zero)
            return;
        Native.Instance.rocksdb_cancel_all_background_work(Handle, 1);
        _database.Dispose();
    }

    private static EnvOptions NewSteadyWrites()
    {
        var options = new EnvOptions();
        Native.Instance.rocksdb_envoptions_set_bytes_per_sync(options.Handle, 1024 * 1024);
        return options;
    }

    // RocksDB expects UTF-8 on all systems. The binding's string overloads would pass the ANSI code page on Windows.
    private static byte[] NativePath(string path) => Encoding.UTF8.GetBytes(path + '\0');

    private static byte[] ProgressKeyOf(int piece) => [ProgressKey, (byte)(piece >> 8), (byte)piece];

    // Truncates an overlong seek key, which still finds the same entry.
    private static Span<byte> Prefixed(ReadOnlySpan<byte> key, Span<byte> buffer)
    {
        var length = Math.Min(key.Length, buffer.Length - 1);
        buffer[0] = EntryPrefix;
        key[..length].CopyTo(buffer[1..]);
        return buffer[..(1 + length)];
    }

    private long Property(string property) => long.Parse(_database.GetProperty(property) ?? "0", CultureInfo.InvariantCulture);

    private int ReadRaw(ReadOnlySpan<byte> key, ref byte[] buffer)
    {
        IntPtr pinned, error;
        fixed (byte* first = key)
            pinned = Native.Instance.rocksdb_get_pinned(Handle, Cached.Handle, first, (nuint)key.Length, out error);
        Check(error, isRead: true);
        if (pinned == IntPtr.Zero)
            return -1;
        var start = Native.Instance.rocksdb_pinnableslice_value(pinned, out var length);
        if (buffer.Length < (int)length)
            buffer = new byte[Math.Max((int)length, 2 * buffer.Length)];
        new ReadOnlySpan<byte>((void*)start, (int)length).CopyTo(buffer);
        Native.Instance.rocksdb_pinnableslice_destroy(pinned);
        return (int)length;
    }

    private void Check(IntPtr error, bool isRead = false)
    {
        if (error != IntPtr.Zero)
            throw _disk.Failure(new RocksDbException(error), isRead);
    }

    private sealed class Cursor(RocksEntries owner, bool isPass, CancellationToken cancellation) : IEntryCursor
    {
        private IntPtr _iterator;

        // The iterator points to its options, and the options point to the bound, which is in native memory.
        private IntPtr _options;
        private byte* _bound;
        private byte[]? _limit;
        private bool _isDescending;
        private bool _isDisposed;
        private byte* _key;
        private byte* _value;
        private int _keyLength;
        private int _valueLength;

        public bool IsValid { get; private set; }

        public ReadOnlySpan<byte> Key => new(_key, _keyLength);

        public ReadOnlySpan<byte> Value => new(_value, _valueLength);

        public long Skipped { get; private set; }

        // Counting slows RocksDB down, and a single pass has no use for the count.
        private long Tombstones => isPass ? 0 : TombstoneCounter.OfThread;

        public void Seek(ReadOnlySpan<byte> key, byte[]? limit = null) => Seek(key, limit, isDescending: false);

        public void SeekDown(ReadOnlySpan<byte> key, byte[] lowest)
        {
            Seek(key, lowest, isDescending: true);
            // RocksDB stops at the key itself if it exists.
            if (IsValid && Key.SequenceEqual(key))
                Next();
        }

        public void Next()
        {
            if (!IsValid)
                return;
            var before = Tombstones;
            if (_isDescending)
                Native.Instance.rocksdb_iter_prev(_iterator);
            else
                Native.Instance.rocksdb_iter_next(_iterator);
            Skipped = Tombstones - before;
            Load();
        }

        public void Dispose()
        {
            CloseIterator();
            _isDisposed = true;
        }

        private void Seek(ReadOnlySpan<byte> key, byte[]? limit, bool isDescending)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_iterator == IntPtr.Zero || limit != _limit || isDescending != _isDescending)
                OpenIterator(limit, isDescending);
            var prefixed = Prefixed(key, stackalloc byte[Math.Min(1 + key.Length, KeyBytes)]);
            var before = Tombstones;
            fixed (byte* first = prefixed)
            {
                if (isDescending)
                    Native.Instance.rocksdb_iter_seek_for_prev(_iterator, first, (nuint)prefixed.Length);
                else
                    Native.Instance.rocksdb_iter_seek(_iterator, first, (nuint)prefixed.Length);
            }

            Skipped = Tombstones - before;
            Load();
        }

        // The new iterator may see later write batches. Their overlays are still in front of this cursor, and hide the difference.
        private void OpenIterator(byte[]? limit, bool isDescending)
        {
            CloseIterator();
            var database = owner.Handle;
            _options = Native.Instance.rocksdb_readoptions_create();
            Native.Instance.rocksdb_readoptions_set_fill_cache(_options, isPass ? (byte)0 : (byte)1);
            if (limit is not null)
            {
                _bound = (byte*)NativeMemory.Alloc(KeyBytes);
                var length = Prefixed(limit, new Span<byte>(_bound, KeyBytes)).Length;
                // Even an empty lower bound gets the prefix of entries, so it excludes the progress record.
                if (isDescending)
                    Native.Instance.rocksdb_readoptions_set_iterate_lower_bound(_options, _bound, (nuint)length);
                else
                    Native.Instance.rocksdb_readoptions_set_iterate_upper_bound(_options, _bound, (nuint)length);
            }

            _limit = limit;
            _isDescending = isDescending;
            _iterator = Native.Instance.rocksdb_create_iterator(database, _options);
        }

        private void CloseIterator()
        {
            if (_iterator == IntPtr.Zero)
                return;
            Native.Instance.rocksdb_iter_destroy(_iterator);
            Native.Instance.rocksdb_readoptions_destroy(_options);
            NativeMemory.Free(_bound);
            _iterator = IntPtr.Zero;
            _bound = null;
            IsValid = false;
            _keyLength = 0;
            _valueLength = 0;
        }

        private void Load()
        {
            IsValid = Native.Instance.rocksdb_iter_valid(_iterator) != 0;
            if (IsValid)
            {
                _key = (byte*)Native.Instance.rocksdb_iter_key(_iterator, out var keyLength) + 1;
                _value = (byte*)Native.Instance.rocksdb_iter_value(_iterator, out var valueLength);
                (_keyLength, _valueLength) = ((int)keyLength - 1, (int)valueLength);
            }
            else
            {
                (_keyLength, _valueLength) = (0, 0);
                // Iterators end silently at a corrupt file.
                Native.Instance.rocksdb_iter_get_error(_iterator, out var error);
                owner.Check(error, isRead: true);
            }

            cancellation.ThrowIfCancellationRequested();
        }
    }

    private sealed class Batch(RocksEntries owner, string path) : IEntryBatch
    {
        private readonly SstFileWriter _file = new(SteadyWrites, owner._tables);
        private readonly byte[] _key = new byte[KeyBytes];
        private long _bytes;

        public void Open(IEnumerable<ReadOnlyMemory<byte>> progress)
        {
            IntPtr error;
            fixed (byte* file = NativePath(path))
                Native.Instance.rocksdb_sstfilewriter_open(_file.Handle, (IntPtr)file, out error);
            owner.Check(error);
            PutProgress(progress);
        }

        // A range tombstone does not cover the entries of its own file.
        public void Clear()
        {
            var range = stackalloc byte[] { EntryPrefix, EntryPrefix + 1 };
            Native.Instance.rocksdb_sstfilewriter_delete_range(_file.Handle, range, 1, range + 1, 1, out var error);
            owner.Check(error);
        }

        public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => PutRaw(Prefixed(key, _key), value);

        public void Delete(ReadOnlySpan<byte> key)
        {
            Native.Instance.rocksdb_sstfilewriter_delete(_file.Handle, _key, (nuint)Prefixed(key, _key).Length, out var error);
            owner.Check(error);
        }

        public void Commit()
        {
            Native.Instance.rocksdb_sstfilewriter_finish(_file.Handle, out var error);
            owner.Check(error);
            fixed (byte* file = NativePath(path))
                Native.Instance.rocksdb_ingest_external_file(owner.Handle, (IntPtr[])[(IntPtr)file], 1, Moved.Handle, out error);
            owner.Check(error);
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
            IntPtr error;
            fixed (byte* keyStart = key, valueStart = value)
            {
                Native.Instance.rocksdb_sstfilewriter_put(
                    _file.Handle, keyStart, (nuint)key.Length, valueStart, (nuint)value.Length, out error);
            }

            owner.Check(error);
        }
    }
}
