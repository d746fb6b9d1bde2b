using System.Diagnostics;
using HotStuff.Client;

namespace HotStuff.Laboratory;

/// <summary>A session that keeps a fixed number of identical commands in flight. Its only per-command work is counting.</summary>
internal sealed class ClosedLoopClient(HotStuffClient client, int outstanding, ReadOnlyMemory<byte> command, LoadTally tally) : IResultSink
{
    private readonly ReadOnlyMemory<ReadOnlyMemory<byte>> _commands = Enumerable.Repeat(command, outstanding).ToArray();
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _underWay;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await LoadWindow.WaitForAsync(tally.Window.Start, cancellationToken);
        Submit(_commands.Length);
        await _drained.Task.WaitAsync(cancellationToken);
    }

    public void OnResults(ReadOnlySpan<CommandOutcome> outcomes)
    {
        var now = Stopwatch.GetTimestamp();
        tally.Take(outcomes, now);
        if (now < tally.Window.To)
            Submit(outcomes.Length);
        if (Interlocked.Add(ref _underWay, -outcomes.Length) == 0)
            _drained.TrySetResult();
    }

    private void Submit(int count)
    {
        tally.Submit(count);
        Interlocked.Add(ref _underWay, count);
        _ = _drained.FailWithAsync(client.SubmitManyAsync(_commands[..count], this, Stopwatch.GetTimestamp()));
    }
}
