using System.Text.Json.Nodes;
using HotStuff.Client;
using HotStuff.StateMachine;

namespace HotStuff.Host.Tests.Running;

/// <summary>Files that a cluster gave to its clients in two epochs, before it was shut down.</summary>
public sealed class ReceiptFiles : IAsyncLifetime
{
    // Only full snapshots give proofs with Merkle paths.
    private readonly PlainClusterUnderTest _cluster = new() { Limits = ["--checkpoints", "whole"] };
    private int _damaged;

    public string Genesis => _cluster.File("genesis.json");

    /// <summary>A receipt of epoch 0.</summary>
    public string First => _cluster.File("first.json");

    /// <summary>A receipt of epoch 1.</summary>
    public string Later => _cluster.File("later.json");

    /// <summary>A receipt of a command that shared its batch.</summary>
    public string Shared => _cluster.File("shared.json");

    /// <summary>The proof of a value at the checkpoint with which epoch 1 began.</summary>
    public string Value => _cluster.File("value.json");

    /// <summary>The proof that a key has no value at that checkpoint.</summary>
    public string NoValue => _cluster.File("no-value.json");

    /// <summary>A receipt and a proof for a verifier that knows epoch 1.</summary>
    public IReadOnlyList<string> Shortened => [_cluster.File("short-receipt.json"), _cluster.File("short-proof.json")];

    public async Task InitializeAsync()
    {
        await _cluster.InitializeAsync();
        await RunAsync("kv", "put", "colour", "green", "--receipt", First);
        await SaveSharedAsync();
        await BeginEpochAsync();
        await RunAsync("kv", "put", "colour", "red");
        await RunAsync("kv", "get", "colour", "--receipt", Later);
        Assert.Equal("green", (await ReadCheckpointAsync("colour", Value)).Succeeded().Trim());
        Assert.Equal(1, (await _cluster.RunAsync("kv", "get", "flavour", "--proof", NoValue)).ExitCode);
        await RunAsync("kv", "get", "colour", "--receipt", Shortened[0], "--since-epoch", "1");
        await RunAsync("kv", "get", "colour", "--proof", Shortened[1], "--since-epoch", "1");
        await RunAsync("down");
    }

    public Task DisposeAsync() => _cluster.DisposeAsync();

    /// <summary>Changes a copy of a file, and returns its name.</summary>
    public async Task<string> DamageAsync(string path, Action<JsonNode> damage)
    {
        var file = JsonNode.Parse(await File.ReadAllTextAsync(path))!;
        damage(file);
        var copy = _cluster.File($"damaged-{Interlocked.Increment(ref _damaged)}.json");
        await File.WriteAllTextAsync(copy, file.ToJsonString());
        return copy;
    }

    private async Task SaveSharedAsync()
    {
        await using var client = await HotStuffClient.ConnectAsync(new ClientOptions { Genesis = Crypto.Genesis.Load(Genesis) });
        var all = await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => client.SubmitWithReceiptAsync(KeyValueCommand.Get("colour"u8))));
        all.Last(proven => proven.Receipt.Content.Place is not null).Receipt.Save(Shared);
    }

    /// <summary>The first checkpoint becomes available only when the replicas have written it to disk.</summary>
    private async Task<ProcessResult> ReadCheckpointAsync(string key, string proof)
    {
        using var timeout = new CancellationTokenSource(RunningCluster.Bound);
        while (true)
        {
            var result = await _cluster.RunAsync("kv", "get", key, "--proof", proof);
            if (!result.Error.Contains("no checkpoint yet", StringComparison.Ordinal))
                return result;
            await Task.Delay(TimeSpan.FromMilliseconds(100), timeout.Token);
        }
    }

    /// <summary>Starts another epoch with the same replicas, as their operators would.</summary>
    private async Task BeginEpochAsync()
    {
        var next = _cluster.File("next.json");
        await RunAsync("epoch", "draft", "--leaders", "round-robin", "--out", next);
        foreach (var replica in Enumerable.Range(0, 3))
            (await Tool.RunAsync("epoch", "approve", "--yes", next, "--key", _cluster.File($"replica-{replica}.key"))).Succeeded();
        await RunAsync("epoch", "submit", next);
    }

    private async Task RunAsync(params string[] arguments) => (await _cluster.RunAsync(arguments)).Succeeded();
}
