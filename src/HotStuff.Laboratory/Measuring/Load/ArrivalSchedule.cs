namespace HotStuff.Laboratory;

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

    /// <summary>Returns the next due time and advances.</summary>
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

    // The same in every process, which HashCode.Combine is not.
    private static int HashCode(int seed, int client) => unchecked((seed * 486_187_739) + client);

    private void Plan()
    {
        if (_random is not null)
            _sum -= Math.Log(1 - _random.NextDouble());
        var commands = _random is null ? _taken + _phase : _sum;
        Next = _start + (long)(commands * _ticksPerCommand);
    }
}
