namespace HotStuff.Host.Tests.Running;

/// <summary>State proofs at a checkpoint, on a new chain that has only this test's commands.</summary>
public sealed class CheckpointTests
{
    [Fact]
    [Trait("Run", "long")]
    public async Task A_proof_waits_for_a_checkpoint_with_all_that_was_written_before()
    {
        var cluster = new PlainClusterUnderTest { Replicas = 1, Limits = ["--snapshot-blocks", "50"] };
        await cluster.InitializeAsync();
        try
        {
            var proof = cluster.File("proof.json");
            (await cluster.RunAsync("kv", "put", "colour", "green")).Succeeded();
            var none = await cluster.RunAsync("kv", "get", "colour", "--proof", proof);
            Assert.EndsWith("; --wait 1m waits for the first one", none.FailedWith(1), StringComparison.Ordinal);

            Assert.Equal("green\n", (await cluster.RunAsync("kv", "get", "colour", "--proof", proof, "--wait", "60s")).Succeeded());
            (await cluster.RunAsync("kv", "put", "colour", "red")).Succeeded();
            Assert.Equal("green\n", (await cluster.RunAsync("kv", "get", "colour", "--proof", proof)).Succeeded());
            Assert.Equal("red\n", (await cluster.RunAsync("kv", "get", "colour", "--proof", proof, "--wait", "60s")).Succeeded());
        }
        finally
        {
            await cluster.DisposeAsync();
        }
    }
}
