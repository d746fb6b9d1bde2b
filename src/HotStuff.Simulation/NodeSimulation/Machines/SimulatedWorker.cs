namespace HotStuff.NodeSimulation;

/// <summary>A background thread whose jobs are events. A caller that would block runs the jobs that it waits for instead.</summary>
internal sealed class SimulatedWorker(SimulatedProcess process, Action<Exception> failed) : IWorker
{
    private readonly Queue<Action> _jobs = new();
    private TimeSpan _slept;
    private bool _isScheduled;
    private bool _isEnding;

    public int Count => _jobs.Count;

    public void Run(Action job)
    {
        if (_isEnding)
            return;
        _jobs.Enqueue(job);
        ScheduleNext();
    }

    public void WaitFor(int left)
    {
        while (_jobs.Count > left)
            RunNext();
    }

    public void WaitFor(Task task)
    {
        while (!task.IsCompleted)
        {
            if (_jobs.Count == 0)
                throw new InvalidOperationException("Deadlock: a thread waits for a job that is not queued.");
            RunNext();
        }
    }

    public void Sleep(TimeSpan duration) => _slept += duration;

    public void Dispose()
    {
        _isEnding = true;
        WaitFor(0);
    }

    private void ScheduleNext()
    {
        if (_isScheduled || _jobs.Count == 0)
            return;
        _isScheduled = true;
        var machine = process.Machine;
        process.Schedule(_slept + machine.Dice.Between(TimeSpan.Zero, machine.DiskDelay), () =>
        {
            _isScheduled = false;
            _slept = TimeSpan.Zero;
            if (_jobs.Count > 0)
                RunNext();
            ScheduleNext();
        });
    }

    private void RunNext()
    {
        try
        {
            _jobs.Dequeue()();
        }
        catch (Exception exception) when (!process.IsDead)
        {
            failed(exception);
        }
    }
}
