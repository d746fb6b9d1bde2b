using System.CommandLine;
using HotStuff.Consensus;

namespace HotStuff.Host.Tests.Running;

/// <summary>Operators change a chain that runs.</summary>
public sealed class EpochCommandTests
{
    [Fact]
    public void A_draft_is_named_after_its_epoch()
    {
        var option = DraftFile.Option();
        var command = new RootCommand { option };

        Assert.Equal("epoch-2.json", DraftFile.NameOf(command.Parse([]), option, new Epoch(2)));
        Assert.Equal("mine.json", DraftFile.NameOf(command.Parse(["--out", "mine.json"]), option, new Epoch(2)));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Of_two_changes_of_an_epoch_only_the_one_that_began_is_said_to_have_begun()
    {
        var cluster = new PlainClusterUnderTest { Replicas = 1 };
        await cluster.InitializeAsync();
        try
        {
            var (first, second) = (cluster.File("first.json"), cluster.File("second.json"));
            (await cluster.RunAsync("epoch", "draft", "--command-bytes", "131072", "--out", first)).Succeeded();
            (await cluster.RunAsync("epoch", "draft", "--batch", "1000", "--out", second)).Succeeded();
            (await HotStuffProcess.RunAsync("epoch", "approve", first, "--key", cluster.File("replica-0.key"))).Succeeded();
            Assert.Equal("epoch 1 has begun with r0\n", (await cluster.RunAsync("epoch", "submit", first)).Succeeded());

            Assert.Equal("epoch 1 has begun already\n", (await cluster.RunAsync("epoch", "submit", first)).Succeeded());
            Assert.Equal(
                "hotstuff: epoch 1 has begun with another change, and this one did not begin: draft it again",
                (await cluster.RunAsync("epoch", "submit", second)).FailedWith(1));
            Assert.Empty((await cluster.RunAsync("epoch", "status", "--epoch", first)).ErrorLines);
            Assert.Equal(
                $"hotstuff: epoch 1 has begun with another change than {second}",
                Assert.Single((await cluster.RunAsync("epoch", "status", "--epoch", second)).ErrorLines));
        }
        finally
        {
            await cluster.DisposeAsync();
        }
    }
}
