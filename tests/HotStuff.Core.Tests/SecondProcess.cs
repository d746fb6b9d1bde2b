using HotStuff.Configuration.Tests;

namespace HotStuff.Core.Tests;

/// <summary>The entry point for tests that start this assembly as a program.</summary>
internal static class SecondProcess
{
    private static int Main(string[] arguments) =>
        arguments is [nameof(KeyLockTests.HoldKey), var key] ? KeyLockTests.HoldKey(key) : ChildProcess.Run(arguments);
}
