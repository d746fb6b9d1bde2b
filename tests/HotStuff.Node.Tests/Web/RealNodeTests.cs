using System.Net;
using System.Text.Json;
using Akka.Configuration;
using HotStuff.Cluster;
using HotStuff.Crypto;

namespace HotStuff.Web.Tests;

/// <summary>A real replica behind the server, in a chain of one.</summary>
[Trait("Run", "long")]
public sealed class RealNodeTests
{
    [Fact]
    public async Task A_command_over_HTTP_is_executed_and_everything_shows_it()
    {
        var (genesis, keys) = KeyGenerator.Create("single", 1, address: PortPlan.From(FreePorts.BasePort(1)).Local);
        using var signer = keys[0].CreateSigner();
        var settings = NodeSettings.From(ConfigurationFactory.ParseString("hotstuff { log-level = off, durability = memory, ops.enabled = off, http.gateway = on }")
            .WithFallback(NodeConfiguration.Reference));
        await using var node = await ReplicaNode.StartAsync(settings, genesis, signer, new KeyValueStore(), []);
        await using var server = await WebServer.StartAsync(settings.Http, node);
        using var client = new HttpClient { BaseAddress = server.Address };
        client.DefaultRequestHeaders.Authorization = new("Bearer", await File.ReadAllTextAsync(server.GeneratedTokenFile!));

        using var put = await client.PutAsync("/kv/colour", new ByteArrayContent("green"u8.ToArray()));
        var state = await client.GetFromJsonElementAsync("/api/v1/node");
        var blocks = await client.GetFromJsonElementAsync("/api/v1/blocks?n=1000");
        var metrics = await client.GetStringAsync("/metrics");
        var value = await client.GetStringAsync("/kv/colour");

        Assert.Equal("1", Assert.Single(put.Headers.GetValues("X-HotStuff-Replies")));
        Assert.Equal("green", value);
        // A PUT is a read and a compare-and-swap.
        Assert.Equal(2, state.GetProperty("commands").GetInt64());
        Assert.True(state.GetProperty("ready").GetBoolean());
        Assert.Contains(blocks.EnumerateArray(), block => block.GetProperty("commands").GetInt32() == 1 && block.GetProperty("state").GetString() == "committed");
        Assert.Contains("hotstuff_commands_total{replica=\"r0\"} 2 ", metrics.Replace("} 2\n", "} 2 \n", StringComparison.Ordinal), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task The_largest_value_that_any_chain_accepts_can_be_read()
    {
        var limits = ChainOptions.Default.Limits with { MaxBlockBytes = 16 << 20, StateMachine = "kv" };
        limits = limits with { MaxCommandBytes = limits.MaxBlockBytes - limits.BatchOverhead - Consensus.Varint.MaxSize };
        var (genesis, keys) = KeyGenerator.Create("single", 1, new() { Limits = limits }, PortPlan.From(FreePorts.BasePort(1)).Local);
        using var signer = keys[0].CreateSigner();
        const string Settings = "hotstuff { log-level = off, durability = memory, ops.enabled = off }";
        var settings = NodeSettings.From(ConfigurationFactory.ParseString(Settings).WithFallback(NodeConfiguration.Reference));
        await using var node = await ReplicaNode.StartAsync(settings, genesis, signer, new KeyValueStore(), []);
        await using var client = await HotStuffClient.ConnectAsync(new ClientOptions { Genesis = genesis });
        var value = new byte[limits.MaxCommandBytes - KeyValueCommand.Put("k"u8, []).Length];
        await client.SubmitAsync(KeyValueCommand.Put("k"u8, value));

        var get = KeyValueResult.TryRead((await client.ReadAsync(KeyValueCommand.Get("k"u8))).Result)!;
        var scan = KeyValueResult.TryRead((await client.ReadAsync(KeyValueCommand.ScanPrefix("k"u8, 1))).Result)!;

        Assert.Equal((value.Length, value.Length), (get.Value.Length, scan.Entries[0].Value.Length));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_caller_with_a_receipt_need_not_trust_the_node()
    {
        var (genesis, keys) = KeyGenerator.Create(
            "single", 1, new() { Limits = ChainOptions.Default.Limits with { SnapshotBlocks = 16 } }, PortPlan.From(FreePorts.BasePort(1)).Local);
        using var signer = keys[0].CreateSigner();
        const string Settings = "hotstuff { log-level = off, durability = memory, ops.enabled = off, http.gateway = on }";
        var settings = NodeSettings.From(ConfigurationFactory.ParseString(Settings).WithFallback(NodeConfiguration.Reference));
        await using var node = await ReplicaNode.StartAsync(settings, genesis, signer, new KeyValueStore(), []);
        await using var server = await WebServer.StartAsync(settings.Http, node);
        using var client = new HttpClient { BaseAddress = server.Address };
        client.DefaultRequestHeaders.Authorization = new("Bearer", await File.ReadAllTextAsync(server.GeneratedTokenFile!));

        using var put = await client.PutAsync("/kv/colour?receipt=true", new ByteArrayContent("green"u8.ToArray()));
        using var posted = await client.PostAsync("/commands?receipt=true", new ByteArrayContent(KeyValueCommand.Get("colour"u8)));
        using var deleted = await client.DeleteAsync("/kv/colour?receipt=true");

        Assert.Equal(KeyValueCommand.Put("colour"u8, "green"u8), (await ProvenAsync(put)).Command.ToArray());
        Assert.Equal("green"u8.ToArray(), KeyValueResult.TryRead((await ProvenAsync(posted)).Result)!.Value.ToArray());
        Assert.Equal(KeyValueCommand.Delete("colour"u8), (await ProvenAsync(deleted)).Command.ToArray());

        // Each command has a block of its own, so then there is a checkpoint.
        for (var i = 0; i < 16; i++)
        {
            using var more = await client.PutAsync($"/kv/{i}", new ByteArrayContent([]));
        }

        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        byte[]? proof = null;
        while (proof is null)
        {
            // The checkpoint becomes available only when it is on the disk.
            using var read = await client.GetAsync("/kv/colour?read=proven", timeout.Token);
            if (read.StatusCode != HttpStatusCode.ServiceUnavailable)
                proof = await read.Content.ReadAsByteArrayAsync();
        }

        Assert.NotNull(StateProof.Read(proof).Verify(genesis, out _));

        async Task<ProvenCommand> ProvenAsync(HttpResponseMessage answer) =>
            Receipt.Read(await answer.Content.ReadAsByteArrayAsync()).Verify(genesis, out var problem)
            ?? throw new InvalidOperationException(problem);
    }
}

internal static class HttpClientExtensions
{
    public static async Task<JsonElement> GetFromJsonElementAsync(this HttpClient client, string path) => JsonElement.Parse(await client.GetStringAsync(path));
}
