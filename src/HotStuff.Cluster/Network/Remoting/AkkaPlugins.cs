using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Remote.Transport;
using AkkaTransport = Akka.Remote.Transport.Transport;

namespace HotStuff.Cluster;

/// <summary>Provides the <see cref="PeerGate"/> for <c>akka.remote.adapters</c>.</summary>
internal sealed class PeerGateProvider : ITransportAdapterProvider
{
    public AkkaTransport Create(AkkaTransport wrappedTransport, ExtendedActorSystem system) => new PeerGate(wrappedTransport, system);
}

/// <summary>Provides the <see cref="OpsGate"/> for <c>akka.remote.adapters</c>.</summary>
internal sealed class OpsGateProvider : ITransportAdapterProvider
{
    public AkkaTransport Create(AkkaTransport wrappedTransport, ExtendedActorSystem system) => new OpsGate(wrappedTransport, system);
}

/// <summary>
/// Runs actors on the sender's thread to avoid a wake-up. It suits short, non-blocking actor runs, as in Akka.Remote's outbound actors.
/// </summary>
/// <remarks>Nested actor runs are queued, so the stack does not grow. An actor still runs on one thread at a time.</remarks>
internal sealed class CallerRunsExecutor(Config config, IDispatcherPrerequisites prerequisites)
    : ExecutorServiceConfigurator(config, prerequisites)
{
    public override ExecutorService Produce(string id) => new InlineRuns.Executor(id, InlineRuns.RunOnCaller);
}

/// <summary>Runs non-blocking actors on the reader thread that received their message, or else on the pool.</summary>
internal sealed class ReaderRunsExecutor(Config config, IDispatcherPrerequisites prerequisites)
    : ExecutorServiceConfigurator(config, prerequisites)
{
    public override ExecutorService Produce(string id) => new InlineRuns.Executor(id, InlineRuns.RunOnReader);
}

/// <summary>Runs actors as <see cref="BlockingWork"/>, except for actor runs that <see cref="InlineRuns.TellLast"/> causes.</summary>
internal sealed class PoolRunsExecutor(Config config, IDispatcherPrerequisites prerequisites)
    : ExecutorServiceConfigurator(config, prerequisites)
{
    public override ExecutorService Produce(string id) => new InlineRuns.Executor(id, InlineRuns.RunOnPoolOrLast);
}
