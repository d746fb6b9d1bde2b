using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client.Sessions;

/// <summary>
/// Outcomes collected under the pipeline's lock and delivered outside it. An owner is an <see cref="IResultSink"/> or a
/// <see cref="TaskCompletionSource{CommandResult}"/> with asynchronous continuations.
/// </summary>
internal sealed class Deliveries
{
    private readonly List<(IResultSink Sink, int Start)> _runs = [];
    private CommandOutcome[] _outcomes = new CommandOutcome[64];
    private int _count;

    public void Add(object owner, in CommandOutcome outcome, Height height = default)
    {
        if (owner is not IResultSink sink)
        {
            Complete((TaskCompletionSource<CommandResult>)owner, outcome, height);
            return;
        }

        if (_runs.Count == 0 || !ReferenceEquals(_runs[^1].Sink, sink))
            _runs.Add((sink, _count));
        if (_count == _outcomes.Length)
            Array.Resize(ref _outcomes, _count * 2);
        _outcomes[_count++] = outcome;
    }

    /// <summary>Delivers the outcomes. The lock serializes calls to sinks.</summary>
    public void Flush(Lock one)
    {
        if (_count == 0)
            return;

        lock (one)
        {
            for (var i = 0; i < _runs.Count; i++)
            {
                var (sink, start) = _runs[i];
                var end = i + 1 < _runs.Count ? _runs[i + 1].Start : _count;
                sink.OnResults(_outcomes.AsSpan(start, end - start));
            }
        }

        // Clear the delivered results, which would keep their reply buffers in memory.
        Array.Clear(_outcomes, 0, _count);
        _runs.Clear();
        _count = 0;
    }

    private static void Complete(TaskCompletionSource<CommandResult> completion, in CommandOutcome outcome, Height height)
    {
        if (outcome.Failure == ClientFailure.None)
            completion.TrySetResult(new CommandResult(outcome.Sequence, outcome.Status, outcome.Result) { Height = height });
        else if (outcome.Failure == ClientFailure.Denied)
            completion.TrySetException(Failures.Denied(outcome.Result.Span));
        else if (outcome.Sequence == 0)
            completion.TrySetException(Failures.OfWaiting(outcome.Failure));
        else
            completion.TrySetException(Failures.OfCommand(outcome.Failure, outcome.Sequence));
    }
}
