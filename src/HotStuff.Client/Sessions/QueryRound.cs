using HotStuff.Client.Wire;
using HotStuff.Consensus;

namespace HotStuff.Client.Sessions;

/// <summary>One round of a query. It succeeds when f+1 replicas agree.</summary>
internal sealed class QueryRound(EpochLinks replicas, Height atLeast)
{
    private readonly TaskCompletionSource<QueryResult?> _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<(Height Height, ReadOnlyMemory<byte> Result)> _answers = [];
    private ReplicaSet _answered;
    private ReplicaSet _failed;
    private ReplicaSet _denied;
    private int _asked = replicas.Committee.Size;

    /// <summary>The result; null if all answered and no f+1 agree. Fails on f+1 failures or f+1 denials.</summary>
    public Task<QueryResult?> Completion => _completion.Task;

    public void Asked(int count)
    {
        lock (_answers)
        {
            _asked = count;
            CheckAllAnswered();
        }
    }

    public void Answer(ReplicaLink from, QueryReply.Types.Outcome outcome, Height height, ReadOnlyMemory<byte> result)
    {
        if (replicas.PositionOf(from) is not (>= 0 and var position))
            return;
        var needed = replicas.Committee.OneHonest;
        lock (_answers)
        {
            if (_answered.Contains(position))
                return;

            _answered.Add(position);
            if (outcome != QueryReply.Types.Outcome.Answered || height < atLeast)
            {
                if (outcome == QueryReply.Types.Outcome.Failed)
                    _failed.Add(position);
                if (_failed.Count >= needed)
                    _completion.TrySetException(Failures.Query());
                if (outcome == QueryReply.Types.Outcome.Denied && height >= atLeast)
                    _denied.Add(position);
                if (_denied.Count >= needed)
                    _completion.TrySetException(Failures.Denied(result.Span));
                CheckAllAnswered();
                return;
            }

            _answers.Add((height, result));
            var same = _answers.FindAll(answer => answer.Result.Span.SequenceEqual(result.Span));
            if (same.Count >= needed)
                _completion.TrySetResult(new QueryResult(result, same.Min(answer => answer.Height)));
            else
                CheckAllAnswered();
        }
    }

    private void CheckAllAnswered()
    {
        if (_answered.Count >= _asked)
            _completion.TrySetResult(null);
    }
}
