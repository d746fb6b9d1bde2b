using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace HotStuff.CommandLine;

/// <summary>An inherited descriptor, a FIFO or a device, which is read or written once from start to end. All calls may block.</summary>
/// <remarks>
/// It calls libc, because the console's streams ignore a closed pipe, and a <see cref="FileStream"/> neither waits on a non-blocking
/// descriptor nor advances the offset that it shares with the shell.
/// </remarks>
internal sealed partial class Pipe(FileStream file) : IDisposable
{
    private const int Interrupted = 4;
    private const int GetFlags = 1;
    private const short Readable = 1;
    private const short Writable = 4;
    private const short ErrorOrHangUp = 8 | 16;
    private const int WindowsCharacterDevice = 2;

    private static readonly int WouldBlock = OperatingSystem.IsMacOS() ? 35 : 11;

    private readonly SafeFileHandle _handle = file.SafeFileHandle;

    public bool IsTerminal => OperatingSystem.IsWindows() ? GetFileType(_handle) == WindowsCharacterDevice : IsTty(_handle) == 1;

    /// <summary>Whether the reader has closed its end. On Windows, only a write shows that.</summary>
    public bool IsBroken
    {
        get
        {
            if (OperatingSystem.IsWindows())
                return false;
            var request = new PollRequest((int)_handle.DangerousGetHandle(), Writable, Returned: 0);
            return Poll(ref request, count: 1, timeout: 0) > 0 && (request.Returned & ErrorOrHangUp) != 0;
        }
    }

    /// <summary>The inherited descriptor that a path stands for, or null. Another process would find a different file there.</summary>
    public static int? DescriptorOf(string path, FileAccess access) => path.Split('/') switch
    {
        ["-"] => access == FileAccess.Read ? 0 : 1,
        _ when OperatingSystem.IsWindows() => null,
        ["", "dev", "stdin"] => 0,
        ["", "dev", "stdout"] => 1,
        ["", "dev", "fd", _] or ["", "proc", "self", "fd", _]
            when int.TryParse(Path.GetFileName(path), NumberStyles.None, CultureInfo.InvariantCulture, out var number) => number,
        _ => null,
    };

    /// <summary>Null for an ordinary file, which need not exist if it is to be written.</summary>
    public static Pipe? Open(string path, FileAccess access)
    {
        if (DescriptorOf(path, access) is { } descriptor)
            return new Pipe(new FileStream(Inherited(descriptor), access, bufferSize: 0));
        if (access == FileAccess.Write && new FileInfo(path) is { Exists: false } or { LinkTarget: null, Length: > 0 })
            return null;
        var opened = new FileStream(path, FileMode.Open, access, FileShare.ReadWrite, bufferSize: 0);
        // A disk can seek, and so is never overwritten.
        if (!opened.CanSeek || path == "/dev/null")
            return new Pipe(opened);
        opened.Dispose();
        return null;
    }

    /// <summary>Returns 0 at the end.</summary>
    public int Read(Span<byte> buffer)
    {
        if (OperatingSystem.IsWindows())
            return file.Read(buffer);
        nint count;
        while ((count = ReadSome(_handle, buffer, buffer.Length)) < 0)
            WaitOrThrow(Readable);
        return (int)count;
    }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        if (OperatingSystem.IsWindows())
        {
            file.Write(bytes);
            return;
        }

        while (!bytes.IsEmpty)
        {
            if (WriteSome(_handle, bytes, bytes.Length) is >= 0 and var count)
                bytes = bytes[(int)count..];
            else
                WaitOrThrow(Writable);
        }
    }

    public void Dispose() => file.Dispose();

    // The runtime reuses the number of a closed descriptor. Its own descriptors have the flag FD_CLOEXEC, and inherited ones cannot.
    private static SafeFileHandle Inherited(int descriptor) =>
        OperatingSystem.IsWindows() ? new SafeFileHandle(StandardStreams.HandleOf(descriptor), ownsHandle: false)
        : Control(descriptor, GetFlags) == 0 ? new SafeFileHandle(descriptor, ownsHandle: false)
        : throw new IOException("it is closed");

    private void WaitOrThrow(short events)
    {
        var error = Marshal.GetLastPInvokeError();
        if (error != Interrupted && error != WouldBlock)
            throw new IOException(Marshal.GetPInvokeErrorMessage(error));
        var request = new PollRequest((int)_handle.DangerousGetHandle(), events, Returned: 0);
        _ = Poll(ref request, count: 1, Timeout.Infinite);
    }

    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint ReadSome(SafeFileHandle handle, Span<byte> buffer, nint count);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint WriteSome(SafeFileHandle handle, ReadOnlySpan<byte> bytes, nint count);

    [LibraryImport("libc", EntryPoint = "poll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Poll(ref PollRequest request, nuint count, int timeout);

    [LibraryImport("libc", EntryPoint = "fcntl")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Control(int descriptor, int command);

    [LibraryImport("libc", EntryPoint = "isatty")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int IsTty(SafeFileHandle handle);

    [LibraryImport("kernel32")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetFileType(SafeFileHandle handle);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct PollRequest(int Descriptor, short Events, short Returned);
}
