using System.Diagnostics;

namespace HotStuff.Laboratory;

/// <summary>Starts the tool as a child process.</summary>
internal static class Executable
{
    /// <summary>The path of <c>hotstuff</c>; null if this process is the tool.</summary>
    public static string? Tool { get; set; }

    /// <summary>Describes how to start the tool, natively or through <c>dotnet</c>, or else the given program.</summary>
    public static ProcessStartInfo StartInfo(IEnumerable<string> arguments, string? program = null)
    {
        var path = program ?? Tool ?? Environment.ProcessPath
            ?? throw new ProblemException("cannot tell which executable this is, so it cannot start replicas");
        var isDotnet = string.Equals(Path.GetFileNameWithoutExtension(path), "dotnet", StringComparison.OrdinalIgnoreCase);
        return Redirected(path, isDotnet ? [Path.Combine(AppContext.BaseDirectory, "hotstuff.dll"), .. arguments] : arguments);
    }

    private static ProcessStartInfo Redirected(string path, IEnumerable<string> arguments) => new(path, arguments)
    {
        UseShellExecute = false,
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        RedirectStandardError = true,
        StandardInputEncoding = StandardStreams.Utf8,
        StandardOutputEncoding = StandardStreams.Utf8,
        StandardErrorEncoding = StandardStreams.Utf8,
    };
}
