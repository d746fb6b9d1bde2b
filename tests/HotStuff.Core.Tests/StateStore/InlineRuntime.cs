namespace HotStuff.StateStore.Tests;

/// <summary>Runs each background job at once on the caller's thread, so that a seeded test can be replayed.</summary>
internal sealed class InlineRuntime : HostRuntime
{
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    public override TimeProvider Time => Clock;

    public override IWorker CreateWorker(string name, Action<Exception> failed) => new InlineWorker(failed);

    private sealed class InlineWorker(Action<Exception> failed) : IWorker
    {
        public int Count => 0;

        public void Run(Action job)
        {
            if (Record.Exception(job) is { } exception)
                failed(exception);
        }

        public void WaitFor(int left)
        {
        }

        public void WaitFor(Task task)
        {
        }

        public void Sleep(TimeSpan duration)
        {
        }

        public void Dispose()
        {
        }
    }
}
