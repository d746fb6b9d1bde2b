using System.Buffers;
using System.IO.MemoryMappedFiles;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace HotStuff.Storage;

/// <summary>A small file as memory. Writes need no system call, and outlive a crash of the process, but not of the machine.</summary>
internal sealed unsafe partial class MappedFile : MemoryManager<byte>
{
    /// <summary>btrfs may keep a shorter file in its metadata, where each write needs new space.</summary>
    public const int OwnBlocksLength = 8192;

    private readonly MemoryMappedViewAccessor _view;
    private readonly byte* _start;
    private readonly int _length;
    private bool _isDisposed;

    private MappedFile(FileStream file)
    {
        using var map = MemoryMappedFile.CreateFromFile(
            file, mapName: null, capacity: 0, MemoryMappedFileAccess.ReadWrite, HandleInheritability.None, leaveOpen: true);
        _view = map.CreateViewAccessor();
        _start = (byte*)_view.SafeMemoryMappedViewHandle.DangerousGetHandle();
        _length = (int)file.Length;
    }

    /// <summary>Creates or replaces a file of zeros.</summary>
    public static MappedFile Create(string path, int length)
    {
        using var file = new FileStream(path, FileMode.Create, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
        // On a full disk, a write to the memory crashes the process if it needs space. So the file must not be sparse or copied on write.
        if (OperatingSystem.IsLinux())
            DisableCopyOnWrite(file.SafeFileHandle);
        file.Write(new byte[length]);
        return new MappedFile(file);
    }

    /// <summary>Shares the memory of another process; null if the file has another length.</summary>
    public static MappedFile? TryOpen(string path, int length)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        return file.Length == length ? new MappedFile(file) : null;
    }

    public override Span<byte> GetSpan()
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        return new(_start, _length);
    }

    public override MemoryHandle Pin(int elementIndex = 0) => new(_start + elementIndex);

    public override void Unpin()
    {
    }

    protected override void Dispose(bool disposing)
    {
        _isDisposed = true;
        _view.Dispose();
    }

    // As chattr +C, which needs an empty file. File systems without that attribute reject or ignore it.
    private static void DisableCopyOnWrite(SafeFileHandle file)
    {
        const int NoCopyOnWrite = 0x0080_0000;
        var size = (uint)nint.Size << 16;
        var (getFlags, setFlags, flags) = (0x8000_6601 | size, 0x4000_6602 | size, 0);
        if (Control(file, getFlags, ref flags) != 0)
            return;
        flags |= NoCopyOnWrite;
        _ = Control(file, setFlags, ref flags);
    }

    [LibraryImport("libc", EntryPoint = "ioctl")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Control(SafeFileHandle file, nuint request, ref int flags);
}
