using System.ComponentModel;
using System.Diagnostics;

namespace HotStuff.Laboratory;

/// <summary>Helpers for the file systems that chaos runs mount.</summary>
internal static class FileSystems
{
    /// <summary>Tries the mount in a private namespace, which disappears with the probing process.</summary>
    public static bool MayMount(params string[] arguments)
    {
        if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess)
            return false;
        var directory = Directory.CreateTempSubdirectory("hotstuff-");
        try
        {
            using var process = Start(["unshare", "--mount", "mount", .. arguments, directory.FullName]);
            process.WaitForExit();
            return process.ExitCode == 0;
        }
        catch (Win32Exception)
        {
            return false;
        }
        finally
        {
            directory.Delete();
        }
    }

    public static void Copy(string from, string to)
    {
        foreach (var file in new DirectoryInfo(from).EnumerateFiles("*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(to, Path.GetRelativePath(from, file.FullName));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            file.CopyTo(target);
        }
    }

    /// <summary>Runs a program. Returns its standard error on failure, otherwise null.</summary>
    public static async Task<string?> RunAsync(params string[] words)
    {
        using var process = Start(words);
        var error = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        return process.ExitCode == 0 ? null : error.Trim();
    }

    private static Process Start(string[] words) =>
        Process.Start(new ProcessStartInfo(words[0], words[1..])
        {
            UseShellExecute = false,
            RedirectStandardError = true,
            RedirectStandardOutput = true,
        })!;
}
