namespace HotStuff.Client.Sessions;

/// <summary>Collects answers that need not agree, one per replica.</summary>
internal sealed class AnswerRound<T>(EpochLinks replicas, int enough)
    where T : class
{
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly T?[] _answers = new T?[replicas.Committee.Size];
    private int _awaited = enough;

    /// <summary>Completes when enough recipients, or all, have answered.</summary>
    public Task Completion => _completion.Task;

    /// <summary>Answers by committee position.</summary>
    public IReadOnlyList<T?> Answers
    {
        get
        {
            lock (_answers)
                return [.. _answers];
        }
    }

    public void Asked(int count)
    {
        lock (_answers)
        {
            _awaited = Math.Min(_awaited, count);
            CheckAllAnswered();
        }
    }

    public void Answer(ReplicaLink from, T answer)
    {
        if (replicas.PositionOf(from) is not (>= 0 and var position))
            return;
        lock (_answers)
        {
            _answers[position] ??= answer;
            CheckAllAnswered();
        }
    }

    private void CheckAllAnswered()
    {
        if (_answers.Count(answer => answer is not null) >= _awaited)
            _completion.TrySetResult();
    }
}
