using System.Runtime.InteropServices;

namespace HotStuff;

/// <summary>Recognizes the exceptions of file operations, and names their causes.</summary>
internal static class FileErrors
{
    public static bool Is(Exception problem) => problem is IOException or UnauthorizedAccessException || IsTooLarge(problem);

    /// <summary>One line for an error whose file is unknown. Most of .NET's messages contain the path.</summary>
    public static string Describe(Exception problem) => IsTooLarge(problem)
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
    private static bool IsTooLarge(Exception problem) => problem is ArgumentOutOfRangeException { ParamName: "value" }
        && problem.Message.Contains("too large for the file system", StringComparison.Ordinal);
}
