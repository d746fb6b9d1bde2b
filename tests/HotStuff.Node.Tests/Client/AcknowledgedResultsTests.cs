using HotStuff.Client.Tests.Support;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

/// <summary>Each batch acknowledges the results that its client has, and replicas forget only those.</summary>
[Trait("Run", "long")]
public sealed class AcknowledgedResultsTests
{
    private static readonly byte[] Command = new byte[1];

    [Theory]
    [InlineData(Latest.Format, 1)]
    [InlineData(5, 1)]
    [InlineData(4, 20)]
    public async Task From_format_5_replicas_keep_only_the_last_result_of_a_client_that_waits_for_each(int format, int kept)
    {
        await using var cluster = await FakeCluster.StartAsync(limits: ChainOptions.Default.Limits with { TypedFormat = format });
        await using var client = await cluster.ConnectToAllAsync();

        for (var i = 0; i < 20; i++)
            await client.SubmitAsync(Command).Soon();

        Assert.Equal(Enumerable.Range(21 - kept, kept).Select(number => (long)number), KeptOf(cluster));
    }

    [Fact]
    public async Task A_result_that_has_not_reached_its_client_is_kept_while_later_commands_complete()
    {
        await using var cluster = await FakeCluster.StartAsync(limits: ChainOptions.Default.Limits);
        await using var client = await cluster.ConnectToAllAsync();
        var arrived = new TaskCompletionSource();
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, batch) =>
        {
            if (batch.FirstSequence == 10)
                arrived.TrySetResult();
            else
                cluster.Execute(batch);
        });
        for (var i = 0; i < 9; i++)
            await client.SubmitAsync(Command).Soon();
        _ = client.SubmitAsync(Command).AsTask();
        await arrived.Task.Soon();

        for (var i = 0; i < 40; i++)
            await client.SubmitAsync(Command).Soon();

        Assert.Equal(Enumerable.Range(10, 41).Select(number => (long)number), KeptOf(cluster));
    }

    [Fact]
    public void Marks_survive_any_expiry_and_never_acknowledge_an_awaited_result()
    {
        int[] distances = [.. Enumerable.Range(0, 70), 16_383, 16_384, 1_000_000];
        foreach (var (awaited, atLeast) in distances.SelectMany(one => Enumerable.Range(1000, 65).Select(height => (one, height))))
        {
            var marks = BatchMarks.Behind(awaited, wantsReceipts: atLeast % 3 == 0);
            var validUntil = marks.ValidUntil(atLeast);

            Assert.Equal(marks, BatchMarks.In(validUntil));
            Assert.InRange(validUntil.Number, atLeast, atLeast + 63);
            Assert.InRange(1L << marks.Lag, awaited + 1, (2 * awaited) + 1);
        }
    }

    /// <summary>Executes all batches that were sent, and returns those whose retry still gets a result.</summary>
    private static List<long> KeptOf(FakeCluster cluster)
    {
        var (table, machine) = (new ClientTable(cluster.Genesis.Limits), new KeyValueStore());
        var batches = cluster.Replicas.SelectMany(replica => replica.Received)
            .DistinctBy(batch => batch.Key).OrderBy(batch => batch.FirstSequence).ToList();
        batches.ForEach(batch => table.Execute(batch, machine, cluster.Replicas[0].Height));
        return
        [
            .. batches.Where(batch => table.Find(batch)!.Find(batch.FirstSequence) is { Status: CommandStatus.Executed })
                .Select(batch => batch.FirstSequence),
        ];
    }
}
