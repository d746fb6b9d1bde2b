using HotStuff.Client;

namespace HotStuff.Laboratory;

/// <summary>Hands commands to a client session; see <see cref="HotStuffClient.SubmitManyAsync"/>.</summary>
internal delegate ValueTask SubmitMany(ReadOnlyMemory<ReadOnlyMemory<byte>> commands, IResultSink sink);

/// <summary>
/// Submits commands on schedule without waiting for responses. Latency runs from the due time and includes the client's own lag, which
/// avoids coordinated omission. Arrivals beyond the in-flight limit are counted and dropped.
/// </summary>
/// <remarks>The schedule and the tally's window must use timestamps of <paramref name="time"/>.</remarks>
internal sealed class OpenLoopClient(
    SubmitMany submit, ArrivalSchedule schedule, ReadOnlyMemory<byte> command, int maxOutstanding, LoadTally tally, TimeProvider time)
{
    // The timer resolution.
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(1);

    private readonly ReadOnlyMemory<ReadOnlyMemory<byte>> _commands = Enumerable.Repeat(command, maxOutstanding).ToArray();
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<long> _due = [];

    // The commands in flight, plus one while the schedule runs, so that the count cannot reach zero before the end.
    private long _inFlight = 1;

    /// <summary>Runs the schedule, then waits until every command has completed or failed.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!_drained.Task.IsCompleted && SubmitDue())
        {
            var pause = time.GetElapsedTime(time.GetTimestamp(), schedule.Next);
            await Task.Delay(pause > MinPause ? pause : MinPause, time, cancellationToken);
        }

        Finish(1);
        await _drained.Task.WaitAsync(cancellationToken);
    }

    /// <summary>Returns false when the schedule has ended.</summary>
    internal bool SubmitDue()
    {
        var now = time.GetTimestamp();
        var dueBy = Math.Min(now, tally.Window.To - 1);
        var room = maxOutstanding + 1 - Interlocked.Read(ref _inFlight);
        _due.Clear();
        while (schedule.Next <= dueBy && _due.Count < room)
            _due.Add(schedule.Take());

        if (_due.Count > 0)
            Submit([.. _due], now);
        // Skip all arrivals above the limit at once. Under heavy overload, counting them one by one would take CPU time from the cluster.
        if (schedule.SkipThrough(dueBy) is > 0 and var refused)
            tally.Limit(refused);
        return schedule.Next < tally.Window.To;
    }

    private void Submit(long[] due, long now)
    {
        tally.Delay(due, now);
        tally.Submit(due.Length);
        Interlocked.Add(ref _inFlight, due.Length);
        _ = _drained.FailWithAsync(submit(_commands[..due.Length], new Batch(this, due)));
    }

    private void Finish(int commands)
    {
        if (Interlocked.Add(ref _inFlight, -commands) == 0)
            _drained.TrySetResult();
    }

    /// <summary>Commands submitted together, with their due times.</summary>
    private sealed class Batch(OpenLoopClient client, long[] due) : IResultSink
    {
        public void OnResults(ReadOnlySpan<CommandOutcome> outcomes) => client.Count(outcomes, due);
    }

    private void Count(ReadOnlySpan<CommandOutcome> outcomes, long[] due)
    {
        tally.Take(outcomes, time.GetTimestamp(), due);
        Finish(outcomes.Length);
    }
}

/// <summary>One open-loop client's due times, independent of responses. They are rounded down without accumulating error.</summary>
internal sealed class ArrivalSchedule
{
    // Above this mean, a normal distribution approximates the Poisson distribution.
    private const int NormalFromMean = 1000;

    private readonly long _start;
    private readonly double _ticksPerCommand;
    private readonly double _phase;
    private readonly Random? _random;
    private double _sum;
    private long _taken;

    private ArrivalSchedule(long start, double rate, long frequency, double phase, Random? random)
    {
        _start = start;
        _ticksPerCommand = frequency / rate;
        _phase = phase;
        _random = random;
        Plan();
    }

    /// <summary>When the next command is due.</summary>
    public long Next { get; private set; }

    /// <summary>Creates the schedule for a zero-based client index. <paramref name="frequency"/> is in ticks per second.</summary>
    public static ArrivalSchedule Of(LoadSpec load, int client, long start, long frequency)
    {
        var rate = load.Rate!.Value / load.Clients;
        return load.Arrivals == Arrivals.Poisson
            // The sum of independent Poisson processes is a Poisson process.
            ? new ArrivalSchedule(start, rate, frequency, 0, new Random(HashCode(load.Seed, client)))
            // Staggers the clients, so that their combined arrivals are evenly spaced too.
            : new ArrivalSchedule(start, rate, frequency, (double)client / load.Clients, null);
    }

    /// <summary>Returns the time at which the next command is due, and moves the schedule on to the command after it.</summary>
    public long Take()
    {
        var due = Next;
        _taken++;
        Plan();
        return due;
    }

    /// <summary>Skips and counts all arrivals up to a timestamp, in bounded time.</summary>
    public long SkipThrough(long time)
    {
        var skipped = _taken;
        if (time >= Next)
            Leap((time + 1 - _start) / _ticksPerCommand);
        while (Next <= time)
            Take();
        return _taken - skipped;
    }

    /// <summary>
    /// Jumps close to <paramref name="end"/>, given in mean intervals since the start. The caller steps through the rest.
    /// </summary>
    private void Leap(double end)
    {
        if (_random is null)
        {
            // Stops one short, so that rounding cannot skip a later arrival.
            _taken = Math.Max(_taken, (long)(end - _phase) - 1);
        }
        else if (end - _sum > NormalFromMean)
        {
            // Draws the arrival count (Box and Muller, 1958). A Poisson process is memoryless, so it can resume at any point.
            var mean = end - _sum;
            var deviation = Math.Sqrt(-2 * Math.Log(1 - _random.NextDouble())) * Math.Cos(2 * Math.PI * _random.NextDouble());
            _taken += (long)(mean + (Math.Sqrt(mean) * deviation));
            _sum = end;
        }

        Plan();
    }

    // A hash that is the same in every process, unlike that of HashCode.Combine.
    private static int HashCode(int seed, int client) => unchecked((seed * 486_187_739) + client);

    private void Plan()
    {
        if (_random is not null)
            _sum -= Math.Log(1 - _random.NextDouble());
        var commands = _random is null ? _taken + _phase : _sum;
        Next = _start + (long)(commands * _ticksPerCommand);
    }
}
