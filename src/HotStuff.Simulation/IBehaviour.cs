using System.Collections.Immutable;

namespace HotStuff.Simulation;

/// <summary>A Byzantine replica's own keys and state.</summary>
/// <param name="Committee">The validators.</param>
/// <param name="Rules">The protocol variant.</param>
/// <param name="Leaders">The leader election.</param>
/// <param name="Signer">Its keys.</param>
/// <param name="Replica">Its honest core, kept up to date.</param>
/// <param name="Options">Its options.</param>
internal sealed record ByzantineContext(
    Committee Committee, IProtocolRules Rules, ILeaderElection Leaders, IReplicaSigner Signer, Replica Replica, ReplicaOptions Options)
{
    /// <summary>The context of a replica, with the validators, terms and keys of its own epoch.</summary>
    public static ByzantineContext Of(Replica replica)
    {
        var (committee, rules, leaders, signer, options) = replica.Setup;
        return new ByzantineContext(committee, rules, leaders, signer, replica, options);
    }
}

/// <summary>Rewrites an honest replica's effects. Independent of the simulator, so real nodes can misbehave too.</summary>
internal interface IBehaviour
{
    /// <summary>Number of protocol deviations.</summary>
    long Acts { get; }

    /// <summary>Returns all effects to perform in place of <paramref name="effects"/>.</summary>
    IEnumerable<Effect> Instead(ByzantineContext self, ReplicaEvent happened, ImmutableArray<Effect> effects);

    /// <summary>Answers a block request; <paramref name="block"/> is the stored block, if any.</summary>
    Block? Answer(BlockId id, Block? block) => block;
}
