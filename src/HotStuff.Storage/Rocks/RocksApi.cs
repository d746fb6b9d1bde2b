using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Bytes = System.ReadOnlySpan<byte>;

// Calls without marshalling can be precompiled.
[assembly: DisableRuntimeMarshalling]

namespace HotStuff.Storage;

/// <summary>An error that RocksDB has reported.</summary>
internal sealed class RocksException(string message) : Exception(message);

/// <summary>
/// The functions of rocksdb/c.h that the stores use, under their own names. The package RocksDB supplies the native library. Its .NET
/// binding is left out, because it generates code for every function at each start, and searches the working directory for the library.
/// </summary>
internal static unsafe partial class RocksApi
{
    private const string Library = "rocksdb";
    private const StringMarshalling Utf8 = StringMarshalling.Utf8;

    private static readonly Lazy<nint> Loaded = new(Load);

    static RocksApi() =>
        NativeLibrary.SetDllImportResolver(typeof(RocksApi).Assembly, (name, _, _) => name == Library ? Loaded.Value : 0);

    /// <summary>Throws if a function has set its last argument.</summary>
    public static void Check(nint error)
    {
        if (error != 0)
            throw new RocksException(TakeText(error)!);
    }

    /// <summary>Reads and frees a text that RocksDB has allocated.</summary>
    public static string? TakeText(nint text)
    {
        var taken = Marshal.PtrToStringUTF8(text);
        rocksdb_free(text);
        return taken;
    }

    // With a whole file name and this search path, .NET looks only among the program's own files.
    private static nint Load()
    {
        // The package has the build for musl beside the one for glibc, which may load on musl too, and then crashes. Alpine's own builds
        // of .NET have its name in their identifier.
        var isMusl = RuntimeInformation.RuntimeIdentifier.Split('-', '.') is ["linux", "musl", ..] or ["alpine", ..];
        var file = OperatingSystem.IsWindows() ? "rocksdb.dll"
            : OperatingSystem.IsMacOS() ? "librocksdb.dylib"
            : isMusl ? "librocksdb-musl.so" : "librocksdb.so";
        return NativeLibrary.Load(file, Assembly.GetExecutingAssembly(), DllImportSearchPath.AssemblyDirectory);
    }

    [LibraryImport(Library)]
    public static partial void rocksdb_free(nint memory);

    [LibraryImport(Library)]
    public static partial nint rocksdb_cache_create_lru(nuint bytes);

    [LibraryImport(Library)]
    public static partial void rocksdb_cache_destroy(nint cache);

    [LibraryImport(Library)]
    public static partial nuint rocksdb_cache_get_usage(RocksCache cache);

    [LibraryImport(Library)]
    public static partial void rocksdb_cache_set_capacity(RocksCache cache, nuint bytes);

    [LibraryImport(Library)]
    public static partial nint rocksdb_options_create();

    [LibraryImport(Library)]
    public static partial void rocksdb_options_destroy(nint options);

    [LibraryImport(Library, StringMarshalling = Utf8)]
    public static partial void rocksdb_get_options_from_string(RocksOptions defaults, string text, RocksOptions result, out nint error);

    [LibraryImport(Library)]
    public static partial void rocksdb_options_set_block_based_table_factory(RocksOptions options, nint tables);

    [LibraryImport(Library)]
    public static partial nint rocksdb_block_based_options_create();

    [LibraryImport(Library)]
    public static partial void rocksdb_block_based_options_destroy(nint tables);

    [LibraryImport(Library)]
    public static partial void rocksdb_block_based_options_set_block_cache(nint tables, RocksCache cache);

    [LibraryImport(Library, StringMarshalling = Utf8)]
    public static partial nint rocksdb_open_column_families(
        RocksOptions options, string path, int count, string[] names, nint[] settings, [Out] nint[] families, out nint error);

    [LibraryImport(Library, StringMarshalling = Utf8)]
    public static partial nint rocksdb_open_for_read_only(RocksOptions options, string path, byte failsWithLog, out nint error);

    [LibraryImport(Library, StringMarshalling = Utf8)]
    public static partial nint rocksdb_open(RocksOptions options, string path, out nint error);

    [LibraryImport(Library)]
    public static partial void rocksdb_column_family_handle_destroy(nint family);

    [LibraryImport(Library)]
    public static partial void rocksdb_cancel_all_background_work(nint database, byte waits);

    [LibraryImport(Library)]
    public static partial void rocksdb_close(nint database);

    [LibraryImport(Library)]
    public static partial ulong rocksdb_get_latest_sequence_number(nint database);

    [LibraryImport(Library, StringMarshalling = Utf8)]
    public static partial nint rocksdb_property_value(nint database, string name);

    [LibraryImport(Library)]
    public static partial void rocksdb_approximate_sizes(
        nint database, int count, byte** starts, nuint* startLengths, byte** ends, nuint* endLengths, out ulong bytes, out nint error);

    [LibraryImport(Library)]
    public static partial nint rocksdb_checkpoint_object_create(nint database, out nint error);

    [LibraryImport(Library, StringMarshalling = Utf8)]
    public static partial void rocksdb_checkpoint_create(nint checkpoint, string directory, ulong logBytesForFlush, out nint error);

    [LibraryImport(Library)]
    public static partial void rocksdb_checkpoint_object_destroy(nint checkpoint);

    [LibraryImport(Library)]
    public static partial nint rocksdb_readoptions_create();

    [LibraryImport(Library)]
    public static partial void rocksdb_readoptions_destroy(nint options);

