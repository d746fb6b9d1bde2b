using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>The keys of a chain of four with the defaults of keygen, for drafts and reports that need no running node.</summary>
internal static class DraftingChain
{
    public static readonly ProtocolLimits Limits = ChainOptions.Default.Limits;

    private static readonly (Genesis Genesis, IReadOnlyList<ReplicaKeys> Keys) Chain =
        KeyGenerator.Create("drafts", 4);

    public static readonly EpochConfiguration Current = EpochConfiguration.Of(Chain.Genesis);

    public static EpochChain FirstEpoch => EpochChain.Of(Chain.Genesis);

    public static ReplicaSigner SignerOf(int replica) => Chain.Keys[replica].CreateSigner();

    /// <summary>Replaces r3 by an r4 that has other keys in each draft.</summary>
    public static NextEpoch Replacement() => NextEpoch.Draft(
        Current, Current.Validators.SetItem(3, ReplicaKeys.Create(Current, new ReplicaId(4)).Describe(PortPlan.Default.Local(4))));

    public static NextEpoch Approved(NextEpoch next, params int[] replicas) =>
        replicas.Aggregate(next, (approved, replica) => approved.Approve(SignerOf(replica)));

    public static NodeStatus Report(long height = 0) =>
        new() { Replica = default, View = default, Leader = default, Committed = new(height), Executed = new(height), RulesVersion = 1 };
}
