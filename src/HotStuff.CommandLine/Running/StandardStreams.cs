using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text;

namespace HotStuff.CommandLine;

/// <summary>Makes the standard streams behave alike on all systems. They belong to the process, so only its entry point does so.</summary>
internal static class StandardStreams
{
    private const int WindowsInput = -10;
    private const int InheritFlag = 1;

    /// <summary>The encoding of redirected streams: UTF-8 without a byte-order mark.</summary>
    public static Encoding Utf8 { get; } = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);

    public static void Prepare()
    {
        if (OperatingSystem.IsWindows())
        {
            KeepFromChildren();
            // With UTF-16, .NET calls the console's Unicode functions. UTF-8 would change its code page, which outlasts this process.
            Console.OutputEncoding = Encoding.Unicode;
        }

        if (Console.OutputEncoding.CodePage == Utf8.CodePage)
            return;
        if (Console.IsInputRedirected)
            Console.SetIn(new StreamReader(Console.OpenStandardInput(), Utf8));
        if (Console.IsOutputRedirected)
            Console.SetOut(new StreamWriter(Console.OpenStandardOutput(), Utf8) { AutoFlush = true });
        if (Console.IsErrorRedirected)
            Console.SetError(new StreamWriter(Console.OpenStandardError(), Utf8) { AutoFlush = true });
    }

    /// <summary>The handle that stands for the descriptor 0, 1 or 2.</summary>
    [SupportedOSPlatform("windows")]
    public static nint HandleOf(int descriptor) => GetStdHandle(WindowsInput - descriptor);

    // A child inherits these handles even if its own streams are redirected. The replicas of "up" would keep its caller's pipes open.
    [SupportedOSPlatform("windows")]
    private static void KeepFromChildren()
    {
        for (var descriptor = 0; descriptor <= 2; descriptor++)
            _ = SetHandleInformation(HandleOf(descriptor), InheritFlag, flags: 0);
    }

    [DllImport("kernel32")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint GetStdHandle(int number);

    [DllImport("kernel32")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int SetHandleInformation(nint handle, int mask, int flags);
}