    [LibraryImport(Library)]
    public static partial void rocksdb_readoptions_set_fill_cache(nint options, byte fills);

    [LibraryImport(Library)]
    public static partial void rocksdb_readoptions_set_iterate_lower_bound(nint options, byte* key, nuint length);

    [LibraryImport(Library)]
    public static partial void rocksdb_readoptions_set_iterate_upper_bound(nint options, byte* key, nuint length);

    [LibraryImport(Library)]
    public static partial nint rocksdb_get_pinned(nint database, nint options, Bytes key, nuint length, out nint error);

    [LibraryImport(Library)]
    public static partial nint rocksdb_get_pinned_cf(nint database, nint options, nint family, Bytes key, nuint length, out nint error);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial byte* rocksdb_pinnableslice_value(nint slice, out nuint length);

    [LibraryImport(Library)]
    public static partial void rocksdb_pinnableslice_destroy(nint slice);

    [LibraryImport(Library)]
    public static partial nint rocksdb_create_iterator(nint database, nint options);

    [LibraryImport(Library)]
    public static partial nint rocksdb_create_iterator_cf(nint database, nint options, nint family);

    [LibraryImport(Library)]
    public static partial void rocksdb_iter_destroy(nint iterator);

    [LibraryImport(Library)]
    public static partial void rocksdb_iter_seek(nint iterator, Bytes key, nuint length);

    [LibraryImport(Library)]
    public static partial void rocksdb_iter_seek_for_prev(nint iterator, Bytes key, nuint length);

    [LibraryImport(Library)]
    public static partial void rocksdb_iter_seek_to_last(nint iterator);

    [LibraryImport(Library)]
    public static partial void rocksdb_iter_next(nint iterator);

    [LibraryImport(Library)]
    public static partial void rocksdb_iter_prev(nint iterator);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial byte rocksdb_iter_valid(nint iterator);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial byte* rocksdb_iter_key(nint iterator, out nuint length);

    [LibraryImport(Library), SuppressGCTransition]
    public static partial byte* rocksdb_iter_value(nint iterator, out nuint length);

    [LibraryImport(Library)]
    public static partial void rocksdb_iter_get_error(nint iterator, out nint error);

    [LibraryImport(Library)]
    public static partial void rocksdb_set_perf_level(int level);

    [LibraryImport(Library)]
    public static partial nint rocksdb_perfcontext_create();

    [LibraryImport(Library), SuppressGCTransition]
    public static partial ulong rocksdb_perfcontext_metric(nint counters, int metric);

    [LibraryImport(Library)]
    public static partial nint rocksdb_writeoptions_create();

    [LibraryImport(Library)]
    public static partial void rocksdb_write(nint database, nint options, nint batch, out nint error);

    [LibraryImport(Library)]
    public static partial void rocksdb_flush_wal(nint database, byte syncs, out nint error);

    [LibraryImport(Library)]
    public static partial void rocksdb_delete_file_in_range_cf(
        nint database, nint family, Bytes start, nuint startLength, Bytes end, nuint endLength, out nint error);

    [LibraryImport(Library)]
    public static partial nint rocksdb_writebatch_create();

    [LibraryImport(Library)]
    public static partial nint rocksdb_writebatch_create_from(Bytes content, nuint length);

    [LibraryImport(Library)]
    public static partial void rocksdb_writebatch_destroy(nint batch);

    [LibraryImport(Library)]
    public static partial int rocksdb_writebatch_count(nint batch);

    [LibraryImport(Library)]
    public static partial byte* rocksdb_writebatch_data(nint batch, out nuint length);

    [LibraryImport(Library)]
    public static partial void rocksdb_writebatch_put_cf(
        nint batch, nint family, Bytes key, nuint keyLength, Bytes value, nuint valueLength);

    [LibraryImport(Library)]
    public static partial void rocksdb_writebatch_delete_cf(nint batch, nint family, Bytes key, nuint length);

    [LibraryImport(Library)]
    public static partial nint rocksdb_envoptions_create();

    [LibraryImport(Library)]
    public static partial void rocksdb_envoptions_set_bytes_per_sync(nint options, ulong bytes);

    [LibraryImport(Library)]
    public static partial nint rocksdb_sstfilewriter_create(nint environment, RocksOptions options);

    [LibraryImport(Library)]
    public static partial void rocksdb_sstfilewriter_destroy(nint writer);

    [LibraryImport(Library, StringMarshalling = Utf8)]
    public static partial void rocksdb_sstfilewriter_open(nint writer, string path, out nint error);

    [LibraryImport(Library)]
    public static partial void rocksdb_sstfilewriter_put(
        nint writer, Bytes key, nuint keyLength, Bytes value, nuint valueLength, out nint error);

    [LibraryImport(Library)]
    public static partial void rocksdb_sstfilewriter_delete(nint writer, Bytes key, nuint length, out nint error);

    [LibraryImport(Library)]
    public static partial void rocksdb_sstfilewriter_delete_range(
        nint writer, Bytes start, nuint startLength, Bytes end, nuint endLength, out nint error);

    [LibraryImport(Library)]
    public static partial void rocksdb_sstfilewriter_finish(nint writer, out nint error);

    [LibraryImport(Library)]
    public static partial nint rocksdb_ingestexternalfileoptions_create();

    [LibraryImport(Library)]
    public static partial void rocksdb_ingestexternalfileoptions_set_move_files(nint options, byte moves);

    [LibraryImport(Library, StringMarshalling = Utf8)]
    public static partial void rocksdb_ingest_external_file(nint database, string[] files, nuint count, nint options, out nint error);
}
