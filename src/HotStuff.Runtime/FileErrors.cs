using System.Runtime.InteropServices;

namespace HotStuff;

/// <summary>Recognizes the exceptions of file operations, and names their causes.</summary>
/// <remarks>RocksDB's errors have only a text, with the words of Unix on all systems. Only this class reads such texts.</remarks>
internal static class FileErrors
{
    // Windows translates its messages, so only these codes identify an error there.
    private const int SharingViolation = unchecked((int)0x80070020);
    private const int HandleDiskFull = unchecked((int)0x80070027);
    private const int DiskFull = unchecked((int)0x80070070);
    private const int FileTooLarge = unchecked((int)0x800700DF);

    public static bool Is(Exception problem) => problem is IOException or UnauthorizedAccessException || IsRefusedSize(problem);

    /// <summary>Whether another handle has locked the file. The numbers are EWOULDBLOCK on Linux and on macOS.</summary>
    public static bool IsLocked(IOException problem) => problem.HResult is 11 or 35 or SharingViolation;

    public static bool IsDatabaseLocked(Exception problem) => Says(problem, "lock hold", "/LOCK: Resource temporarily unavailable");

    public static bool IsCorruption(Exception problem) => Says(problem, "Corruption");

    public static bool IsMissingFile(Exception problem) => Says(problem, "No such file");

    /// <summary>Whether a database has parts that this RocksDB, or its caller, does not know.</summary>
    public static bool IsUnsupported(Exception problem) => Says(problem, "Column families not opened", "Not implemented");

    public static bool IsDiskFull(Exception problem) =>
        problem.HResult is DiskFull or HandleDiskFull || Says(problem, "No space left", "quota exceeded", "Quota exceeded");

    public static bool IsTooLarge(Exception problem) => IsRefusedSize(problem) || Says(problem, "File too large");

    /// <summary>Whether this process lacks space, memory, file handles or a permission, which says nothing about the data.</summary>
    public static bool IsLocal(Exception problem) =>
        problem is UnauthorizedAccessException or OutOfMemoryException || IsDiskFull(problem) || IsTooLarge(problem)
        || Says(problem, "Permission denied", "Too many open files", "Cannot allocate memory");

    /// <summary>What to do about the cause that the system has reported; null if it is none of the usual ones.</summary>
    public static string? RemedyFor(Exception problem) => IsDiskFull(problem) ? "free disk space"
        : problem is UnauthorizedAccessException || Says(problem, "Permission denied") ? "check the owner and mode of the files"
        : Says(problem, "Read-only file system") ? "check the disk, and mount it for writing"
        : Says(problem, "Too many open files") ? "raise the limit of open files (ulimit -n)"
        : Says(problem, "Cannot allocate memory") ? "free some memory"
        : IsTooLarge(problem) ? "raise the limit of file sizes (ulimit -f)"
        : Says(problem, "Input/output error") ? "check the disk"
        : null;

    /// <summary>One line for an error whose file is unknown. Most of .NET's messages contain the path.</summary>
    public static string Describe(Exception problem) => IsRefusedSize(problem)
        ? "the file is too large for its file system, or for the limit of ulimit -f"
        : problem.Message.ReplaceLineEndings(" ");

    /// <summary>The cause, without the path. .NET reports an attempt to open a directory as denied access.</summary>
    public static string CauseOf(string path, Exception problem) => problem switch
    {
        FileNotFoundException or DirectoryNotFoundException => "there is no such file",
        _ when Directory.Exists(path) => "it is a directory; allowed: a file",
        UnauthorizedAccessException =>
            $"permission denied for user {Environment.UserName}; check the owner and mode of the file and its directories",
        // On Unix, a positive result is the errno.
        IOException { HResult: > 0 and var error } => Marshal.GetPInvokeErrorMessage(error),
        _ => Describe(problem),
    };

    public static IOException Of(string path, string action, Exception problem) =>
        new($"{path}: cannot {action}: {CauseOf(path, problem)}", problem);

    // .NET reports EFBIG as a bad argument.
    private static bool IsRefusedSize(Exception problem) => problem is ArgumentOutOfRangeException { ParamName: "value" }
        ? Says(problem, "too large for the file system")
        : problem.HResult == FileTooLarge;

    private static bool Says(Exception problem, params string[] causes) =>
        Array.Exists(causes, cause => problem.Message.Contains(cause, StringComparison.Ordinal));
}
