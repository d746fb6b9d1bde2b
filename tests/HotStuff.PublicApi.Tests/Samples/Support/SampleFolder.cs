using System.Text.Json.Nodes;
using HotStuff.Crypto;

namespace HotStuff.Samples.Tests.Support;

/// <summary>An empty folder where a sample runs.</summary>
internal sealed class SampleFolder(string sample) : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    private string Program => Path.Combine(Checkout.OutputOf($"samples/{sample}"), OperatingSystem.IsWindows() ? $"{sample}.exe" : sample);

    public SampleProcess Start(params string[] arguments) => new(Program, _directory.Path, arguments);

    /// <summary>
    /// Lets the sample make the keys of its chain, and moves the chain to free ports. A wrong setting makes the sample exit before it
    /// listens.
    /// </summary>
    /// <returns>How the sample ended.</returns>
    public async Task<ProcessResult> MakeKeysAsync(params string[] arguments)
    {
        using var refused = Start(["--HotStuff:Durability=none", .. arguments]);
        var result = await refused.EndAsync();

        var file = _directory.File("genesis.json");
        var genesis = JsonNode.Parse(await File.ReadAllTextAsync(file))!;
        var replica = genesis["validators"]![0]!;
        var ports = PortPlan.From(FreePorts.BasePort(1)).Of(0);
        replica["opsPort"] = ports.Ops;
        replica["consensusPort"] = ports.Consensus;
        replica["clientPort"] = ports.Client;
        replica["httpPort"] = ports.Http;
        replica["commandPort"] = ports.Command;
        await File.WriteAllTextAsync(file, genesis.ToJsonString());
        return result;
    }

    public void Dispose() => _directory.Dispose();
}
