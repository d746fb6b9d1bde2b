using System.Globalization;
using Microsoft.Win32.SafeHandles;

namespace HotStuff.Storage;

/// <summary>
/// Stores large blocks in numbered files, so that they are written only once. RocksDB would write them to its log and again to a table, so
/// it stores only their locations. Reads are thread-safe; callers serialize all other calls.
/// </summary>
/// <remarks>
/// A file (blocks/0, blocks/1, ...) holds encoded blocks, each padded to whole disk pages. Decoding checks them against their ids. A
/// location, big-endian: 0 (1 byte, which is not a valid block version), file (4), offset (4), length (4). RocksDB also stores the highest
/// height in each file.
/// </remarks>
internal sealed class BlockFiles : IDisposable
{
    /// <summary>A file takes no more blocks once it reaches this size.</summary>
    internal const int FileBytes = 16 * 1024 * 1024;

    private const int Page = 4096;
    private const int PlaceBytes = 1 + 4 + 4 + 4;

    private static readonly byte[] Padding = new byte[Page];

    private readonly RocksDatabase _database;
    private readonly string _directory;

    // The highest height in each file that is in use.
    private readonly Dictionary<int, Height> _used = [];
    private readonly Stack<int> _free = [];
    private SafeFileHandle? _file;
    private int _number;
    private int _end;

    public BlockFiles(RocksDatabase database)
    {
        (_database, _directory) = (database, Path.Combine(database.Path, "blocks"));
        foreach (var path in Directory.Exists(_directory) ? Directory.GetFiles(_directory) : [])
        {
            // A file without a height was created just before a crash.
            if (int.TryParse(Path.GetFileName(path), NumberStyles.None, CultureInfo.InvariantCulture, out var number))
                _used[number] = database.Get(KeyOf(number), database.Record) is { } highest ? RocksKeys.ReadHeight(highest) : default;
        }
    }

    private static ReadOnlySpan<byte> KeyPrefix => "file"u8;

    public static bool IsPlace(ReadOnlySpan<byte> value) => value is [0, ..] && value.Length == PlaceBytes;

    /// <summary>The file of a block's location, relative to the store.</summary>
    public static string NameOf(ReadOnlySpan<byte> place) => $"blocks/{new CanonicalReader(place[1..]).Int32()}";

    /// <summary>
    /// Throws if a file with blocks from this height on is missing. Otherwise only a peer's request would reveal the loss.
    /// </summary>
    public void RequireFrom(Height oldest)
    {
        // The numbers can have gaps: a crash may come between the creation of a file and its first key.
        foreach (var key in _database.Keys(KeyOf(0), KeyOf(int.MaxValue), int.MaxValue, _database.Record))
        {
            var number = (int)new CanonicalReader(key.AsSpan(KeyPrefix.Length)).Int64();
            if (RocksKeys.ReadHeight(_database.Get(key, _database.Record)) >= oldest && !_used.ContainsKey(number))
                throw _database.Damaged($"its file blocks/{number} is missing");
        }
    }

    /// <summary>Writes and fsyncs a block, and returns its location. So a location never reaches the disk before its block.</summary>
    public byte[] Write(WriteBatch writes, Block block)
    {
        var padding = Padding.AsMemory(0, -block.Size & (Page - 1));
        try
        {
            if (_file is null || _end >= FileBytes)
                BeginFile();
            RandomAccess.Write(_file!, [block.Head, .. block.Batches.Select(batch => batch.Encoded), padding], _end);
            DurableFile.FlushData(_file!);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw StoreErrors.Unwritable(_database.Path, e);
        }

        _used[_number] = block.Height > _used[_number] ? block.Height : _used[_number];
        writes.Put(KeyOf(_number), RocksKeys.Of(_used[_number]), _database.Record);
        var place = new byte[PlaceBytes];
        var writer = new CanonicalWriter(place);
        writer.Byte(0);
        writer.Int32(_number);
        writer.Int32(_end);
        writer.Int32(block.Size);
        _end += block.Size + padding.Length;
        return place;
    }

    /// <summary>The bytes at a location; empty if the file lacks them. After pruning they may belong to other blocks.</summary>
    public byte[] Read(ReadOnlySpan<byte> place)
    {
        var reader = new CanonicalReader(place[1..]);
        var (number, offset, length) = (reader.Int32(), reader.Int32(), reader.Int32());
        try
        {
            using var file = new FileStream(PathOf(number), FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, 0);
            if (offset < 0 || length < 0 || length > file.Length - offset)
                return [];
            var bytes = new byte[length];
            file.Position = offset;
            file.ReadExactly(bytes);
            return bytes;
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw StoreErrors.Unreadable(_database.Path, e);
        }
    }

    /// <summary>Frees the files with no block at or above this height. The pruning must already be durable.</summary>
    /// <remarks>
    /// Overwriting is faster than appending and deleting, so a free file is deleted only if it is still unused at the next pruning.
    /// </remarks>
    public void FreeBelow(Height height)
    {
        try
        {
            while (_free.TryPop(out var unused))
                File.Delete(PathOf(unused));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw StoreErrors.Unwritable(_database.Path, e);
        }

        foreach (var (number, _) in _used.Where(file => file.Value < height).ToList())
        {
            if (number == _number)
                EndFile();
            _used.Remove(number);
            _free.Push(number);
        }
    }

    public void Dispose()
    {
        EndFile();
        _free.Clear();
    }

    private static byte[] KeyOf(int number) => [.. KeyPrefix, .. RocksKeys.Of(number)];

    private string PathOf(int number) => Path.Combine(_directory, number.ToString(CultureInfo.InvariantCulture));

    private void EndFile()
    {
        _file?.Dispose();
        _file = null;
    }

    private void BeginFile()
    {
        EndFile();
        _number = _free.TryPop(out var free) ? free : Enumerable.Range(0, _used.Count + 1).First(number => !_used.ContainsKey(number));
        (_used[_number], _end) = (default, 0);
        Directory.CreateDirectory(_directory);
        _file = File.OpenHandle(PathOf(_number), FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
        DurableFile.FlushDirectory(_directory);
        DurableFile.FlushDirectory(_database.Path);
    }
}
