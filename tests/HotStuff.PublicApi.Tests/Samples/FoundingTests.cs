using System.Text.Json.Nodes;

namespace HotStuff.Samples.Tests;

/// <summary>The commands that found a chain ask the service's program.</summary>
[Trait("Run", "long")]
public sealed class FoundingTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("Settlement", "settlement at 3", "genesis.json", "keygen")]
    [InlineData("Auctions", "auction-house at 1", "", "member", "assemble", "--chain=test", "--open")]
    [InlineData("Counter", "counter at 1", "genesis.json", "keygen", "--distributed", "--replicas=1", "--replica=0", "--wait=60s")]
    public async Task A_new_chain_has_the_name_and_the_latest_version_of_the_program(string sample, string expected, string file, params string[] command)
    {
        (await HotStuffProcess.RunAsync("member", "create", "alpha", "--host=a", "--out", _directory.Path)).Succeeded();
        string[] files = command[0] == "member" ? [_directory.File("alpha.member.json")]
            : command.Length > 1 ? ["--exchange", _directory.File("exchange")]
            : [];

        (await RunAsync([.. command, .. files], $"{sample}/{sample}.dll")).Succeeded();

        Assert.Equal(expected, Describe(file));
    }

    [PlatformFact(Needs.Linux)]
    public async Task Provision_asks_the_program_and_rejects_options_that_contradict_it()
    {
        var otherName = await RunAsync(["provision", "--hosts=a", "--machine=shop"], "Settlement/Settlement");
        var laterVersion = await RunAsync(["provision", "--hosts=a", "--state-machine-version=4"], "Settlement/Settlement");
        (await RunAsync(["provision", "--hosts=a"], "Settlement/Settlement")).Succeeded();

        Assert.Contains("the program's state machine is 'settlement'", otherName.FailedWith(2), StringComparison.Ordinal);
        Assert.Contains("the program's latest version is 3", laterVersion.FailedWith(2), StringComparison.Ordinal);
        Assert.Equal("settlement at 3", Describe("operator/genesis.json"));
    }

    private Task<ProcessResult> RunAsync(string[] command, string program) => HotStuffProcess.RunAsync(
    [
        .. command, "--out", _directory.File("out"),
        "--program", Path.Combine(Checkout.OutputOf($"samples/{Path.GetDirectoryName(program)}"), Path.GetFileName(program)),
    ]);

    private string Describe(string file)
    {
        var genesis = JsonNode.Parse(File.ReadAllText(Path.Combine(_directory.File("out"), file)))!;
        return $"{genesis["stateMachine"]} at {genesis["stateMachineVersion"] ?? 1}";
    }
}
