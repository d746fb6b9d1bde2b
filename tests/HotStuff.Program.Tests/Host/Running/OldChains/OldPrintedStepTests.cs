using HotStuff.Crypto;
using static HotStuff.Host.Tests.Running.PrintedStepTests;

namespace HotStuff.Host.Tests.Running;

[Trait("Run", "long")]
public sealed class OldPrintedStepTests
{
    [PlatformFact(Needs.Linux)]
    public Task The_draft_that_status_prints_brings_an_older_chain_up_to_date() => RunAsync(FoundInTypedFormat2, """
        hotstuff node --genesis 'my chain/genesis.json' --key 'my chain/replica-0.key' --data data &
        started
        says '--response-quota 64GiB --storage-quota 2GiB --history-quota 8GiB' hotstuff status --genesis 'my chain/genesis.json'
        eval "$(step 'hotstuff epoch draft.*')"
        hotstuff epoch approve epoch-1.json --key 'my chain/replica-0.key' --yes
        hotstuff epoch submit epoch-1.json --genesis 'my chain/genesis.json'
        says Healthy hotstuff status --genesis 'my chain/genesis.json'
        test "$(step draft)" = false
        """);

    private static void FoundInTypedFormat2(string directory, int port)
    {
        var authorities = new Consensus.ClientAuthorities([TestKit.TestAuthorities.OwnerOf("a"), TestKit.TestAuthorities.OwnerOf("b")]);
        var chain = new ChainOptions { Limits = new() { TypedFormat = 2, Authorities = authorities } };
        var (genesis, keys) = KeyGenerator.CreateInAnyFormat("old", 1, chain, PortPlan.From(port).Local);
        var folder = Directory.CreateDirectory(Path.Combine(directory, "my chain")).FullName;
        genesis.Save(Path.Combine(folder, "genesis.json"));
        ReplicaKeyFile.Save(Path.Combine(folder, "replica-0.key"), keys[0]);
    }
}
