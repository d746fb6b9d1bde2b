using HotStuff.Crypto;

namespace HotStuff.Host.Tests.Running;

[Trait("Run", "long")]
public sealed class RevokeTests
{
    [Fact]
    public async Task An_administrator_revokes_its_own_clients_and_is_told_that_it_cannot_revoke_others()
    {
        using var keys = new TemporaryDirectory();
        using var alpha = ClientKey.Create(keys.File("alpha.key"));
        using var beta = ClientKey.Create(keys.File("beta.key"));
        var cluster = new PlainClusterUnderTest { Replicas = 1, Limits = ["--authorities", $"{alpha},{beta}"] };
        await cluster.InitializeAsync();
        try
        {
            await Task.WhenAll(GrantAsync("alpha", alpha), GrantAsync("beta", beta));

            var refused = (await RunAsAsync("beta", "revoke", keys.File("alpha.grant"))).FailedWith(1);
            Assert.Contains($"is a grant of the authority {alpha}", refused, StringComparison.Ordinal);
            Assert.EndsWith($"from the authority {beta}", (await RunAsAsync("beta", "revoke", $"{alpha}")).Succeeded().Trim(), StringComparison.Ordinal);
            (await RunAsAsync("alpha", "revoke", keys.File("alpha.grant"))).Succeeded();
            Assert.Contains("were revoked", (await RunAsAsync("alpha", "kv", "get", "a")).Error, StringComparison.Ordinal);
        }
        finally
        {
            await cluster.DisposeAsync();
        }

        async Task GrantAsync(string name, ClientKey key) => (await cluster.RunAsync(
            "grant", $"{key}", "--authority", keys.File($"{name}.key"), "--name", "admin", "--rights", "read,administer",
            "--until", "2099-01-01", "--out", keys.File($"{name}.grant"))).Succeeded();

        Task<ProcessResult> RunAsAsync(string name, params string[] arguments) =>
            cluster.RunAsync([.. arguments, "--client-key", keys.File($"{name}.key"), "--grant", keys.File($"{name}.grant")]);
    }
}
