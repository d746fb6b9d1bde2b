using System.Diagnostics;
using System.Text.RegularExpressions;

namespace HotStuff.Host.Tests.Running;

/// <summary>Helpers for processes that a test did not start itself.</summary>
internal static partial class Processes
{
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    /// <summary>How long starting a cluster and a short run on a busy machine may take.</summary>
    public static TimeSpan RunBound => TimeSpan.FromMinutes(10);

    /// <summary>The process ids in a line such as "processes run: r0 pid 12, r1 pid 13".</summary>
    public static int[] IdsIn(string line) => [.. Pid().Matches(line).Select(match => int.Parse(match.Groups["id"].Value))];

    /// <summary>Whether a process with this id is running. A zombie does not count.</summary>
    public static bool IsRunning(int id)
    {
        try
        {
            using var process = Process.GetProcessById(id);
            return !process.HasExited;
        }
        catch (ArgumentException)
        {
            return false;
        }
    }

    /// <summary>The children of a process, with their sessions. Linux only.</summary>
    public static List<(int Id, int Session)> ChildrenOf(int parent)
    {
        var children = new List<(int, int)>();
        foreach (var id in Directory.GetDirectories("/proc").Select(Path.GetFileName).Where(name => name!.All(char.IsAsciiDigit)))
        {
            try
            {
                // After the name: state, parent, group, session.
                var fields = File.ReadAllText($"/proc/{id}/stat").Split(") ")[^1].Split(' ');
                if (fields[1] == $"{parent}")
                    children.Add((int.Parse(id!), int.Parse(fields[3])));
            }
            catch (IOException)
            {
                // The process has ended.
            }
        }

        return children;
    }

    /// <summary>Waits until all the processes have exited. After a timeout it kills them and fails.</summary>
    public static async Task AllEndedAsync(IReadOnlyCollection<int> ids)
    {
        var start = Stopwatch.GetTimestamp();
        while (ids.Any(IsRunning) && Stopwatch.GetElapsedTime(start) < Bound)
            await Task.Delay(50);
        var left = ids.Where(IsRunning).ToArray();
        foreach (var id in left)
            Kill(id);
        Assert.Empty(left);
    }

    /// <summary>SIGKILL.</summary>
    public static void Kill(int id)
    {
        using var process = Process.GetProcessById(id);
        process.Kill();
        process.WaitForExit();
    }

    /// <summary>Sends a signal by name, for example <c>TERM</c>.</summary>
    public static async Task SignalAsync(int id, string signal)
    {
        using var kill = Process.Start("kill", [$"-{signal}", $"{id}"]);
        await kill.WaitForExitAsync();
        Assert.Equal(0, kill.ExitCode);
    }

    /// <summary>Reads lines until one contains a text; fails when there is none.</summary>
    public static async Task<string> LineWithAsync(StreamReader output, string text)
    {
        using var timeout = new CancellationTokenSource(RunBound);
        while (await output.ReadLineAsync(timeout.Token) is { } line)
        {
            if (line.Contains(text, StringComparison.Ordinal))
                return line;
        }

        Assert.Fail($"the program never wrote '{text}'");
        return "";
    }

    [GeneratedRegex("pid (?<id>\\d+)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Pid();
}
