using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace HotStuff.Simulation.Tests;

/// <summary>
/// What a seed gives does not depend on the process (where strings have other hash codes each time), the machine or its language. A change of the protocol or of the
/// simulator changes the digests: then the new ones belong here.
/// </summary>
public class GoldenTraceTests
{
    private const int Seeds = 20;

    [Theory]
    [InlineData("chained", 4, "f5a8810acabd3643")]
    [InlineData("chained", 7, "b3ff7a5987b7a05e")]
    [InlineData("hotstuff2", 4, "4a6113fbfbf6d23e")]
    [InlineData("hotstuff2", 7, "45313c358c4785ec")]
    [InlineData("basic", 4, "9a0669100336fc06")]
    [InlineData("basic", 7, "d9da9e1628bbd513")]
    [InlineData("fast", 4, "554e95e5afd54d1f")]
    [InlineData("fast", 7, "3bdeaff399c5029a")]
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

    /// <summary>The plan with its faults, the sequence diagram, and what was counted.</summary>
    private static string Trace(ulong seed, string protocol, int replicas)
    {
        var plan = Planner.Draw(seed, new WorldSpec { Protocol = protocol, Replicas = replicas });
        var result = World.Run(plan, out var trace);
        IEnumerable<object?> lines =
            [plan, .. plan.Faults, .. SequenceText.Lines(trace, replicas), .. result.Counters.Figures().Select(figure => (object)string.Create(CultureInfo.InvariantCulture, $"{figure.Value} {figure.Name}")), result.Violation];
        return string.Join('\n', lines) + '\n';
    }
}
