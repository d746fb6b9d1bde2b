using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace HotStuff;

/// <summary>Linux file metadata that .NET hides. Missing files throw, unless a method says otherwise.</summary>
internal static class FileStatus
{
    // From statx(2).
    private const int CurrentDirectory = -100;
    private const int NoFollow = 0x100;
    private const uint TypeOwnerNumberAndBirth = 0x1 | 0x8 | 0x100 | 0x800;
    private const int OwnerAt = 20;
    private const int ModeAt = 28;
    private const int NumberAt = 32;
    private const int BirthAt = 80;
    private const int BirthBytes = 12;
    private const int DeviceAt = 136;
    private const int ResultBytes = 256;
    private const int TypeMask = 0xf000;
    private const int OrdinaryFile = 0x8000;

    /// <summary>
    /// Distinguishes a file from its copies by its number in the file system and its birth time (0 if unsupported). Neither is enough:
    /// numbers are reused, and on Windows and macOS a copy can keep the birth time.
    /// </summary>
    public static byte[] IdentityOf(string path)
    {
        if (OperatingSystem.IsLinux())
        {
            var status = Read(path);
            return [.. status.AsSpan(NumberAt, sizeof(long)), .. status.AsSpan(BirthAt, BirthBytes)];
        }

        var birth = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(birth, File.GetCreationTimeUtc(path).Ticks);
        return [.. FileNumber.Of(path), .. birth];
    }

    /// <summary>What all hard links to a file share. Null for a missing file, and on other systems than Linux.</summary>
    public static (long Device, long Inode)? InodeOf(string path)
    {
        var status = new byte[ResultBytes];
        return OperatingSystem.IsLinux() && ReadStatus(CurrentDirectory, path, NoFollow, TypeOwnerNumberAndBirth, status) == 0
            ? (BitConverter.ToInt64(status, DeviceAt), BitConverter.ToInt64(status, NumberAt))
            : null;
    }

    // Whether the path is no ordinary file. Such files must be written in place, never replaced.
    public static bool IsPipeOrDevice(string path) =>
        OperatingSystem.IsLinux() && (BinaryPrimitives.ReadUInt16LittleEndian(Read(path).AsSpan(ModeAt)) & TypeMask) != OrdinaryFile;

    public static bool IsOfRoot(string path) =>
        OperatingSystem.IsLinux() && BinaryPrimitives.ReadUInt32LittleEndian(Read(path).AsSpan(OwnerAt)) == 0;

    /// <summary>The owner of a file, or of a link itself. Null for a missing file, and on other systems than Linux.</summary>
    public static uint? OwnerOf(string path)
    {
        var status = new byte[ResultBytes];
        return OperatingSystem.IsLinux() && ReadStatus(CurrentDirectory, path, NoFollow, TypeOwnerNumberAndBirth, status) == 0
            ? BitConverter.ToUInt32(status, OwnerAt)
            : null;
    }

    private static byte[] Read(string path)
    {
        var status = new byte[ResultBytes];
        return ReadStatus(CurrentDirectory, path, 0, TypeOwnerNumberAndBirth, status) == 0
            ? status
            : throw new IOException($"cannot read the file status of {path} (error {Marshal.GetLastPInvokeError()})");
    }

    // Not LibraryImport: it needs unsafe code.
    [DllImport("libc", EntryPoint = "statx", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int ReadStatus(
        int directory, [MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags, uint mask, [Out] byte[] status);
}
