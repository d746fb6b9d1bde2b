using System.Net;
using System.Net.Sockets;
using HotStuff.Client.Tests.Support;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

/// <summary>The tests on a chain whose clients sign their commands.</summary>
public sealed class SignedConnectTests() : ConnectTests(isSigned: true);

/// <summary>The tests on a chain whose clients do not sign, as in data format 1.</summary>
[Trait("Run", "long")]
public sealed class UnsignedConnectTests() : ConnectTests(isSigned: false);

public abstract class ConnectTests(bool isSigned)
{
    [Fact]
    [Trait("Run", "long")]
    public async Task A_status_request_waits_its_whole_time_for_a_first_handshake()
    {
        var (genesis, _) = KeyGenerator.Create("silent", 1, address: PortPlan.From(FreePorts.BasePort(1)).Local);
        using var silent = new TcpListener(IPAddress.Loopback, genesis.Validators[0].Address.Ports.Client);
        silent.Start();
        var (timeout, start) = (TimeSpan.FromSeconds(2), TimeProvider.System.GetTimestamp());

        Assert.Null(Assert.Single(await HotStuffClient.AskStatusAsync(genesis, includeDigest: false, timeout).Soon()));

        Assert.True(TimeProvider.System.GetElapsedTime(start) > timeout * 0.9);
    }

    [Fact]
    public async Task Connecting_to_the_wrong_chain_gives_a_one_line_error()
    {
        await using var cluster = await StartAsync("one");
        var (other, _) = KeyGenerator.CreateInAnyFormat("other", 4, new() { Limits = cluster.Genesis.Limits }, i => cluster.Genesis.Validators[i].Address);

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(
            () => HotStuffClient.ConnectAsync(new ClientOptions { Genesis = other }).Soon());

        Assert.Equal(ClientFailure.WrongChain, failure.Reason);
        Assert.Contains(other.ChainId.ToString(), failure.Message, StringComparison.Ordinal);
        Assert.Contains(cluster.Genesis.ChainId.ToString(), failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', failure.Message);
        var asked = await Assert.ThrowsAsync<HotStuffClientException>(
            () => HotStuffClient.AskStatusAsync(other, includeDigest: false, Eventually.Deadline).Soon());
        Assert.Equal((ClientFailure.WrongChain, failure.Message), (asked.Reason, asked.Message));
    }

    [Fact]
    public async Task Two_of_four_replicas_are_enough_and_one_is_not()
    {
        await using var cluster = await StartAsync();
        await cluster[0].DisposeAsync();
        await cluster[1].DisposeAsync();
        // Both must answer, and one may execute the command before the other knows the session.
        await using (var client = await cluster.ConnectAsync(options => options with { ResendAfter = TimeSpan.FromMilliseconds(200) }))
            Assert.Equal([5], (await client.SubmitAsync(new byte[] { 5 }).Soon()).Result.ToArray());

        await cluster[2].DisposeAsync();
        var failure = await Assert.ThrowsAsync<HotStuffClientException>(
            () => cluster.ConnectAsync(options => options with { ConnectTimeout = TimeSpan.FromMilliseconds(200) }));
        Assert.Equal(ClientFailure.NoQuorumReachable, failure.Reason);
        Assert.Contains($"r0 at {cluster.Genesis.Validators[0].Address.Host}:{cluster.Genesis.Validators[0].Address.Ports.Client}: ", failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', failure.Message);
    }

    [Fact]
    public async Task A_replica_that_comes_back_is_connected_again()
    {
        await using var cluster = await StartAsync();
        await using var client = await cluster.ConnectToAllAsync();
        var port = cluster[2].Listener.LocalEndPoint.Port;
        await cluster[2].DisposeAsync();
        await Eventually.Holds(() => client.Statistics.Connected == 3, "a lost connection");

        await cluster[2].StartAsync(cluster.ListenerOptions(2) with { Port = port });
        await Eventually.Holds(() => client.Statistics.Connected == 4, "the connection again");
    }

    [Fact]
    public async Task A_command_longer_than_the_genesis_file_allows_is_an_error_at_once()
    {
        await using var cluster = await StartAsync(limits: ChainOptions.Default.Limits with { MaxCommandBytes = 100 });
        await using var client = await cluster.ConnectAsync();

        Assert.Equal(100, (await client.SubmitAsync(new byte[100]).Soon()).Result.Length);
        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => client.SubmitAsync(new byte[101]).AsTask());
        Assert.Equal(ClientFailure.CommandTooLarge, failure.Reason);
        Assert.Equal(1, client.Statistics.BatchesSent);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_command_that_is_larger_than_the_backlog_of_a_connection_is_sent()
    {
        await using var cluster = await StartAsync(limits: ChainOptions.Default.Limits with { MaxCommandBytes = 10_000_000, MaxBlockBytes = 1 << 24 });
        await using var client = await cluster.ConnectAsync();

        Assert.Equal(1, (await client.SubmitAsync(new byte[9_000_000]).Soon()).Sequence);
    }

    [Fact]
    public async Task Disposing_a_client_fails_its_commands_in_flight()
    {
        await using var cluster = await StartAsync();
        cluster.Replicas.ForEach(replica => replica.Replies = false);
        var client = await cluster.ConnectAsync(options => options with { MaxOutstanding = 1 });
        var inFlight = client.SubmitAsync(new byte[1]).AsTask();
        var waiting = client.SubmitAsync(new byte[1]).AsTask();

        await client.DisposeAsync();

        foreach (var task in new[] { inFlight, waiting, client.SubmitAsync(new byte[1]).AsTask() })
            Assert.Equal(ClientFailure.Closed, (await Assert.ThrowsAsync<HotStuffClientException>(() => task.Soon())).Reason);
    }

    [Fact]
    public async Task Invalid_options_are_rejected()
    {
        await using var cluster = await StartAsync();
        var problem = await Assert.ThrowsAsync<ArgumentException>(() => cluster.ConnectAsync(options => options with { MaxOutstanding = 0 }));
        Assert.Contains("MaxOutstanding is 0", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_port_in_use_gives_a_one_line_error()
    {
        using var taken = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        taken.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        taken.Listen();
        await using var cluster = await StartAsync();

        var port = ((IPEndPoint)taken.LocalEndPoint!).Port;
        var problem = await Assert.ThrowsAsync<IOException>(() => cluster[0].StartAsync(cluster.ListenerOptions(0) with { Port = port }));
        Assert.Equal($"cannot listen for clients on 127.0.0.1:{port}: the port is in use", problem.Message);
    }

    private Task<FakeCluster> StartAsync(
        string chain = "test", ProtocolLimits? limits = null, Func<ClientListenerOptions, ClientListenerOptions>? configure = null) =>
        FakeCluster.StartAsync(chain, limits, configure, isSigned);
}
