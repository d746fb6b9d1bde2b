using System.ComponentModel;
using Akka.Configuration;
using Akka.Dispatch;

namespace HotStuff.Cluster;

/// <summary>Runs non-blocking actors on the reader thread that received their message, or else on the pool.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReaderRunsExecutor(Config config, IDispatcherPrerequisites prerequisites)
    : ExecutorServiceConfigurator(config, prerequisites)
{
    /// <inheritdoc/>
    public override ExecutorService Produce(string id) => new Executor(id);

    private sealed class Executor(string id) : ExecutorService(id)
    {
        public override void Execute(IRunnable run)
        {
            if (!ReaderTurns.TryTake(run))
                ThreadPool.UnsafeQueueUserWorkItem(run, preferLocal: false);
        }

        public override void Shutdown()
        {
        }
    }
}
