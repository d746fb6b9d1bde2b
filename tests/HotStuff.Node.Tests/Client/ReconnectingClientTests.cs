using HotStuff.Client.Tests.Support;

namespace HotStuff.Client.Tests;

/// <summary>The client that applications get from their host.</summary>
public sealed class ReconnectingClientTests
{
    private static readonly byte[] Command = [5];

    [Fact]
    public async Task The_client_connects_at_the_first_call_and_all_calls_share_the_session()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        await using var client = new ReconnectingClient(new ClientOptions { Genesis = cluster.Genesis });
        Assert.Equal(0, client.Statistics.Connected);

        var results = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => client.SubmitAsync(Command).AsTask())).Soon();

        Assert.Equal(Enumerable.Range(1, 10).Select(i => (long)i), results.Select(result => result.Sequence).Order());
    }

    [Fact]
    public async Task A_call_fails_without_replicas_and_a_later_one_finds_them()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        var port = cluster[0].Listener.LocalEndPoint.Port;
        var options = new ClientOptions { Genesis = cluster.Genesis, ConnectTimeout = TimeSpan.FromMilliseconds(200) };
        await using var client = new ReconnectingClient(options);
        foreach (var replica in cluster.Replicas.Take(3))
            await replica.DisposeAsync();

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => client.SubmitAsync(Command).AsTask().Soon());
        Assert.Equal(ClientFailure.NoQuorumReachable, failure.Reason);
        await cluster[0].StartAsync(cluster.ListenerOptions(0) with { Port = port });

        // On a busy machine the new connection may need more than one attempt.
        var result = await SubmitAsync();

        Assert.Equal(Command, result.Result.ToArray());

        async Task<StateMachine.CommandResult> SubmitAsync()
        {
            using var deadline = new CancellationTokenSource(Eventually.Deadline);
            while (true)
            {
                try
                {
                    return await client.SubmitAsync(Command).Soon();
                }
                catch (HotStuffClientException) when (!deadline.IsCancellationRequested)
                {
                    await Task.Delay(10);
                }
            }
        }
    }

    [Fact]
    public async Task Concurrent_calls_share_one_attempt_to_connect_which_outlives_the_caller_that_began_it()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: true);
        foreach (var replica in cluster.Replicas.Take(3))
            await replica.DisposeAsync();
        var time = new ManualTime();
        var options = new ClientOptions { Genesis = cluster.Genesis, TimeProvider = time };
        await using var client = new ReconnectingClient(options);
        using var impatient = new CancellationTokenSource();
        var first = client.QueryAsync(Command, impatient.Token);
        var others = Enumerable.Range(0, 8).Select(_ => client.QueryAsync(Command)).ToList();

        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first.Soon());
        await Eventually.Holds(() =>
        {
            time.Advance(options.ConnectTimeout);
            return others.TrueForAll(call => call.IsCompleted);
        });

        var failure = Assert.Single(others.Select(call => call.Exception!.InnerException).Distinct());
        Assert.Equal(ClientFailure.NoQuorumReachable, Assert.IsType<HotStuffClientException>(failure).Reason);
    }

    [Fact]
    public async Task Disposing_the_client_fails_calls_in_flight_and_all_later_calls()
    {
        await using var cluster = await FakeCluster.StartAsync();
        await cluster[0].DisposeAsync();
        await cluster[1].DisposeAsync();
        await cluster[2].DisposeAsync();
        var client = new ReconnectingClient(new ClientOptions { Genesis = cluster.Genesis, ConnectTimeout = TimeSpan.FromHours(1) });
        var waiting = client.SubmitAsync(Command).AsTask();

        await client.DisposeAsync();

        foreach (var call in (Task[])[waiting, client.SubmitAsync(Command).AsTask()])
            Assert.Equal(ClientFailure.Closed, (await Assert.ThrowsAsync<HotStuffClientException>(() => call.Soon())).Reason);
    }
}
