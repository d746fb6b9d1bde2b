using System.Diagnostics;
using HotStuff.Client;

namespace HotStuff.Laboratory;

/// <summary>
/// Thread-safe measurements of this process's clients. Throughput counts by response time. Latency covers commands due within the window
/// and runs from their due time, however late the response.
/// </summary>
internal sealed class LoadTally(LoadWindow window)
{
    // 0.1 s slots resolve a view change. Long runs use longer slots to bound memory.
    private const double ShortSlot = 0.1;
    private const int MaxShortSlots = 1200;
    private const int MaxSlots = 3600;

    private readonly Lock _gate = new();
    private readonly double _slotSeconds = SlotSecondsOf(window);
    private readonly LatencyRecorder _latencies = new();
    private readonly LatencyRecorder _sendDelays = new();
    private readonly (long Committed, LatencyRecorder? Latencies)[] _slots = new (long, LatencyRecorder?)[CountOf(window)];
    private long _submitted;
    private long _committed;
    private long _rejected;
    private long _limited;
    private long _measured;

    public LoadWindow Window => window;

    public long Submitted => Interlocked.Read(ref _submitted);

    public long Committed => Interlocked.Read(ref _committed);

    public void Submit(int count) => Interlocked.Add(ref _submitted, count);

    /// <summary>Counts commands dropped by the per-client limit.</summary>
    public void Limit(long count) => Interlocked.Add(ref _limited, count);

    /// <summary>Counts a permanent rejection.</summary>
    public void Reject() => Interlocked.Increment(ref _rejected);

    /// <summary>Records the send lag of commands due during measurement.</summary>
    public void Delay(ReadOnlySpan<long> due, long now)
    {
        lock (_gate)
        {
            foreach (var moment in due)
            {
                if (window.Measures(moment))
                    _sendDelays.Record(now - moment, 1);
            }
        }
    }

    /// <summary>Counts acknowledged commands that were due at <paramref name="meant"/>.</summary>
    public void Acknowledge(long meant, long now, int count)
    {
        lock (_gate)
            AcknowledgeLocked(meant, now, count);
    }

    /// <summary>Counts outcomes. Due times come from <paramref name="meant"/>, or from the tags if it is null.</summary>
    public void Take(ReadOnlySpan<CommandOutcome> outcomes, long now, long[]? meant = null)
    {
        lock (_gate)
        {
            for (var start = 0; start < outcomes.Length;)
            {
                // Record commands that were submitted together in one step, since they took equally long.
                var (tag, end, failed) = (outcomes[start].Tag, start, 0);
                for (; end < outcomes.Length && outcomes[end].Tag == tag && (end == start || meant is null); end++)
                {
                    if (outcomes[end].Failure == ClientFailure.None)
                        continue;
                    failed++;
                    if (outcomes[end].Failure.IsRefusal())
                        Reject();
                }

                if (end - start > failed)
                    AcknowledgeLocked(meant is null ? tag : meant[outcomes[start].Index], now, end - start - failed);
                start = end;
            }
        }
    }

    /// <summary>Call it after the load has ended.</summary>
    public LoadResult Result(IEnumerable<ClientStatistics> clients, ProcessUse use)
    {
        var statistics = clients.ToArray();
        lock (_gate)
        {
            return new LoadResult
            {
                Submitted = Submitted,
                Committed = Committed,
                Rejected = Interlocked.Read(ref _rejected),
                Limited = Interlocked.Read(ref _limited),
                Measured = _measured,
                Latencies = _latencies,
                SendDelays = _sendDelays,
                Slots = [.. _slots.Select(slot => new LoadSlot(slot.Committed, slot.Latencies))],
                SlotSeconds = _slotSeconds,
                SegmentsRefused = statistics.Sum(client => client.Rejections),
                SegmentsResent = statistics.Sum(client => client.Resends),
                Processes = [use],
            };
        }
    }

    private void AcknowledgeLocked(long meant, long now, int count)
    {
        Interlocked.Add(ref _committed, count);
        if (window.Measures(now))
        {
            _measured += count;
            _slots[SlotOf(now)].Committed += count;
        }

        if (window.Measures(meant))
        {
            _latencies.Record(now - meant, count);
            (_slots[SlotOf(meant)].Latencies ??= LatencyRecorder.Coarse()).Record(now - meant, count);
        }
    }

    private int SlotOf(long timestamp) =>
        Math.Min(_slots.Length - 1, (int)(Stopwatch.GetElapsedTime(window.From, timestamp).TotalSeconds / _slotSeconds));

    private static double SlotSecondsOf(LoadWindow window) =>
        window.Duration.TotalSeconds <= ShortSlot * MaxShortSlots ? ShortSlot : Math.Ceiling(window.Duration.TotalSeconds / MaxSlots);

    private static int CountOf(LoadWindow window) =>
        Math.Max(1, (int)Math.Ceiling((window.Duration.TotalSeconds / SlotSecondsOf(window)) - 1e-6));
}

/// <summary>Failures of submissions.</summary>
internal static class Failures
{
    public static bool IsRefusal(this ClientFailure failure) =>
        failure is ClientFailure.Rejected or ClientFailure.CommandTooLarge or ClientFailure.Overloaded;

    /// <summary>Ends a loop if its session fails.</summary>
    public static async Task FailWithAsync(this TaskCompletionSource loop, ValueTask submission)
    {
        try
        {
            await submission;
        }
        catch (HotStuffClientException failure)
        {
            loop.TrySetException(failure);
        }
    }
}
