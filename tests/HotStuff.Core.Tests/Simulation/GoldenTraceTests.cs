using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace HotStuff.Simulation.Tests;

/// <summary>
/// A seed's trace does not depend on the process (string hash codes differ in each), the machine or its locale. A change to the protocol or
/// the simulator changes the digests: update them here. The runs have the formats of <c>hotstuff simulate</c>.
/// </summary>
public class GoldenTraceTests
{
    private const int Seeds = 20;

    [VariantTheory]
    [InlineData("chained", 4, "0ef3f6e96a823eb3")]
    [InlineData("chained", 7, "2c9db98e77cc6983")]
    [InlineData("hotstuff2", 4, "63fa4fe60472396b")]
    [InlineData("hotstuff2", 7, "7287d2f9dd9b9b29")]
    [InlineData("basic", 4, "aea62933267eaea8")]
    [InlineData("basic", 7, "e25b4ba206f79176")]
    [InlineData("fast", 4, "3c69dda2be34ecfb")]
    [InlineData("fast", 7, "6a5d54e432b24a5c")]
    public void The_traces_of_a_range_of_seeds_are_the_same_byte_for_byte_in_every_process_and_on_every_machine(string protocol, int replicas, string digest)
    {
        using var all = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        for (var seed = 1UL; seed <= Seeds; seed++)
            all.AppendData(Encoding.UTF8.GetBytes(Trace(seed, protocol, replicas)));

        Assert.Equal(digest, Convert.ToHexStringLower(all.GetHashAndReset())[..16]);
    }

    [Fact]
    public void A_trace_does_not_depend_on_the_language_of_the_machine()
    {
        var expected = Trace(7, "chained", 4);
        var before = CultureInfo.CurrentCulture;
        var elsewhere = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        elsewhere.NumberFormat.NumberDecimalSeparator = ",";
        elsewhere.NumberFormat.NegativeSign = "minus ";
        try
        {
            CultureInfo.CurrentCulture = elsewhere;
            Assert.Equal(expected, Trace(7, "chained", 4));
        }
        finally
        {
            CultureInfo.CurrentCulture = before;
        }
    }

    /// <summary>The plan with its faults, the sequence diagram, and the counters.</summary>
    private static string Trace(ulong seed, string protocol, int replicas)
    {
        var plan = Planner.Draw(seed, WorldSpec.NewChain with { Protocol = protocol, Replicas = replicas });
        var result = World.Run(plan, out var trace);
        IEnumerable<object?> lines =
            [plan, .. plan.Faults, .. SequenceText.Lines(trace, replicas), .. result.Counters.Figures().Select(figure => (object)string.Create(CultureInfo.InvariantCulture, $"{figure.Value} {figure.Name}")), result.Violation];
        return string.Join('\n', lines) + '\n';
    }
}
