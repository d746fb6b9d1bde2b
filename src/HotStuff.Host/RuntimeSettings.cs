using System.Runtime.CompilerServices;

namespace HotStuff;

/// <summary>
/// Gives the thread pool at least four threads, so that a small machine keeps working while some of them wait for the disk.
/// ThreadPoolMinThreads in RuntimeSettings.props would also lower the minimum of a larger machine, which is one thread for each core.
/// </summary>
internal static class RuntimeSettings
{
    [ModuleInitializer]
    internal static void RaiseMinThreads()
    {
        ThreadPool.GetMinThreads(out var workers, out var completionPorts);
        ThreadPool.SetMinThreads(Math.Max(workers, 4), completionPorts);
    }
}
