using System.ComponentModel;
using System.Diagnostics;

namespace HotStuff.Testing;

/// <summary>Programs of the operating system.</summary>
public static class SystemProgram
{
    /// <summary>Runs a program to completion, and returns its exit code, or -1 if there is no such program.</summary>
    public static int Run(string name, params string[] arguments)
    {
        try
        {
            var start = new ProcessStartInfo(name, arguments) { RedirectStandardError = true, UseShellExecute = false };
            using var process = Process.Start(start)!;
            process.WaitForExit();
            return process.ExitCode;
        }
        catch (Win32Exception)
        {
            return -1;
        }
    }
}
