using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace HotStuff.Storage;

/// <summary>File operations that survive power loss.</summary>
/// <remarks>No LibraryImport: this file is compiled into two projects, and the mutants' compiler runs no generators.</remarks>
internal static class DurableFile
{
    private const int Interrupted = 4;
    private const int ReadOnly = 0;
    private const int MarkBytes = 16;

    /// <summary>Creates a file atomically, by renaming.</summary>
    public static void Create(string path, ReadOnlySpan<byte> content, bool overwrite)
    {
        var begun = path + ".new";
        using (var file = File.OpenHandle(begun, FileMode.Create, FileAccess.Write, FileShare.None))
        {
            RandomAccess.Write(file, content, 0);
            RandomAccess.FlushToDisk(file);
        }

        File.Move(begun, path, overwrite);
        FlushDirectory(Path.GetDirectoryName(path)!);
    }

    /// <summary>Flushes data but no timestamps, avoiding journal writes. Three times faster than .NET on preallocated files.</summary>
    /// <exception cref="IOException">The data may be lost, even if a retry succeeds.</exception>
    public static void FlushData(SafeFileHandle file)
    {
        // On macOS only .NET's flush empties the drive cache.
        if (!OperatingSystem.IsLinux())
        {
            RandomAccess.FlushToDisk(file);
            return;
        }

        while (SynchronizeData(file) != 0)
        {
            if (Marshal.GetLastPInvokeError() is var error and not Interrupted)
                throw new IOException($"the disk did not take what was written (error {error})");
        }
    }

    /// <summary>Makes renames durable. .NET cannot open directories. On macOS only F_FULLFSYNC would also empty the drive cache.</summary>
    public static void FlushDirectory(string directory)
    {
        // Windows cannot flush directories. NTFS persists its journal within seconds.
        if (OperatingSystem.IsWindows())
            return;
        var descriptor = Open(directory, ReadOnly);
        if (descriptor < 0)
            throw new IOException($"{directory} cannot be opened to be flushed (error {Marshal.GetLastPInvokeError()})");
        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        if (Synchronize(descriptor) != 0)
            throw new IOException($"{directory} cannot be flushed (error {Marshal.GetLastPInvokeError()})");
    }

    /// <summary>Writes the number of the last flushed write at the file's start: number (8, big-endian), complement (8).</summary>
    public static void WriteMark(SafeFileHandle file, long number) => RandomAccess.Write(file, Mark(stackalloc byte[MarkBytes], number), 0);

    public static Span<byte> Mark(Span<byte> destination, long number)
    {
        BinaryPrimitives.WriteInt64BigEndian(destination, number);
        BinaryPrimitives.WriteInt64BigEndian(destination[8..], ~number);
        return destination;
    }

    /// <summary>Reads the number of the last flushed write; null if missing or torn.</summary>
    public static long? ReadMark(SafeFileHandle file)
    {
        Span<byte> mark = stackalloc byte[MarkBytes];
        var isComplete = RandomAccess.Read(file, mark, 0) == MarkBytes;
        var number = BinaryPrimitives.ReadInt64BigEndian(mark);
        return isComplete && BinaryPrimitives.ReadInt64BigEndian(mark[8..]) == ~number ? number : null;
    }

    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Synchronize(int descriptor);

    [DllImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SynchronizeData(SafeFileHandle file);
}
