namespace HotStuff.Consensus;

/// <summary>What a replica is created from. None of it changes during an epoch.</summary>
internal sealed record ProtocolSetup(
    Committee Committee, IProtocolRules Rules, ILeaderElection Leaders, IReplicaSigner Signer, ReplicaOptions Options)
{
    public ReplicaId Self { get; } = Signer.Replica;

    /// <summary>Whether the replica may sign. Any other replica only follows the state.</summary>
    public bool IsValidator => Committee.Contains(Self) && !Options.LacksKeys;

    /// <summary>The other validators.</summary>
    public IEnumerable<ReplicaId> Peers => Committee.Validators.Where(peer => peer != Self);
}
