using HotStuff.Consensus;

namespace HotStuff.Simulation.Tests;

/// <summary>Replicas whose keys are in signer processes, each with a record of its own that no crash of the replica touches.</summary>
[Trait("Run", "long")]
public class SignerTests
{
    private static readonly string[] Crashes =
        [FaultKinds.Crash, FaultKinds.Blackout, FaultKinds.Disk, FaultKinds.Restore, FaultKinds.Byzantine];

    public static TheoryData<string> Protocols => [.. ProtocolRules.Names];

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void A_signer_refuses_nothing_that_the_protocol_asks_for(string protocol) => AssertRefusesNothing(protocol, 1, 10);

    [Theory]
    [Trait("Run", "long")]
    [MemberData(nameof(Protocols))]
    public void A_signer_refuses_nothing_in_more_simulation_runs(string protocol) => AssertRefusesNothing(protocol, 11, 40);

    [VariantTheory]
    [MemberData(nameof(Protocols))]
    public void With_signers_a_cluster_is_safe_and_live_under_any_faults(string protocol) => AssertHolds(protocol, 1, 5);

    [Theory]
    [Trait("Run", "long")]
    [MemberData(nameof(Protocols))]
    public void With_signers_a_cluster_is_safe_and_live_in_more_simulation_runs(string protocol) => AssertHolds(protocol, 6, 100);

    private static void AssertHolds(string protocol, int first, int last) =>
        Assert.Empty(new SeedRange(DefaultWorld with { Protocol = protocol, Signers = true }, first, last).Run().Violations);

    private static void AssertRefusesNothing(string protocol, ulong first, ulong last)
    {
        // Without crashes: a replica that loses a signed message before writing it may ask the signer for a conflicting one.
        var spec = DefaultWorld with { Protocol = protocol, Signers = true, Faults = [.. FaultKinds.Names.Except(Crashes)] };
        for (var seed = first; seed <= last; seed++)
        {
            SimulatedCluster? cluster = null;

            var result = World.Run(Planner.Draw(seed, spec), started => cluster = started);

            Assert.Null(result.Violation);
            Assert.Equal(0, cluster!.Replicas.Sum(replica => replica.Signer?.Refusals));
        }
    }
}
