using System.Diagnostics;
using HotStuff.Simulation;

namespace HotStuff.Laboratory;

/// <summary>Shows the progress of a range of simulations.</summary>
internal static class SeedProgress
{
    public static async Task<T> ShowAsync<T>(ISimulatedRange range, Task<T> work, string unit = "seeds")
    {
        var start = Stopwatch.GetTimestamp();
        await ProgressDisplay.ShowAsync(work, () => (double)range.Done / range.Count, Describe);
        return await work;

        string Describe() =>
            $"{range.Done:N0} of {range.Count:N0} {unit}, {range.Done / Stopwatch.GetElapsedTime(start).TotalSeconds:N0}/s, "
            + $"{range.Violated:N0} violations";
    }
}
