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
    public override ExecutorService Produce(string id) => new InlineTurns.Executor(id, InlineTurns.RunOnCaller);
}

/// <summary>Runs non-blocking actors on the reader thread that received their message, or else on the pool.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReaderRunsExecutor(Config config, IDispatcherPrerequisites prerequisites)
    : ExecutorServiceConfigurator(config, prerequisites)
{
    /// <inheritdoc/>
    public override ExecutorService Produce(string id) => new InlineTurns.Executor(id, InlineTurns.RunOnReader);
}
