using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace HotStuff;

/// <summary>The number of a file in its file system on Windows and macOS, like the inode on Linux.</summary>
internal static class FileNumber
{
    // From BY_HANDLE_FILE_INFORMATION, which ends with the number.
    private const int InformationBytes = 52;

    // From getattrlist(2). The result starts with its length.
    private const uint AttributeGroups = 5;
    private const uint CommonFileId = 0x0200_0000;

    /// <summary>Empty if the system does not report a number.</summary>
    public static byte[] Of(string path) => OperatingSystem.IsWindows() ? OnWindows(path) : OperatingSystem.IsMacOS() ? OnMacOS(path) : [];

    private static byte[] OnWindows(string path)
    {
        using var file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
        var information = new byte[InformationBytes];
        return ReadInformation(file, information) != 0 ? information[^sizeof(long)..] : [];
    }

    private static byte[] OnMacOS(string path)
    {
        uint[] request = [AttributeGroups, CommonFileId, 0, 0, 0, 0];
        var result = new byte[sizeof(int) + sizeof(long)];
        return ReadAttributes(path, request, result, (nuint)result.Length, options: 0) == 0 ? result[sizeof(int)..] : [];
    }

    // Not LibraryImport: it needs unsafe code.
    [DllImport("kernel32", EntryPoint = "GetFileInformationByHandle")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern int ReadInformation(SafeFileHandle file, [Out] byte[] information);

    [DllImport("libc", EntryPoint = "getattrlist")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int ReadAttributes(
        [MarshalAs(UnmanagedType.LPUTF8Str)] string path, [In] uint[] request, [Out] byte[] result, nuint size, nuint options);
}
