using HotStuff.Consensus;

namespace HotStuff.Simulation.Tests;

/// <summary>Many seeds of each behaviour, also with seven replicas. <see cref="BehaviourEffectTests"/> runs some of them.</summary>
[Trait("Run", "long")]
public class BehaviourTests
{
    private const int Seeds = 15;

    public static TheoryData<string, string, int> Cases()
    {
        var cases = new TheoryData<string, string, int>();
        foreach (var behaviour in Behaviours.Names)
        {
            foreach (var protocol in ProtocolRules.Names)
            {
                cases.Add(behaviour, protocol, 4);
                cases.Add(behaviour, protocol, 7);
            }
        }

        return cases;
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void The_maximum_number_of_Byzantine_replicas_breaks_neither_safety_nor_liveness(string behaviour, string protocol, int size)
    {
        var acts = 0L;
        Parallel.For(1, Seeds + 1, seed =>
        {
            try
            {
                Interlocked.Add(ref acts, new ByzantineRun(behaviour, protocol, size, seed).Run());
            }
            catch (Exception broken)
            {
                throw new InvalidOperationException($"{behaviour}, {protocol}, size {size}, seed {seed}: {broken.Message}", broken);
            }
        });

        Assert.True(acts > 0, $"{behaviour} never misbehaved");
    }
}
