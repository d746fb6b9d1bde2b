using System.Runtime.InteropServices;

namespace HotStuff.Testing;

/// <summary>Simulates a disk that reports an I/O error for every fsync, with a seccomp filter on a temporary thread.</summary>
public static partial class FailingFsync
{
    // From prctl(2), seccomp(2) and linux/filter.h.
    private const int SetSeccomp = 22;
    private const int SetNoNewPrivileges = 38;
    private const int FilterMode = 2;
    private const ushort LoadWord = 0x20;
    private const ushort JumpIfEqual = 0x15;
    private const ushort Return = 0x06;
    private const uint Allow = 0x7fff_0000;
    private const uint FailWithEio = 0x0005_0005;

    public static bool IsSupported =>
        OperatingSystem.IsLinux() && RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.Arm64;

    /// <summary>Runs an action whose calls of fsync and fdatasync fail with EIO. Threads that it starts would inherit that.</summary>
    public static void Run(Action action) => Task.Factory.StartNew(
        () =>
        {
            InstallFilter();
            action();
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default).GetAwaiter().GetResult();

    private static unsafe void InstallFilter()
    {
        var fsync = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 74u : 82u;
        var fdatasync = fsync + 1;
        Instruction[] filter =
        [
            new(LoadWord, 0, 0, 0),
            new(JumpIfEqual, 2, 0, fsync),
            new(JumpIfEqual, 1, 0, fdatasync),
            new(Return, 0, 0, Allow),
            new(Return, 0, 0, FailWithEio),
        ];
        fixed (Instruction* first = filter)
        {
            var program = new FilterProgram((ushort)filter.Length, (nint)first);
            Assert.Equal(0, Control(SetNoNewPrivileges, 1, 0, 0, 0));
            Assert.Equal(0, Control(SetSeccomp, FilterMode, (nint)(&program), 0, 0));
        }
    }

    [LibraryImport("libc", EntryPoint = "prctl")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Control(int option, nint second, nint third, nint fourth, nint fifth);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Instruction(ushort Code, byte SkipIfTrue, byte SkipIfFalse, uint Operand);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct FilterProgram(ushort Length, nint Instructions);
}
