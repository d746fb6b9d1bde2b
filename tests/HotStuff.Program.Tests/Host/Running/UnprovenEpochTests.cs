using System.Net;
using System.Net.Sockets;
using HotStuff.ClientProtocol;
using HotStuff.Crypto;

namespace HotStuff.Host.Tests.Running;

/// <summary>Commands that need the current epoch, over a link on which its proof does not arrive.</summary>
public sealed class UnprovenEpochTests
{
    [Fact]
    [Trait("Run", "long")]
    public async Task Commands_fail_with_the_reason_instead_of_using_the_old_epoch()
    {
        var cluster = new PlainClusterUnderTest { Replicas = 1 };
        await cluster.InitializeAsync();
        try
        {
            var draft = cluster.File("epoch-1.json");
            (await cluster.RunAsync("epoch", "draft", "--batch", "1000", "--out", draft)).Succeeded();
            (await Tool.RunAsync("epoch", "approve", "--yes", draft, "--key", cluster.File("replica-0.key"))).Succeeded();
            (await cluster.RunAsync("epoch", "submit", draft)).Succeeded();
            using var proxy = new TcpListener(IPAddress.Loopback, 0);
            proxy.Start();
            var port = Genesis.Load(cluster.File("genesis.json")).Validators[0].Address.Ports.Client;
            var far = BehindProxy(cluster.File("genesis.json"), port, proxy);
            _ = AcceptAsync(proxy, port);

            string[][] commands =
            [
                ["status"], ["evidence"], ["epoch", "status"], ["epoch", "submit", BehindProxy(draft, port, proxy)],
                ["epoch", "draft", "--batch", "500", "--out", cluster.File("again.json")],
            ];
            foreach (var outcome in await Task.WhenAll(commands.Select(command => Tool.RunAsync([.. command, "--genesis", far]))))
                Assert.Contains("later epoch than epoch 0", outcome.FailedWith(1), StringComparison.Ordinal);
        }
        finally
        {
            await cluster.DisposeAsync();
        }
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task An_epoch_that_fewer_than_a_quorum_confirm_is_not_taken_for_the_current_one()
    {
        var cluster = new PlainClusterUnderTest();
        await cluster.InitializeAsync();
        try
        {
            // From outside, r0 and r1 now look like a liar and a replica that has missed an epoch change, with the others far away.
            Processes.Kill(cluster.PidOf(2));
            Processes.Kill(cluster.PidOf(3));
            var file = cluster.File("epoch-1.json");

            var draft = await cluster.RunAsync("epoch", "draft", "--batch", "1000", "--out", file);
            var status = await cluster.RunAsync("epoch", "status");

            const string Doubt = "hotstuff: epoch 0 may not be the current one";
            Assert.StartsWith(Doubt, draft.FailedWith(1), StringComparison.Ordinal);
            Assert.False(File.Exists(file));
            Assert.StartsWith(Doubt, Assert.Single(status.ErrorLines), StringComparison.Ordinal);
        }
        finally
        {
            await cluster.DisposeAsync();
        }
    }

    /// <summary>Copies a genesis or epoch file, with the proxy's port in place of the replica's.</summary>
    private static string BehindProxy(string file, int port, TcpListener proxy)
    {
        // Another folder, because commands remember the epochs beside the genesis file.
        var copy = Path.Combine(Directory.CreateDirectory($"{file}.far").FullName, Path.GetFileName(file));
        File.WriteAllText(copy, File.ReadAllText(file).Replace(
            $"\"clientPort\": {port}", $"\"clientPort\": {((IPEndPoint)proxy.LocalEndpoint).Port}", StringComparison.Ordinal));
        return copy;
    }

    private static async Task AcceptAsync(TcpListener proxy, int port)
    {
        while (true)
            _ = PassWelcomeOnlyAsync(await proxy.AcceptTcpClientAsync(), port);
    }

    private static async Task PassWelcomeOnlyAsync(TcpClient accepted, int port)
    {
        using var client = accepted;
        using var replica = new TcpClient();
        await replica.ConnectAsync(IPAddress.Loopback, port);
        var requests = client.GetStream().CopyToAsync(replica.GetStream());
        var welcome = new byte[4096];
        await client.GetStream().WriteAsync(welcome.AsMemory(0, await replica.GetStream().ReadAsync(welcome)));

        // Without heartbeats, the client would rightly take the link for dead.
        var sender = new FrameSender(welcome.Length);
        _ = sender.RunAsync(client.GetStream(), CancellationToken.None);
        await using var heartbeats = new Timer(_ => sender.TrySend(FrameType.Heartbeat, new Heartbeat()), null, TimeSpan.Zero, Frame.HeartbeatInterval);
        await requests;
    }
}
