using System.Globalization;
using System.Text;
using HotStuff.Simulation;
using HotStuff.StateMachine;

namespace HotStuff.Host.Tests;

public sealed class LinearizabilityVerdictTests
{
    [Fact]
    public void The_history_of_a_single_server_is_linearizable()
    {
        var verdict = LinearizabilityVerdict.Of([Increment(0, 10, 1), Increment(5, 15, 2)]);

        Assert.True(verdict.IsLinearizable);
        Assert.Empty(verdict.Lines());
        Assert.StartsWith("2 commands on 1 keys checked in ", verdict.Summary, StringComparison.Ordinal);
    }

    [Fact]
    public void The_offending_part_of_a_non_linearizable_history_is_shown()
    {
        var client = Increment(0, 0, 1).Client;

        var verdict = LinearizabilityVerdict.Of([Increment(0, 1000, 1), Increment(2000, 3000, 1), Increment(2500, 3500, 2)]);

        Assert.False(verdict.IsLinearizable);
        Assert.Equal(
        [
            "The history is not linearizable. The last commands before it went wrong:",
            $"         0.000 ..        1.000 ms  {client}  visits: increment by 1 -> Value 1",
            "possible values at that point: 1; in flight were:",
            $"         2.500 ..        3.500 ms  {client}  visits: increment by 1 -> Value 2",
            "and no order of these explains:",
            $"         2.000 ..        3.000 ms  {client}  visits: increment by 1 -> Value 1",
        ], verdict.Lines());
    }

    private static LoggedOperation Increment(long from, long to, long sum) =>
        new(
            default,
            from,
            to,
            KeyValueCommand.Increment("visits"u8, 1),
            (byte[])[(byte)KeyValueStatus.Value, .. Encoding.ASCII.GetBytes(sum.ToString(CultureInfo.InvariantCulture))]);
}
