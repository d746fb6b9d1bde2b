using System.Globalization;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

/// <summary>Counting clients: each command increments a key and returns the sum, which reveals a command that ran twice.</summary>
internal static class Counting
{
    public static readonly byte[] Increment = KeyValueCommand.Increment("n"u8, 1);

    public static CommandBatch Batch(ulong client, long first, int count = 1) =>
        TestValidators.Batch(client, first, [.. Enumerable.Repeat(Increment, count)]);

    public static long Sum(CommandResult result)
    {
        Assert.Equal(CommandStatus.Executed, result.Status);
        return long.Parse(KeyValueResult.TryRead(result.Result)!.Value.Span, CultureInfo.InvariantCulture);
    }

    /// <summary>The sums that the commands of some batches returned, in order.</summary>
    public static IReadOnlyList<long> Sums(IEnumerable<BatchResults> executed)
    {
        var sums = new List<long>();
        foreach (var results in executed)
        {
            foreach (var result in results)
                sums.Add(Sum(result));
        }

        return sums;
    }
}
