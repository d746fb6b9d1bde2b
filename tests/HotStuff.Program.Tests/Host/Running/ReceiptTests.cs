using System.Text.Json.Nodes;
using HotStuff.Crypto;

namespace HotStuff.Host.Tests.Running;

/// <summary>Receipts of a cluster that is shut down, checked by <c>hotstuff verify</c> and by the program for node.</summary>
[Trait("Run", "long")]
public sealed class ReceiptTests(ReceiptFiles files) : IClassFixture<ReceiptFiles>
{
    [Fact]
    public async Task A_receipt_of_any_epoch_verifies_offline()
    {
        var output = (await VerifyAsync(files.First)).Succeeded();
        Assert.Contains("put colour green", output, StringComparison.Ordinal);
        Assert.Contains("of epoch 0", output, StringComparison.Ordinal);

        output = (await VerifyAsync(files.Later)).Succeeded();
        Assert.Contains("get colour", output, StringComparison.Ordinal);
        Assert.Contains("value red", output, StringComparison.Ordinal);
        Assert.Contains("of epoch 1", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_value_at_a_checkpoint_is_proven_without_a_command()
    {
        var output = (await VerifyAsync(files.Value)).Succeeded();
        Assert.Contains("the key had this value", output, StringComparison.Ordinal);
        Assert.Contains("green", output, StringComparison.Ordinal);
        Assert.Contains("the key had no value", (await VerifyAsync(files.NoValue)).Succeeded(), StringComparison.Ordinal);

        var wrong = await files.DamageAsync(files.Value, file => file["entries"]![0]!["value"] = "72");
        Assert.Contains("proves nothing: r", (await VerifyAsync(wrong)).FailedWith(1), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_receipt_that_is_wrong_is_refused_in_one_line()
    {
        var wrong = await files.DamageAsync(files.Later, file => file["result"] = "0172");
        Assert.Contains("proves nothing: r", (await VerifyAsync(wrong)).FailedWith(1), StringComparison.Ordinal);

        var incomplete = await files.DamageAsync(files.Later, file => file.AsObject().Remove("result"));
        Assert.Contains("result is missing", (await VerifyAsync(incomplete)).FailedWith(2), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_command_that_fails_leaves_no_empty_receipt()
    {
        using var directory = new TemporaryDirectory();
        var receipt = directory.File("receipt.json");

        (await Tool.RunAsync("kv", "put", "a", "b", "--receipt", receipt, "--genesis", directory.File("none.json")))
            .FailedWith(2);

        Assert.False(File.Exists(receipt));
    }

    [NodeFact]
    public async Task Both_verifiers_accept_a_shortened_file_with_the_remembered_epochs()
    {
        var remembered = Assert.Single(Directory.GetFiles(Path.GetDirectoryName(files.Genesis)!, "*.epochs"));
        foreach (var file in files.Shortened)
        {
            (await VerifyAsync(file)).Succeeded();
            (await NodeProgram.RunAsync("samples/verify-receipt/verify.mjs", file, remembered)).Succeeded();
            Assert.Contains("must know epoch 1", (await NodeAsync(file)).FailedWith(1), StringComparison.Ordinal);
        }
    }

    [NodeFact]
    public async Task The_JavaScript_verifier_agrees_with_verify()
    {
        foreach (var file in new[] { files.First, files.Later, files.Shared })
        {
            Assert.Contains("proven: command", (await NodeAsync(file)).Succeeded(), StringComparison.Ordinal);
            await RefusesAsync(file, "did not sign this", receipt => receipt["height"] = receipt["height"]!.GetValue<long>() + 1);
        }

        Assert.Contains("had the value 677265656e", (await NodeAsync(files.Value)).Succeeded(), StringComparison.Ordinal);
        Assert.Contains("had no value", (await NodeAsync(files.NoValue)).Succeeded(), StringComparison.Ordinal);
        await RefusesAsync(files.Value, "did not sign this", proof => proof["entries"]![0]!["value"] = "72");
        // A fractional position could make two entries look like neighbours.
        await RefusesAsync(files.NoValue, "position is 0.5", proof => proof["entries"]![0]!["position"] = 0.5);
        await RefusesAsync(files.Value, "is not a known key", proof => proof["entries"]![0]!["more"] = 1);
        await RefusesAsync(files.Value, "did not sign this", proof => proof["count"] = 2);
        await RefusesAsync(files.Value, "do not prove", proof => proof["key"] = "72");
        await RefusesAsync(files.NoValue, "do not prove", proof => proof["key"] = proof["entries"]![0]!["key"]!.DeepClone());
        await RefusesAsync(files.NoValue, "do not prove", proof => proof["entries"]!.AsArray().Clear());
    }

    [NodeFact]
    public async Task The_JavaScript_verifier_supports_chains_with_authorities()
    {
        var keys = Genesis.Load(files.Genesis).Validators.Take(2).Select(validator => validator.IdentityKey);
        await AssertNeedsAsync(3, "--authorities", string.Join(',', keys));
    }

    [NodeFact]
    public Task The_JavaScript_verifier_knows_the_fault_threshold_of_the_one_round_protocol() =>
        AssertNeedsAsync(6, "--protocol", "fast", "--replicas", "7");

    private async Task AssertNeedsAsync(int quorum, params string[] options)
    {
        using var directory = new TemporaryDirectory();
        (await Tool.RunAsync(["keygen", .. options, "--out", directory.Path])).Succeeded();
        var genesis = directory.File("genesis.json");
        var unsigned = await files.DamageAsync(files.First, receipt =>
        {
            receipt["chainId"] = Genesis.Load(genesis).ChainId.Hash.ToString();
            receipt["signatures"]!.AsArray().Clear();
        });

        var result = await NodeProgram.RunAsync("samples/verify-receipt/verify.mjs", unsigned, genesis);

        Assert.Contains($"0 replicas signed; {quorum} are needed", result.Error, StringComparison.Ordinal);
    }

    private async Task RefusesAsync(string file, string problem, Action<JsonNode> damage)
    {
        var result = await NodeAsync(await files.DamageAsync(file, damage));
        Assert.Equal(1, result.ExitCode);
        Assert.Contains(problem, Assert.Single(result.ErrorLines), StringComparison.Ordinal);
    }

    private Task<ProcessResult> VerifyAsync(string file) =>
        Tool.RunAsync(RunningCluster.Bound, "verify", file, "--genesis", files.Genesis);

    private Task<ProcessResult> NodeAsync(string file) => NodeProgram.RunAsync("samples/verify-receipt/verify.mjs", file, files.Genesis);
}
