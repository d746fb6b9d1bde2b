using System.Diagnostics;
using System.Globalization;
using HotStuff.Crypto;
using HotStuff.Offline;
using HotStuff.StateMachine;

namespace HotStuff.Benchmarks;

/// <summary>
/// <c>history DIRECTORY BLOCKS</c>: restores and audits an archive of that many blocks, and then one of ten times as many. Each task runs
/// in a process of its own, so that it has its own peak memory. The directory keeps the archive, the genesis file and one replica's key.
/// </summary>
internal static class LongHistory
{
    public const string TaskVerb = "history-task";

    public static int Run(string directory, int blocks)
    {
        Directory.CreateDirectory(directory);
        var (genesis, keys) = KeyGenerator.Create("history", 4);
        var plan = PlanOf(directory);
        genesis.Save(plan.GenesisFile);
        ReplicaKeyFile.Save(Path.Combine(directory, "replica-0.key"), keys[0]);
        using var history = new SignedHistory(genesis, keys, plan.Archives[0]);
        foreach (var height in (long[])[blocks, 10L * blocks])
        {
            history.GrowTo(height);
            var bytes = new DirectoryInfo(plan.Archives[0]).GetFiles().Sum(file => file.Length);
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{height} blocks, {bytes / 1e6:0} MB"));
            foreach (var task in (string[])["restore", "verify", "execute"])
            {
                using var child = Process.Start("dotnet", [typeof(LongHistory).Assembly.Location, TaskVerb, task, directory]);
                child.WaitForExit();
                if (child.ExitCode != 0)
                    return child.ExitCode;
            }

            Directory.Delete(Path.Combine(directory, "data"), recursive: true);
        }

        return 0;
    }

    public static int RunTask(string task, string directory)
    {
        var (plan, started, cpu) = (PlanOf(directory), Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
        var result = task switch
        {
            "restore" => Restore(Genesis.Load(plan.GenesisFile), plan.Archives[0], Path.Combine(directory, "data")),
            "verify" => plan.Verify().Split(Environment.NewLine)[0],
            _ => plan.Run(new KeyValueStore()).TrimEnd().Split(Environment.NewLine)[^1],
        };
        using var process = Process.GetCurrentProcess();
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"  {task}: {Stopwatch.GetElapsedTime(started).TotalSeconds:0.0} s, {(Environment.CpuUsage.TotalTime - cpu).TotalSeconds:0.0} s "
            + $"of CPU time, at most {process.PeakWorkingSet64 / 1e6:0} MB ({result})"));
        return 0;
    }

    private static AuditPlan PlanOf(string directory) => new(Path.Combine(directory, "genesis.json"), [Path.Combine(directory, "archive")]);

    private static string Restore(Genesis genesis, string archive, string data)
    {
        using var copy = ChainCopy.Open(archive, genesis, WorkProgress.None);
        var history = new RestorePlan(genesis, [copy], new(), WorkProgress.None).History;
        new Restoration(history).Into(data, genesis);
        return string.Create(CultureInfo.InvariantCulture, $"up to height {history.Last.Height.Number}");
    }
}
