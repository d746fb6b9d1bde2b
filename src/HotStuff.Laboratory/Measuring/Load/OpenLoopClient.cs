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
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(1);

    private readonly ReadOnlyMemory<ReadOnlyMemory<byte>> _commands = Enumerable.Repeat(command, maxOutstanding).ToArray();
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<long> _due = [];

    // The schedule holds one count, so that draining cannot finish early.
    private long _underWay = 1;

    /// <summary>Runs the schedule, then waits until every command has completed or failed.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!_drained.Task.IsCompleted && SubmitDue())
        {
            var pause = time.GetElapsedTime(time.GetTimestamp(), schedule.Next);
            await Task.Delay(pause > ShortestPause ? pause : ShortestPause, time, cancellationToken);
        }

        Finish(1);
        await _drained.Task.WaitAsync(cancellationToken);
    }

    /// <summary>Returns false when the schedule has ended.</summary>
    internal bool SubmitDue()
    {
        var now = time.GetTimestamp();
        var dueBy = Math.Min(now, tally.Window.To - 1);
        var room = maxOutstanding + 1 - Interlocked.Read(ref _underWay);
        _due.Clear();
        while (schedule.Next <= dueBy && _due.Count < room)
            _due.Add(schedule.Take());

        if (_due.Count > 0)
            Submit([.. _due], now);
        // Under heavy overload, counting drops one by one would take CPU time from the cluster.
        if (schedule.SkipThrough(dueBy) is > 0 and var refused)
            tally.Limit(refused);
        return schedule.Next < tally.Window.To;
    }

    private void Submit(long[] due, long now)
    {
        tally.Delay(due, now);
        tally.Submit(due.Length);
        Interlocked.Add(ref _underWay, due.Length);
        _ = _drained.FailWithAsync(submit(_commands[..due.Length], new Batch(this, due)));
    }

    private void Finish(int commands)
    {
        if (Interlocked.Add(ref _underWay, -commands) == 0)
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
