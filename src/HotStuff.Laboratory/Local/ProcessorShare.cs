using System.Diagnostics;
using System.Runtime.InteropServices;

namespace HotStuff.Laboratory;

/// <summary>
/// Pins local replicas to separate processors as far as possible, to mimic separate machines. Many virtual machines hide the cache
/// topology. Linux then wakes a message's receiver on the sender's processor, even if another is idle.
/// </summary>
internal static partial class ProcessorShare
{
    // The capacity of cpu_set_t.
    private const int MostProcessors = 1024;

    /// <summary>Starts a process pinned to the replica's share, or unpinned where affinity is unavailable.</summary>
    public static Process? Start(ProcessStartInfo process, int index, int replicas)
    {
        var all = new byte[MostProcessors / 8];
        if (!OperatingSystem.IsLinux() || GetAffinity(0, (nuint)all.Length, all) < 0)
            return Process.Start(process);

        // .NET behaves differently if it sees only one processor.
        process.Environment.TryAdd("DOTNET_PROCESSOR_COUNT", $"{Environment.ProcessorCount}");
        // A child inherits the affinity of the starting thread.
        SetAffinity(0, (nuint)all.Length, ShareOf(all, index, replicas));
        try
        {
            return Process.Start(process);
        }
        finally
        {
            SetAffinity(0, (nuint)all.Length, all);
        }
    }

    /// <summary>A replica's affinity mask: an equal share, or one shared processor if there are too few.</summary>
    public static byte[] ShareOf(byte[] all, int index, int replicas)
    {
        var processors = Enumerable.Range(0, 8 * all.Length).Where(i => (all[i / 8] & (1 << (i % 8))) != 0).ToList();
        var each = Math.Max(1, processors.Count / replicas);
        var share = new byte[all.Length];
        for (var i = 0; i < each; i++)
        {
            var processor = processors[((index * each) + i) % processors.Count];
            share[processor / 8] |= (byte)(1 << (processor % 8));
        }

        return share;
    }

    [LibraryImport("libc", EntryPoint = "sched_getaffinity")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetAffinity(int thread, nuint size, [Out] byte[] mask);

    [LibraryImport("libc", EntryPoint = "sched_setaffinity")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetAffinity(int thread, nuint size, byte[] mask);
}
