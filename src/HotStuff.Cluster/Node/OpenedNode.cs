using Akka.Actor;
using HotStuff.Consensus;
using HotStuff.Signer;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>The resources that a node opens before it starts any actor.</summary>
internal sealed record OpenedNode(ReplicaId Self, IReplicaStore Store, NodeEpochs Epochs, ActorSystem System, StepRecorder? Recorder)
{
    public NodeEnvironment Environment { get; } = (NodeEnvironment)ActorEnvironment.Of(System);

    public HostRuntime Runtime => Environment.Runtime;

    /// <summary>Null unless the state must show whether the data directory belongs to the node's state machine.</summary>
    public UnnamedData? Unnamed { get; init; }

    /// <inheritdoc cref="LastVoteFile.Of"/>
    public LastVoteFile? LastVote { get; init; }

    /// <summary>Null if the node keeps no archive.</summary>
    public ArchivedStore? Archive => Store as ArchivedStore;

    /// <summary>The link to the signer process; null if the node has its keys.</summary>
    public SignerLink? Signer { get; } = (Epochs.Keys.Signer as RemoteSigner)?.Link;
}
