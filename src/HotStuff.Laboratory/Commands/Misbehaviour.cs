using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Hosting;
using HotStuff.Simulation;

namespace HotStuff.Laboratory;

/// <summary>Makes the replica of this process Byzantine, for demonstrations.</summary>
internal static class Misbehaviour
{
    /// <summary>Creates the effect filter for one of <see cref="Behaviours.WithoutDelays"/>; null for an honest replica.</summary>
    public static Func<Replica, EffectFilter>? Named(string? name, NodeSettings settings, ReplicaIdentity identity) =>
        name is null ? null : replica => Filter(name, settings, identity, replica);

    private static EffectFilter Filter(string name, NodeSettings settings, ReplicaIdentity identity, Replica replica)
    {
        var (genesis, signer) = (identity.Genesis, identity.Signer);
        var behaviour = Behaviours.Create(name, signer.Replica.Index);
        var self = new ByzantineContext(
            genesis.Committee,
            ProtocolRules.Create(genesis.Protocol)!,
            LeaderElections.Create(genesis.Leaders, genesis.Committee)!,
            signer,
            replica,
            settings.ReplicaOptions(replica.Limits));
        return (happened, effects) => behaviour.Instead(self, happened, effects);
    }
}
