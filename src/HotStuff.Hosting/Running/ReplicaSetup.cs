using HotStuff.Consensus;
using HotStuff.Operator;
using HotStuff.StateMachine;
using HotStuff.Storage;
using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting;

/// <summary>Dependencies of a <see cref="HostedReplica"/>. The node takes ownership of the state machine, which must be unused.</summary>
internal sealed record ReplicaSetup(
    NodeSettings Settings,
    ServiceFiles Files,
    ReplicaIdentity Identity,
    IStateMachine StateMachine,
    ILoggerFactory Loggers,
    ILogControl Log)
{
    /// <summary>The services of the application that hosts the replica; null in <c>hotstuff node</c>.</summary>
    public IServiceProvider? Application { get; init; }

    /// <summary>Optional Byzantine behaviour, for demonstrations.</summary>
    public Func<Replica, EffectFilter>? Misbehave { get; init; }

    /// <summary>Optional store wrapper, for tests.</summary>
    public Func<IReplicaStore, IReplicaStore>? Wrap { get; init; }
}
