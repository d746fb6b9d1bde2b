using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.Typed;

namespace HotStuff.Benchmarks;

/// <summary>
/// <c>typed</c>: a replica's CPU time for a typed command that changes one of 10,000 rows, alternating with an increment in the key-value store.
/// Time advances as at 5,000 commands/s, so after the first rounds each command also drops an old change.
/// </summary>
internal static class TypedCost
{
    private const int Rounds = 12;
    private const int Commands = 100_000;
    private const int Rows = 10_000;

    public static int Run()
    {
        var (typed, bytes) = (new Sums(), new KeyValueStore());
        var (start, ids) = (DateTimeOffset.UtcNow, new BusyClientIds());
        for (var round = 0; round < Rounds; round++)
        {
            var times = Enumerable.Range(round * Commands, Commands).Select(i => start.AddTicks(i * 2_000L)).ToArray();
            var keys = Array.ConvertAll(times, _ => $"account-{Random.Shared.Next(Rows)}");
            var writing = Stopwatch.GetTimestamp();
            byte[][] records =
            [
                .. times.Zip(keys, (time, key) => Envelope.Command(
                    RequestKind.Command,
                    ids.Next(),
                    time.AddSeconds(30).ToUnixTimeMilliseconds(),
                    Envelope.Call(new Add(key, 1), TypedJson.Latest))),
            ];
            var written = Stopwatch.GetElapsedTime(writing).TotalMicroseconds / Commands;
            var increments = Array.ConvertAll(keys, key => KeyValueCommand.Increment(System.Text.Encoding.UTF8.GetBytes(key), 1));
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"typed {Time(typed, records, times):0.00} us, bytes {Time(bytes, increments, times):0.00} us; the client writes one in {written:0.00} us"));
        }

        Console.WriteLine($"the heap has {GC.GetTotalMemory(forceFullCollection: true) >> 20} MiB");
        GC.KeepAlive(typed);
        return 0;
    }

    private static double Time(IStateMachine machine, byte[][] commands, DateTimeOffset[] times)
    {
        var (result, started) = (new ArrayBufferWriter<byte>(), Environment.CpuUsage.TotalTime);
        for (var i = 0; i < commands.Length; i++)
        {
            result.ResetWrittenCount();
            var context = new CommandContext
            {
                Height = new Height(times[i].ToUnixTimeMilliseconds()),
                Time = times[i],
                TypedFormat = ProtocolLimits.LatestTypedFormat,
            };
            machine.Apply(context, commands[i], result);
            if (result.WrittenSpan[0] > 1)
                throw new InvalidOperationException($"command {i} was refused");
        }

        return (Environment.CpuUsage.TotalTime - started).TotalMicroseconds / commands.Length;
    }

    private sealed record Add(string Name, long Number) : ICommand<Sum>;

    private sealed record Sum(long Value, DateTimeOffset At);

    private sealed class Sums : TypedStateMachine
    {
        private readonly Table<string, Sum> _sums = new("sums");

        public Sum Apply(Add add) => _sums[add.Name] = new Sum((_sums.GetValueOrDefault(add.Name)?.Value ?? 0) + add.Number, Now);
    }
}
