using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace HotStuff;

/// <summary>
/// File operations that survive power loss. They call libc directly, because .NET ignores the error EROFS of fsync, which a file system
/// returns once a failure has made it read-only.
/// </summary>
/// <remarks>
/// After a failed fsync the data may be lost even if a retry succeeds: Linux marks the cached pages as clean. So callers must not use the
/// file again. No LibraryImport: it needs unsafe code.
/// </remarks>
internal static class DurableFile
{
    private const int Interrupted = 4;
    private const int ReadOnly = 0;
    private const int MarkBytes = 16;

    // macOS: F_FULLFSYNC, and the errors of file systems that lack it (EINVAL, ENOTTY, ENOTSUP).
    private const int FullSync = 51;
    private const int InvalidArgument = 22;
    private const int UnknownControl = 25;
    private const int NotSupported = 45;

    /// <summary>Creates a file atomically, by renaming.</summary>
    public static void Create(string path, ReadOnlySpan<byte> content, bool overwrite)
    {
        var begun = path + ".new";
        Write(begun, content, FileMode.Create);
        File.Move(begun, path, overwrite);
        FlushDirectory(Path.GetDirectoryName(path)!);
    }

    /// <summary>Writes and fsyncs a file, and deletes it if that fails. The caller fsyncs the directory.</summary>
    public static void Write(string path, ReadOnlySpan<byte> content, FileMode mode, bool isPrivate = false)
    {
        using var file = isPrivate
            ? PrivateFiles.Open(path, mode, FileShare.None, bufferSize: 0)
            : new FileStream(path, mode, FileAccess.Write, FileShare.None, bufferSize: 0);
        try
        {
            file.Write(content);
            Flush(file.SafeFileHandle);
        }
        catch (Exception problem) when (FileErrors.Is(problem))
        {
            // Windows cannot delete an open file.
            file.Close();
            File.Delete(path);
            throw;
        }
    }

    /// <summary>Fsyncs a file's data and metadata.</summary>
    /// <exception cref="IOException">The data may be lost.</exception>
    public static void Flush(SafeFileHandle file)
    {
        if (OperatingSystem.IsWindows())
        {
#pragma warning disable RS0030 // On Windows, .NET checks the result of FlushFileBuffers.
            RandomAccess.FlushToDisk(file);
#pragma warning restore RS0030
        }
        else
        {
            Check(OperatingSystem.IsMacOS() ? SynchronizeDrive : Synchronize, file);
        }
    }

    /// <summary>Fsyncs data but no timestamps (fdatasync), avoiding journal writes. Three times faster on preallocated files.</summary>
    /// <exception cref="IOException">The data may be lost.</exception>
    public static void FlushData(SafeFileHandle file)
    {
        if (OperatingSystem.IsLinux())
            Check(SynchronizeData, file);
        else
            Flush(file);
    }

    /// <summary>Makes renames durable. .NET cannot open directories.</summary>
    public static void FlushDirectory(string directory)
    {
        // Windows cannot fsync directories. NTFS persists its journal within seconds.
        if (OperatingSystem.IsWindows())
            return;
        var descriptor = Open(directory, ReadOnly);
        if (descriptor < 0)
            throw new IOException($"{directory} cannot be opened for fsync (error {Marshal.GetLastPInvokeError()})");
        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        Flush(handle);
    }

    /// <summary>Writes the number of the last fsynced write at the file's start: number (8, big-endian), complement (8).</summary>
    public static void WriteMark(SafeFileHandle file, long number) => RandomAccess.Write(file, Mark(stackalloc byte[MarkBytes], number), 0);

    public static Span<byte> Mark(Span<byte> destination, long number)
    {
        BinaryPrimitives.WriteInt64BigEndian(destination, number);
        BinaryPrimitives.WriteInt64BigEndian(destination[8..], ~number);
        return destination;
    }

    /// <summary>Reads the number of the last fsynced write; null if missing or torn.</summary>
    public static long? ReadMark(SafeFileHandle file)
    {
        Span<byte> mark = stackalloc byte[MarkBytes];
        var isComplete = RandomAccess.Read(file, mark, 0) == MarkBytes;
        var number = BinaryPrimitives.ReadInt64BigEndian(mark);
        return isComplete && BinaryPrimitives.ReadInt64BigEndian(mark[8..]) == ~number ? number : null;
    }

    private static void Check(Func<SafeFileHandle, int> flush, SafeFileHandle file)
    {
        while (flush(file) != 0)
        {
            if (Marshal.GetLastPInvokeError() is var error and not Interrupted)
                throw new IOException($"fsync failed with error {error}: {Marshal.GetPInvokeErrorMessage(error)}");
        }
    }

    /// <summary>
    /// On macOS, fsync leaves the data in the drive's cache. So fsync is only the fallback where F_FULLFSYNC is not supported.
    /// </summary>
    private static int SynchronizeDrive(SafeFileHandle file)
    {
        if (Control(file, FullSync) != -1)
            return 0;
        return Marshal.GetLastPInvokeError() is InvalidArgument or UnknownControl or NotSupported ? Synchronize(file) : -1;
    }

    [DllImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Control(SafeFileHandle file, int command);

    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);

    [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Synchronize(SafeFileHandle file);

    [DllImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SynchronizeData(SafeFileHandle file);
}
