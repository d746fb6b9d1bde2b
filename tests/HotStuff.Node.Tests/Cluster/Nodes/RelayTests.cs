using System.Net;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>A man in the middle between one replica and both its peers and its clients.</summary>
[Trait("Run", "long")]
public sealed class RelayTests
{
    private const int Bystander = 1;

    private static readonly IPAddress Hidden = IPAddress.Parse("127.0.0.2");

    public static TheoryData<string, TlsMode> Tamperings => new()
    {
        { "change", TlsMode.Required },
        { "drop", TlsMode.Required },
        { "repeat", TlsMode.Required },
        { "change", TlsMode.Off },
        { "drop", TlsMode.Off },
    };

    [PlatformTheory(Needs.SecondLoopback)]
    [PlatformData(Needs.Ecdsa, TlsMode.Required, false)]
    [InlineData(TlsMode.Off, true)]
    public async Task A_man_in_the_middle_reads_values_only_on_unencrypted_connections(TlsMode tls, bool isRead)
    {
        await using var nodes = new TestNodes(4) { Tls = tls };
        await using var toClients = Relay.Before(Hidden, nodes.Genesis.Validators[Bystander].Address.Ports.Client);
        await using var toReplicas = Relay.Before(Hidden, nodes.Genesis.Validators[Bystander].Address.Ports.Consensus);
        await StartAsync(nodes);
        var secret = "the combination is 7-31-12"u8.ToArray();

        await using (var client = await HotStuffClient.ConnectAsync(ThroughBystander(nodes)))
        {
            // Once the client is connected to all replicas, it submits to the configured gateway.
            await Eventually.Holds(async () =>
                (await client.StatusAsync(includeDigest: false, TimeSpan.FromSeconds(5))).All(replica => replica is not null));
            for (var i = 0; i < 8; i++)
                await client.SubmitAsync(KeyValueCommand.Put([(byte)i], secret));
        }

        await Eventually.Holds(async () => await AgreeAsync(nodes));
        Assert.Equal((isRead, isRead), (toClients.HasSeen(secret), toReplicas.HasSeen(secret)));
    }

    [PlatformTheory(Needs.SecondLoopback)]
    [Trait("Run", "long")]
    [MemberData(nameof(Tamperings))]
    public async Task A_man_in_the_middle_that_changes_drops_or_repeats_bytes_changes_no_response(string kind, TlsMode tls)
    {
        await using var nodes = new TestNodes(4) { Tls = tls };
        var address = nodes.Genesis.Validators[Bystander].Address;
        await using var toClients = Relay.Before(Hidden, address.Ports.Client, piece => Tamper(kind, piece));
        await using var toReplicas = Relay.Before(Hidden, address.Ports.Consensus, piece => Tamper(kind, piece));
        await StartAsync(nodes);

        await using var client = await HotStuffClient.ConnectAsync(
            ThroughBystander(nodes) with { ResendAfter = TimeSpan.FromMilliseconds(200) });
        for (var i = 1; i <= 40 || toReplicas.Tampered < 3; i++)
        {
            Assert.True(i < 5_000, "nothing was tampered with");
            var before = await client.SubmitAsync(KeyValueCommand.Get("n"u8));
            await client.SubmitAsync(KeyValueCommand.Put("n"u8, BitConverter.GetBytes(i)));
            Assert.Equal(
                i - 1,
                KeyValueResult.TryRead(before.Result)!.Value is { IsEmpty: false } value ? BitConverter.ToInt32(value.Span) : 0);
        }

        await Eventually.Holds(async () => await AgreeAsync(nodes));
    }

    private static ClientOptions ThroughBystander(TestNodes nodes) =>
        nodes.ClientOptions with { Gateways = GatewayChoice.Sticky, PreferredGateway = Bystander };

    private static async Task StartAsync(TestNodes nodes)
    {
        foreach (var index in Enumerable.Range(0, 4))
        {
            await nodes.StartAsync(
                index,
                index == Bystander
                    ? $$"""consensus.bind-host = "{{Hidden}}", gateway.host = "{{Hidden}}", view-timeout.base = 150 ms"""
                    : "view-timeout.base = 150 ms");
        }
    }

    private static IEnumerable<byte[]> Tamper(string kind, byte[] piece)
    {
        if (kind == "change")
            piece[piece.Length / 2] ^= 1;
        return kind switch
        {
            "drop" => [],
            "repeat" => [piece, piece],
            _ => [piece],
        };
    }

    private static async Task<bool> AgreeAsync(TestNodes nodes)
    {
        var status = await nodes.StatusAsync();
        return status.All(one => one is not null) && status.Select(one => one!.StateDigest).Distinct().Count() == 1;
    }
}
