namespace HotStuff.PrivateValues.Tests;

public sealed class BatcherTests
{
    [Fact]
    public async Task Waiting_calls_share_a_batch_and_its_failure_without_those_that_were_canceled()
    {
        using var begun = new SemaphoreSlim(0);
        using var leaving = new CancellationTokenSource();
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var batcher = new Batcher<int>(HostRuntime.Default, async ids =>
        {
            begun.Release();
            await gate.Task;
            return ids.Count == 1 ? 1 : throw new IOException($"{ids.Count} values");
        });
        var first = new List<Task<int>>();
        for (var i = 0; i < Batcher<int>.MaxInFlight; i++)
        {
            first.Add(batcher.RunAsync(Guid.NewGuid(), leaving.Token));
            await begun.WaitAsync().Soon();
        }

        var canceled = batcher.RunAsync(Guid.NewGuid(), leaving.Token);
        var waiting = Enumerable.Range(0, 100).Select(_ => batcher.RunAsync(Guid.NewGuid(), CancellationToken.None)).ToList();
        await leaving.CancelAsync();
        foreach (var call in first.Append(canceled))
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call.Soon());
        gate.SetResult();

        foreach (var call in waiting)
            Assert.Equal("100 values", (await Assert.ThrowsAsync<IOException>(() => call.Soon())).Message);
        Assert.Equal(1, await batcher.RunAsync(Guid.NewGuid(), CancellationToken.None).Soon());
    }
}
