using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;

namespace HotStuff.Testing;

/// <summary>
/// A process that a test starts. It reacts to signals that the test process ignores. Neither it nor its descendants outlive this object.
/// </summary>
public sealed partial class TestProcess : Process
{
    // At least the size of the system's sigaction structure. All zeros select the default action.
    private const int ActionBytes = 256;

    // SIGHUP, SIGINT and SIGQUIT. Programs ignore some of them when started by nohup, or in the background by a shell.
    private static readonly int[] Ignorable = [1, 2, 3];

    // Hexadecimal: four seconds. The runtime recompiles hot methods, but most programs under test exit too soon to benefit, and recompiling
    // takes a quarter of their CPU time at startup.
    private const string CompileAnewAfterMs = "1000";

    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false);
    private static readonly Lock StartLock = new();

    private bool _hasStarted;

    private TestProcess()
    {
    }

    /// <summary>The executable that the build puts next to a program's assembly.</summary>
    public static string ExecutableOf(string assembly) => Path.ChangeExtension(assembly, OperatingSystem.IsWindows() ? "exe" : null);

    /// <summary>Starts a program.</summary>
    public static new TestProcess Start(ProcessStartInfo info)
    {
        info.Environment.TryAdd("DOTNET_TC_CallCountingDelayMs", CompileAnewAfterMs);
        // On Windows, the default is the console's code page.
        info.StandardInputEncoding ??= info.RedirectStandardInput ? Utf8 : null;
        info.StandardOutputEncoding ??= info.RedirectStandardOutput ? Utf8 : null;
        info.StandardErrorEncoding ??= info.RedirectStandardError ? Utf8 : null;
        var process = new TestProcess { StartInfo = info };
        // A child process inherits the signals that its parent ignores at that moment.
        lock (StartLock)
        {
            var before = OperatingSystem.IsWindows() ? [] : Array.ConvertAll(Ignorable, signal => Replace(signal, new byte[ActionBytes]));
            try
            {
                process._hasStarted = process.Start();
            }
            finally
            {
                for (var i = 0; i < before.Length; i++)
                    Replace(Ignorable[i], before[i]);
            }
        }

        return process;
    }

    /// <summary>Sends the process a signal, by its number.</summary>
    public void Signal(int signal) => Assert.True(Signal((PosixSignal)signal));

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        if (_hasStarted && !HasExited)
        {
            Kill(entireProcessTree: true);
            WaitForExit();
        }

        _hasStarted = false;
        base.Dispose(disposing);
    }

    private static byte[] Replace(int signal, byte[] action)
    {
        var before = new byte[ActionBytes];
        Assert.Equal(0, SetAction(signal, action, before));
        return before;
    }

    [LibraryImport("libc", EntryPoint = "sigaction")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetAction(int signal, byte[] action, [Out] byte[] before);
}
