using HotStuff.Consensus;
using HotStuff.Hosting;
using HotStuff.TestKit;
using HotStuff.Typed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace HotStuff.Samples.Tests;

/// <summary>Follows docs/build/rights.md, "Serve a participant without a replica", with the tool and a real replica.</summary>
[Trait("Run", "long")]
public sealed class ParticipantTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly List<IDisposable> _hosts = [];

    public void Dispose()
    {
        _hosts.ForEach(host => host.Dispose());
        _directory.Dispose();
    }

    [Fact]
    public async Task Its_member_cannot_act_for_a_participant_which_continues_with_another_members_grant()
    {
        var (alpha, beta) = (await CreateKeyAsync("alpha"), await CreateKeyAsync("beta"));
        await using var cluster = await TestCluster.CreateAsync<Titles>(
            new() { Replicas = 1, Limits = new() { Authorities = new ClientAuthorities([alpha, beta]) } });
        var (shipperKey, thiefKey) = (await CreateKeyAsync("shipper"), await CreateKeyAsync("thief"));
        var shipper = Connect(cluster, "shipper", await GrantAsync(cluster, shipperKey, "alpha"));
        await shipper.SendAsync(new Issue("b1"));

        // The member signs a grant with the participant's name for a key of its own, and also tries the participant's grant.
        var impostor = Connect(cluster, "thief", await GrantAsync(cluster, thiefKey, "alpha", name: shipperKey));
        var refusal = await Assert.ThrowsAsync<RefusedException>(() => impostor.SendAsync(new Endorse("b1", thiefKey), "sale-1"));
        Assert.True(refusal.Is(Problem.NotYours));
        var mismatch = Assert.ThrowsAny<HotStuffException>(() => Connect(cluster, "thief", $"{shipperKey}-alpha.grant"));
        Assert.Contains("key", mismatch.Message, StringComparison.Ordinal);

        // The refusal that the member has stored under the same identifier is not the participant's.
        await shipper.SendAsync(new Endorse("b1", thiefKey), "sale-1");
        await impostor.SendAsync(new Endorse("b1", shipperKey));

        await Connect(cluster, "shipper", await GrantAsync(cluster, shipperKey, "beta")).SendAsync(new Endorse("b1", thiefKey));
        await impostor.SendAsync(new Endorse("b1", shipperKey));
    }

    private Task<string> CreateKeyAsync(string name) => GrantCommands.CreateKeyAsync(_directory.File($"{name}.key"));

    private async Task<string> GrantAsync(TestCluster cluster, string key, string member, string? name = null)
    {
        var file = $"{key}-{member}.grant";
        (await HotStuffProcess.RunAsync(
            "grant", key, "--authority", _directory.File($"{member}.key"), "--name", name ?? key, "--until", "2999-12-31",
            "--genesis", cluster.GenesisFile, "--out", _directory.File(file))).Succeeded();
        return file;
    }

    private TypedClient Connect(TestCluster cluster, string key, string grant)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new() { ContentRootPath = _directory.Path });
        builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["HotStuffClient:GenesisFile"] = cluster.GenesisFile,
            ["HotStuffClient:ClientKeyFile"] = $"{key}.key",
            ["HotStuffClient:GrantFile"] = grant,
        });
        builder.Services.AddTypedClient();
        var host = builder.Build();
        _hosts.Add(host);
        return host.Services.GetRequiredService<TypedClient>();
    }

    public sealed record Issue(string Bill) : ICommand;
    public sealed record Endorse(string Bill, string ToKey) : ICommand;
    public enum Problem { InUse, NotYours }

    public sealed class Titles : TypedStateMachine
    {
        private readonly Table<string, string> _holders = new("holders");

        private string Signer => Convert.ToHexStringLower(Caller!.ClientKey.Span);

        public void Apply(Issue issue)
        {
            Refuse(_holders.ContainsKey(issue.Bill), Problem.InUse);
            _holders[issue.Bill] = Signer;
        }

        public void Apply(Endorse endorse)
        {
            Refuse(_holders.GetValueOrDefault(endorse.Bill) != Signer, Problem.NotYours);
            _holders[endorse.Bill] = endorse.ToKey;
        }
    }
}
