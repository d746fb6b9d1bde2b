using System.ComponentModel;
using Akka.Configuration;
using Akka.Dispatch;

namespace HotStuff.Cluster;

/// <summary>
/// Runs actors on the sender's thread to avoid a wake-up. It suits short, non-blocking turns, as in Akka.Remote's outbound actors.
/// </summary>
/// <remarks>Nested turns are queued, so the stack does not grow. An actor still runs on one thread at a time.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class CallerRunsExecutor(Config config, IDispatcherPrerequisites prerequisites)
    : ExecutorServiceConfigurator(config, prerequisites)
{
    /// <inheritdoc/>
    public override ExecutorService Produce(string id) => new Executor(id);

    private sealed class Executor(string id) : ExecutorService(id)
    {
        [ThreadStatic]
        private static Queue<IRunnable>? _waiting;

        [ThreadStatic]
        private static bool _isRunning;

        public override void Execute(IRunnable run)
        {
            var waiting = _waiting ??= new Queue<IRunnable>();
            waiting.Enqueue(run);
            if (_isRunning)
                return;

            _isRunning = true;
            try
            {
                while (waiting.TryDequeue(out var next))
                    next.Run();
            }
            finally
            {
                _isRunning = false;
                // Queued turns must still run after an unexpected exception.
                while (waiting.TryDequeue(out var rest))
                    ThreadPool.UnsafeQueueUserWorkItem(rest, preferLocal: false);
            }
        }

        public override void Shutdown()
        {
        }
    }
}
