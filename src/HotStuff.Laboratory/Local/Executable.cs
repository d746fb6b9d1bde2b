using System.ComponentModel;
using System.Diagnostics;

namespace HotStuff.Laboratory;

/// <summary>Launches programs.</summary>
internal static class Executable
{
    /// <summary>
    /// Describes how to start this program again, natively or through <c>dotnet</c>. The optional launcher is a command prefix that execs
    /// it.
    /// </summary>
    public static ProcessStartInfo StartInfo(IEnumerable<string> arguments, IReadOnlyList<string>? launcher = null)
    {
        var path = Environment.ProcessPath
            ?? throw new ProblemException("cannot tell which executable this is, so it cannot start replicas");
        var isDotnet = string.Equals(Path.GetFileNameWithoutExtension(path), "dotnet", StringComparison.OrdinalIgnoreCase);
        string[] program = isDotnet ? [path, Path.Combine(AppContext.BaseDirectory, "hotstuff.dll")] : [path];
        return Redirected([.. launcher ?? [], .. program, .. arguments]);
    }

    /// <summary>Runs another program. Returns its error message on failure, otherwise null.</summary>
    public static async Task<string?> RunAsync(params string[] words)
    {
        try
        {
            using var process = Process.Start(Redirected(words))!;
            var error = await process.StandardError.ReadToEndAsync();
            await process.WaitForExitAsync();
            return process.ExitCode == 0 ? null : error.Trim();
        }
        catch (Win32Exception e)
        {
            return e.Message;
        }
    }

    private static ProcessStartInfo Redirected(string[] words) => new(words[0], words[1..])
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
