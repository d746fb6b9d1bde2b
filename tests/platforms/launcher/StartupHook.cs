using System;
using System.IO;
using System.Reflection;

/// <summary>
/// Makes a program under QEMU start its child processes through its launcher script. The kernel could start an arm64 program directly only
/// with a binfmt handler, which would change the system.
/// </summary>
internal static class StartupHook
{
    public static void Initialize() => typeof(Environment).GetField("s_processPath", BindingFlags.NonPublic | BindingFlags.Static)
        .SetValue(null, Path.ChangeExtension(Environment.ProcessPath, null));
}
