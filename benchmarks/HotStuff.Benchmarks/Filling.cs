using System.Diagnostics;
using System.Globalization;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Benchmarks;

/// <summary>
/// Loads the key-value store of a running cluster, for measurements of large states. <c>fill GENESIS ENTRIES BYTES</c> writes ENTRIES
/// entries with random values of BYTES bytes. <c>change GENESIS ENTRIES BYTES RATE SECONDS</c> then alternately writes and reads random
/// entries at RATE commands/s. It measures each latency from the time at which the command was due.
/// </summary>
internal sealed class Filling(long commands) : IResultSink
{
    private const int Batch = 100;

    private readonly TaskCompletionSource _all = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly long[] _byMillisecond = new long[60_000];
    private long _answered;
    private long _failed;

    public long Failed => _failed;

    public TimeSpan Duration { get; private set; }

    public static async Task<int> RunAsync(string[] arguments)
    {
        var numbers = Array.ConvertAll(arguments[1..], text => int.Parse(text, CultureInfo.InvariantCulture));
        var run = await RunAsync(arguments[0], numbers[0], numbers[1], numbers.ElementAtOrDefault(2), numbers.ElementAtOrDefault(3));
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{run._answered} commands in {run.Duration.TotalSeconds:0} s, {run.Failed} failed; latency: median "
            + $"{run.Percentile(0.5)} ms, 99 % {run.Percentile(0.99)} ms, longest {run.Percentile(1)} ms"));
        return run.Failed == 0 ? 0 : 1;
    }

    public static async Task<Filling> RunAsync(string genesis, int entries, int bytes, int rate = 0, int seconds = 0)
    {
        var count = rate == 0 ? entries : (long)rate * seconds;
        var filling = new Filling(count);
        await using var client = await HotStuffClient.ConnectAsync(
            new ClientOptions { Genesis = Genesis.Load(genesis), ConnectTimeout = TimeSpan.FromMinutes(1) });
        var started = Stopwatch.GetTimestamp();
        for (var first = 0L; first < count; first += Batch)
        {
            var due = rate == 0 ? Stopwatch.GetTimestamp() : started + (first * Stopwatch.Frequency / rate);
            while (Stopwatch.GetTimestamp() < due)
                await Task.Delay(1);
            var batch = new ReadOnlyMemory<byte>[Math.Min(Batch, count - first)];
            for (var i = 0; i < batch.Length; i++)
                batch[i] = CommandOf(rate == 0 ? first + i : Random.Shared.Next(entries), rate == 0 || i % 2 == 0 ? bytes : null);
            await client.SubmitManyAsync(batch, filling, due);
        }

        await filling._all.Task;
        filling.Duration = Stopwatch.GetElapsedTime(started);
        return filling;
    }

    /// <inheritdoc/>
    public void OnResults(ReadOnlySpan<CommandOutcome> outcomes)
    {
        var now = Stopwatch.GetTimestamp();
        foreach (var outcome in outcomes)
        {
            var waited = (int)Stopwatch.GetElapsedTime(outcome.Tag, now).TotalMilliseconds;
            Interlocked.Increment(ref _byMillisecond[Math.Min(waited, _byMillisecond.Length - 1)]);
            if (outcome.Failure != ClientFailure.None)
                Interlocked.Increment(ref _failed);
        }

        if (Interlocked.Add(ref _answered, outcomes.Length) == commands)
            _all.SetResult();
    }

    /// <summary>A put with a value of the given length, or a get if the length is null.</summary>
    private static byte[] CommandOf(long entry, int? bytes)
    {
        var key = System.Text.Encoding.ASCII.GetBytes(entry.ToString(CultureInfo.InvariantCulture));
        if (bytes is not { } length)
            return KeyValueCommand.Get(key);
        var value = new byte[length];
        Random.Shared.NextBytes(value);
        return KeyValueCommand.Put(key, value);
    }

    /// <summary>In milliseconds.</summary>
    public int Percentile(double share)
    {
        var below = 0L;
        return 1 + Array.FindIndex(_byMillisecond, count => (below += count) >= share * commands);
    }
}
