using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace HotStuff.Laboratory;

/// <summary>
/// Pins local replicas to separate CPUs as far as possible, to mimic separate machines. Many virtual machines hide the cache topology.
/// Linux then wakes a message's receiver on the sender's CPU, even if another is idle.
/// </summary>
internal static partial class CpuAffinity
{
    // The capacity of cpu_set_t.
    private const int MaxCpus = 1024;

    // The unit of /proc/stat.
    private const double TicksPerSecond = 100;

    private static readonly TimeSpan SampleTime = TimeSpan.FromMilliseconds(200);

    /// <summary>Starts a process pinned to the replica's share, or unpinned where affinity is unavailable.</summary>
    public static Process? Start(ProcessStartInfo process, int index, int replicas)
    {
        if (Allowed() is not { } all)
            return Process.Start(process);

        var share = ShareOf(all, index, replicas);
        process.Environment.TryAdd("DOTNET_PROCESSOR_COUNT", $"{ProcessorCountFor(share, Environment.ProcessorCount)}");
        // Pin this thread for a moment, because a child inherits the affinity of the thread that starts it.
        SetAffinity(0, (nuint)all.Length, share);
        try
        {
            return Process.Start(process);
        }
        finally
        {
            SetAffinity(0, (nuint)all.Length, all);
        }
    }

    /// <summary>Reports the pinning, unless it leaves each replica all CPUs.</summary>
    public static IEnumerable<ChangedSetting> ChangesFor(int replicas) =>
        Allowed() is { } all && ShareOf(all, 0, replicas) is var share && !share.SequenceEqual(all)
            ? [new("CPUs per replica", $"{ProcessorsIn(share).Count}", $"{ProcessorsIn(all).Count}")]
            : [];

    /// <summary>A replica's affinity mask: an equal share, or one shared CPU if there are too few.</summary>
    public static byte[] ShareOf(byte[] all, int index, int replicas)
    {
        var processors = ProcessorsIn(all);
        var each = Math.Max(1, processors.Count / replicas);
        var share = new byte[all.Length];
        for (var i = 0; i < each; i++)
        {
            var processor = processors[((index * each) + i) % processors.Count];
            share[processor / 8] |= (byte)(1 << (processor % 8));
        }

        return share;
    }

    /// <summary>
    /// The number of CPUs for which a replica sizes its threads: its share, but two if the machine has them, because .NET behaves
    /// differently if it sees only one.
    /// </summary>
    public static int ProcessorCountFor(byte[] share, int available) => Math.Min(available, Math.Max(2, ProcessorsIn(share).Count));

    /// <summary>
    /// Measures how many of the CPUs available to this process are kept busy by other programs; 0 where replicas are not pinned.
    /// </summary>
    public static async Task<double> UsedByOthersAsync(CancellationToken cancellationToken)
    {
        if (Allowed() is not { } all)
            return 0;
        var (start, before) = (Stopwatch.GetTimestamp(), SecondsOfOthers());
        await Task.Delay(SampleTime, cancellationToken);
        return (SecondsOfOthers() - before) / Stopwatch.GetElapsedTime(start).TotalSeconds;

        double SecondsOfOthers() => BusySeconds(File.ReadLines("/proc/stat"), all) - Environment.CpuUsage.TotalTime.TotalSeconds;
    }

    /// <summary>The CPU time that processes have used on the CPUs of a mask, from the lines of <c>/proc/stat</c>.</summary>
    public static double BusySeconds(IEnumerable<string> lines, byte[] mask)
    {
        var names = ProcessorsIn(mask).Select(processor => $"cpu{processor}").ToHashSet(StringComparer.Ordinal);
        // The first three columns are user, nice and system.
        return lines.Select(line => line.Split(' ')).Where(words => names.Contains(words[0]))
            .Sum(words => words[1..4].Sum(ticks => long.Parse(ticks, CultureInfo.InvariantCulture))) / TicksPerSecond;
    }

    private static byte[]? Allowed()
    {
        var all = new byte[MaxCpus / 8];
        return OperatingSystem.IsLinux() && GetAffinity(0, (nuint)all.Length, all) >= 0 ? all : null;
    }

    private static List<int> ProcessorsIn(byte[] mask) =>
        [.. Enumerable.Range(0, 8 * mask.Length).Where(i => (mask[i / 8] & (1 << (i % 8))) != 0)];

    [LibraryImport("libc", EntryPoint = "sched_getaffinity")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetAffinity(int thread, nuint size, [Out] byte[] mask);

    [LibraryImport("libc", EntryPoint = "sched_setaffinity")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetAffinity(int thread, nuint size, byte[] mask);
}
