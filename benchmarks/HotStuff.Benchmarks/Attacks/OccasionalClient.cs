using System.Diagnostics;
using HotStuff.Client;

namespace HotStuff.Benchmarks;

/// <summary>An honest client that submits a batch now and then, so that a leader would wait in vain for its next one.</summary>
internal sealed class OccasionalClient(HotStuffClient client, ReadOnlyMemory<byte> command, LoadWindow window) : IResultSink
{
    public const int Commands = 16;
    public const int IntervalMs = 70;

    private readonly LoadTally _tally = new(window);

    /// <summary>Returns the number of commands that were acknowledged until the end of the window.</summary>
    public async Task<long> RunAsync(CancellationToken cancellation)
    {
        var commands = Enumerable.Repeat(command, Commands).ToArray();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(IntervalMs));
        while (await pace.WaitForNextTickAsync(cancellation) && Stopwatch.GetTimestamp() < window.To)
            await client.SubmitManyAsync(commands, this, Stopwatch.GetTimestamp(), cancellation);
        return _tally.Committed;
    }

    public void OnResults(ReadOnlySpan<CommandOutcome> outcomes) => _tally.Take(outcomes, Stopwatch.GetTimestamp());
}
