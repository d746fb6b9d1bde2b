using System.Text.Json.Nodes;
using HotStuff.Crypto;

namespace HotStuff.Host.Tests;

/// <summary>Operators make the share keys of a next epoch with <c>keygen --distributed --epoch</c>.</summary>
public sealed class EpochKeysTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();

    private string Exchange => _directory.File("exchange");

    public async Task InitializeAsync()
    {
        (await Tool.RunAsync("keygen", "--signatures", "bls", "--out", _directory.File("first"))).Succeeded();
        for (var i = 0; i < 4; i++)
            Directory.CreateDirectory(_directory.File($"{i}"));
    }

    public Task DisposeAsync()
    {
        _directory.Dispose();
        return Task.CompletedTask;
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Each_operator_gets_the_same_epoch_and_a_key_file_with_which_it_can_approve_it()
    {
        // The last replica is replaced by r4, whose operator has no key yet.
        var results = await Task.WhenAll(Enumerable.Range(0, 4).Select(i => RunAsync(i, "--wait", "50s")));

        Assert.All(results, result => result.Succeeded());
        Assert.All(Enumerable.Range(1, 3), i => Assert.Equal(File.ReadAllBytes(Plan(0)), File.ReadAllBytes(Plan(i))));
        Assert.Equal(["next.json", "replica-4.key", "replica-4.key.first-start"], Directory.GetFiles(_directory.File("3")).Select(Path.GetFileName).Order());
        Assert.Contains("replica-1.key.next: private, for r1 only", (await RunAsync(1)).Succeeded(), StringComparison.Ordinal);

        var approved = await ApproveAsync(0, Key(0), Path.Combine(_directory.File("3"), "replica-4.key"));
        Assert.Contains("approved by r0, r4", approved.Succeeded(), StringComparison.Ordinal);
        File.Delete($"{Key(1)}.next");
        Fails("r1 has a new share key in epoch 1", await ApproveAsync(0, Key(1)));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Invalid_options_fail_with_one_line()
    {
        Fails("--key is missing; r1 stays in the next epoch, and its new key file is written next to the current one", await KeygenAsync(1, "--replica", "1"));
        Fails("--key is missing; --epoch needs the key file of a replica that stays, or --replica with", await KeygenAsync(1));
        Fails($"--replica is '2'; allowed with {Key(1)} is 1, or no --replica", await RunAsync(1, "--replica", "2"));
        Fails($"--hosts cannot be combined with --epoch: {Plan(1)} already defines the epoch", await RunAsync(1, "--hosts", "a"));
        Fails("--batch cannot be combined with --epoch", await RunAsync(1, "--batch", "3"));
        Fails("r3 is not a validator of epoch 1; allowed: r0, r1, r2, r4", await KeygenAsync(1, "--replica", "3"));
        Fails("the share keys have not been generated yet", await ApproveAsync(1, Key(1)));
        File.Copy(Key(1), $"{Key(1)}.next");
        Fails(RenewedKeyFile.WhatToDo, await RunAsync(1));
    }

    private static void Fails(string expected, ProcessResult result) =>
        Assert.Contains(expected, result.FailedWith(2), StringComparison.Ordinal);

    private string Key(int replica) => Path.Combine(_directory.File("first"), $"replica-{replica}.key");

    /// <summary>An operator's copy of the file of the next epoch, as <c>epoch draft --distributed</c> writes it.</summary>
    private string Plan(int copy)
    {
        var file = Path.Combine(_directory.File($"{copy}"), "next.json");
        if (File.Exists(file))
            return file;
        var genesisFile = Path.Combine(_directory.File("first"), "genesis.json");
        var plan = JsonNode.Parse(File.ReadAllText(genesisFile))!;
        plan["chainId"] = Genesis.Load(genesisFile).ChainId.Hash.ToString();
        plan["epoch"] = 1;
        plan["stateMachineVersion"] = 1;
        plan["nextReplica"] = 5;
        plan["commitments"] = new JsonArray();
        foreach (var validator in plan["validators"]!.AsArray())
            validator!["shareKey"] = "";
        var joining = plan["validators"]![3]!;
        joining["index"] = 4;
        joining["identityKey"] = "";
        File.WriteAllText(file, plan.ToJsonString());
        return file;
    }

    private Task<ProcessResult> ApproveAsync(int copy, params string[] keys) =>
        Tool.RunAsync(["epoch", "approve", "--yes", Plan(copy), .. keys.SelectMany(key => (string[])["--key", key])]);

    private Task<ProcessResult> RunAsync(int position, params string[] options) =>
        KeygenAsync(position, position == 3 ? ["--replica", "4", .. options] : ["--key", Key(position), .. options]);

    private Task<ProcessResult> KeygenAsync(int position, params string[] options) => Tool.RunAsync(
    [
        "keygen", "--distributed", "--epoch", Plan(position), "--exchange", Exchange, "--out", _directory.File($"{position}"), .. options,
    ]);
}
