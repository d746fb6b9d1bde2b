using System.Runtime.InteropServices;

namespace HotStuff;

/// <summary>Tells whether another user could have planted a file that the program reads without being given its name.</summary>
internal static class FileTrust
{
    /// <summary>
    /// Whether an existing file or directory is closed to the public, and belongs to this user, to the administrator, or to the owner of
    /// the file <paramref name="trusted"/>. Its group may write, because Kubernetes arranges that on every volume.
    /// </summary>
    public static bool IsTrusted(string path, string trusted)
    {
        if (OperatingSystem.IsWindows())
            return WindowsAccess.HasTrustedOwner(path, trusted);
        var mode = File.GetUnixFileMode(path);
        if (mode.HasFlag(UnixFileMode.OtherWrite))
            return false;
        // Only Linux tells the owner.
        return OperatingSystem.IsLinux()
            ? FileStatus.OwnerOf(path) is { } owner && (owner == 0 || owner == CurrentUser() || owner == FileStatus.OwnerOf(trusted))
            : !mode.HasFlag(UnixFileMode.GroupWrite);
    }

    [DllImport("libc", EntryPoint = "geteuid")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern uint CurrentUser();
}
