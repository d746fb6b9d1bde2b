using System.Runtime.InteropServices;

namespace HotStuff.Hosting;

/// <summary>Keeps a service running after SIGHUP, which the hooks of certificate renewals and log rotations commonly send.</summary>
internal static class Hangup
{
    /// <summary>Ignores SIGHUP until disposal. Null in a terminal and on Windows, where it means that the window has closed.</summary>
    public static PosixSignalRegistration? IgnoreWithoutTerminal() =>
        !OperatingSystem.IsWindows() && Console.IsInputRedirected && Console.IsOutputRedirected && Console.IsErrorRedirected
            ? PosixSignalRegistration.Create(PosixSignal.SIGHUP, Ignore)
            : null;

    private static void Ignore(PosixSignalContext context)
    {
        context.Cancel = true;
        try
        {
            Console.Error.WriteLine("hotstuff: SIGHUP is ignored: certificates and grants reload by themselves; settings need a restart");
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            // Standard error is closed, or its disk is full.
        }
    }
}
