using HotStuff.Configuration;
using HotStuff.Crypto;
using HotStuff.NodeSimulation;

namespace HotStuff.TestKit;

/// <summary>Applies a test's <see cref="ChainOptions"/> to a simulation run.</summary>
internal static class SimulatedChain
{
    /// <summary>Throws for an invalid chain or state machine, which would otherwise fail inside a replica.</summary>
    public static void Check(ChainOptions options, int replicas, IReadOnlyList<string> authorities, IStateMachine machine)
    {
        Explanations.RequireReplicated(machine);
        var chain = options with { Limits = options.Limits.WithTestOwners(authorities) };
        var (genesis, _) = KeyGenerator.CreateInAnyFormat("test", replicas, chain.WithQuotas());
        if (genesis.Limits.Authorities is not null && authorities.Count == 0)
            throw new ArgumentException("The test has no keys of the chain's owners. Name them in Authorities.", nameof(options));
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.StateMachineVersion, machine.LatestVersion);
    }

    /// <summary>The protocol is missing, because the plan depends on it. Set <see cref="NodeSpec.Protocol"/>.</summary>
    public static NodePlan WithChain(this NodePlan plan, ChainOptions chain, IReadOnlyList<string> authorities)
    {
        plan = (plan with { Limits = chain.LimitsWithOwners() }).WithOwners(authorities);
        return plan with
        {
            Leaders = chain.Leaders,
            Signatures = chain.Signatures,
            Limits = plan.Limits.WithDefaultQuotas(),
            FirstVersion = chain.StateMachineVersion,
            KeepsTerms = true,
        };
    }
}
