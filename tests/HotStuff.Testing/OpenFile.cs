using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace HotStuff.Testing;

/// <summary>Uses a file that a program still has open, which the methods of <see cref="File"/> cannot always do.</summary>
public static partial class OpenFile
{
    private const int ReadOnly = 0;
    private const int NoSuchFile = 2;

    public static byte[] ReadBytes(string path)
    {
        using var handle = OperatingSystem.IsWindows()
            ? File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete)
            : OpenWithoutLock(path);
        using var file = new FileStream(handle, FileAccess.Read);
        using var content = new MemoryStream();
        file.CopyTo(content);
        return content.ToArray();
    }

    /// <summary>The text, with the line ends of Unix on every platform.</summary>
    public static string ReadText(string path) => ProcessResult.WithUnixLineEnds(Encoding.UTF8.GetString(ReadBytes(path)));

    public static void DamageLastByte(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        file.Seek(-1, SeekOrigin.End);
        file.WriteByte((byte)'!');
    }

    /// <summary>On Unix, .NET locks each file that it opens. That would fail beside a writer's lock, or make the writer fail.</summary>
    private static SafeFileHandle OpenWithoutLock(string path)
    {
        var descriptor = Open(path, ReadOnly);
        if (descriptor >= 0)
            return new SafeFileHandle(descriptor, ownsHandle: true);
        var error = Marshal.GetLastPInvokeError();
        var message = $"{path}: {Marshal.GetPInvokeErrorMessage(error)}";
        throw error == NoSuchFile ? new FileNotFoundException(message) : new IOException(message);
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Open(string path, int flags);
}
