using System.Buffers;
using System.IO.MemoryMappedFiles;

namespace HotStuff.Storage;

/// <summary>A small file as memory. Writes need no system call, and outlive a crash of the process, but not of the machine.</summary>
internal sealed unsafe class MappedFile : MemoryManager<byte>
{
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
        // On a full disk, a write to a sparse file's memory would crash the process.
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
}
