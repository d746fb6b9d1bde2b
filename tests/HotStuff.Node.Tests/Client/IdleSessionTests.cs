using HotStuff.Client.Sessions;
using HotStuff.Client.Tests.Support;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

/// <summary>Replicas evict the sessions that were idle the longest. Clients still continue, and their commands run once.</summary>
[Trait("Run", "long")]
public sealed class IdleSessionTests
{
    private static readonly byte[] Command = "put a 1"u8.ToArray();
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly ManualTime _time = new();

    [Fact]
    public async Task A_client_with_a_command_a_minute_is_served_while_others_fill_the_client_table()
    {
        await using var cluster = await StartAsync();
        var table = new ClientTable(cluster.Genesis.Limits);
        var machine = new KeyValueStore();
        cluster.Replicas.ForEach(replica => replica.OnExecuted = batch =>
        {
            lock (table)
                return table.Execute(batch, machine, replica.Height);
        });
        await using var client = await ConnectAsync(cluster);

        for (var minute = 0; minute < 5; minute++)
        {
            Pass(cluster);
            lock (table)
            {
                for (var i = 0; i < 2 * cluster.Genesis.Limits.MaxSessions; i++)
                    Fill(table, machine, cluster);
            }

            Assert.Equal(CommandStatus.Executed, (await client.SubmitAsync(Command).Soon()).Status);
        }
    }

    [Fact]
    public async Task Commands_given_at_once_after_a_pause_share_the_next_session()
    {
        await using var cluster = await StartAsync();
        await using var client = await ConnectAsync(cluster);
        await client.SubmitAsync(Command).Soon();
        var first = client.ClientId;
        Pass(cluster);

        var results = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => client.SubmitAsync(Command).AsTask())).Soon();

        Assert.Equal(Enumerable.Range(1, 20).Select(number => (long)number), results.Select(result => result.Sequence).Order());
        Assert.Equal(2, Sessions(cluster).Count);
        Assert.True(client.ClientId.Birth > first.Birth, $"{client.ClientId.Birth} is not after {first.Birth}");
    }

    [Theory]
    [InlineData(CallerKind.Scheduler)]
    [InlineData(CallerKind.Context)]
    public async Task Others_are_served_when_the_caller_that_ends_a_pause_cancels_and_is_stopped(CallerKind kind)
    {
        await using var cluster = await StartAsync();
        await using var client = await ConnectAsync(cluster);
        await client.SubmitAsync(Command).Soon();
        Pass(cluster);
        using var cancellation = new CancellationTokenSource();

        var other = await StoppedCaller.Start(kind, () =>
        {
            _ = client.SubmitAsync(Command, cancellation.Token).AsTask();
            cancellation.Cancel();
            return Task.Run(() => client.SubmitAsync(Command).AsTask());
        });

        Assert.Equal(CommandStatus.Executed, other.Status);
    }

    [Fact]
    public async Task A_session_is_kept_while_a_command_is_in_flight()
    {
        await using var cluster = await StartAsync();
        cluster.Replicas.ForEach(replica => replica.Replies = false);
        await using var client = await ConnectAsync(cluster);
        var inFlight = client.SubmitAsync(Command).AsTask();
        Pass(cluster);
        cluster.Replicas.ForEach(replica => replica.Replies = true);

        Assert.Equal(2, (await client.SubmitAsync(Command).Soon()).Sequence);

        // The first one is sent again.
        _time.Advance(10 * Minute);
        Assert.Equal(1, (await inFlight.Soon()).Sequence);
        Assert.Single(Sessions(cluster));
    }

    [Fact]
    public async Task On_a_chain_that_stood_still_a_client_keeps_its_session()
    {
        await using var cluster = await StartAsync();
        await using var client = await ConnectAsync(cluster);
        await client.SubmitAsync(Command).Soon();
        _time.Advance(Minute);

        Assert.Equal(2, (await client.SubmitAsync(Command).Soon()).Sequence);
    }

    [Fact]
    public async Task A_replica_that_does_not_report_its_height_does_not_block_the_client()
    {
        await using var cluster = await StartAsync();
        await using var client = await ConnectAsync(cluster);
        cluster[2].SaysStatus = false;
        Pass(cluster);

        Assert.Equal(CommandStatus.Executed, (await client.SubmitAsync(Command).Soon()).Status);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_command_after_a_pause_times_out_when_too_few_replicas_answer()
    {
        await using var cluster = await StartAsync();
        await using var client = await ConnectAsync(cluster);
        cluster.Replicas.ForEach(replica => (replica.SaysStatus, replica.Replies) = (false, false));
        Pass(cluster);
        var sink = new Sink();
        var many = client.SubmitManyAsync(new ReadOnlyMemory<byte>[] { Command, Command }, sink).AsTask();
        var one = client.SubmitAsync(Command).AsTask();

        await Eventually.Holds(() =>
        {
            _time.Advance(Minute);
            return one.IsCompleted && sink.Outcomes.Count == 2;
        });

        await many;
        Assert.Equal(ClientFailure.TimedOut, (await Assert.ThrowsAsync<HotStuffClientException>(() => one)).Reason);
        Assert.All(sink.Outcomes, outcome => Assert.Equal(ClientFailure.TimedOut, outcome.Failure));
    }

    [Fact]
    public async Task A_session_that_a_salvage_begins_during_the_renewal_of_an_idle_one_is_kept()
    {
        await using var cluster = await StartAsync();
        await using var connection = new ClusterConnection(new ClientOptions { Genesis = cluster.Genesis, TimeProvider = _time });
        await connection.BeginAsync(CancellationToken.None).Soon();
        cluster.Replicas.ForEach(replica => (replica.SaysStatus, replica.Replies) = (false, false));
        Pass(cluster);
        var inFlight = connection.Commands.SubmitAsync(Command, CancellationToken.None).AsTask();
        var idleRenewal = connection.Commands.Begun;

        connection.Commands.RenewSession();
        var session = connection.Commands.Client;
        await Eventually.Holds(() =>
        {
            _time.Advance(Minute);
            return idleRenewal.IsCompleted && inFlight.IsCompleted;
        });

        Assert.Equal(session, connection.Commands.Client);
    }

    private static Task<FakeCluster> StartAsync() =>
        FakeCluster.StartAsync(isSigned: true, limits: ChainOptions.Default.Limits with { MaxSessions = 50 });

    private Task<HotStuffClient> ConnectAsync(FakeCluster cluster) =>
        cluster.ConnectToAllAsync(options => options with { TimeProvider = _time });

    private void Pass(FakeCluster cluster)
    {
        _time.Advance(Minute);
        cluster.Replicas.ForEach(replica => replica.Height = new Height(replica.Height.Number + 10));
    }

    private static void Fill(ClientTable table, KeyValueStore machine, FakeCluster cluster)
    {
        var height = cluster[0].Height;
        using var signer = ClientSigner.Create(cluster.Genesis.ChainId, new Height(height.Number - 1));
        table.Execute(CommandBatch.Create(signer.Client, 1, [ReadOnlyMemory<byte>.Empty]), machine, height);
    }

    private static HashSet<ClientId> Sessions(FakeCluster cluster) =>
        [.. cluster.Replicas.SelectMany(replica => replica.Received).Select(batch => batch.Client)];
}
