using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Host.Tests.Running;

[Trait("Run", "long")]
public sealed class RevokeTests
{
    [Fact]
    public async Task An_administrator_revokes_only_its_own_clients_and_a_restore_revives_them_only_on_request()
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

            await UndoTheRevocationAsync();
        }
        finally
        {
            await cluster.DisposeAsync();
        }

        async Task UndoTheRevocationAsync()
        {
            var (data, saved, again) = (cluster.File("data/replica-0"), cluster.File("saved.backup"), cluster.File("again.backup"));
            (await cluster.RunAsync("down")).Succeeded();
            (await cluster.RunAsync("restore", data, "--to-height", "1", "--save", saved)).Succeeded();
            (await cluster.RunAsync("restore", saved, "--save", again, "--data", cluster.File("restored"), "--lost-chain")).Succeeded();

            foreach (var combined in (string[])[saved, again, cluster.File("restored")])
                Assert.Contains("repeats 0 of the 2 revocations", (await DraftAsync("none", combined)).FailedWith(1), StringComparison.Ordinal);
            (await DraftAsync("repeats", data, "--backup", saved)).Succeeded();
            (await DraftAsync("undoes", data, "--keep-old-keys")).Succeeded();
            (await DraftAsync("only-copy", saved, "--keep-old-keys")).Succeeded();

            Assert.Contains(new Revocation($"{alpha}", $"{alpha}"), RevokedBy("repeats"));
            Assert.Empty(RevokedBy("undoes"));
            string[] approve = ["epoch", "approve", "--key", cluster.File("replica-0.key"), "--restored", LostChain.IdOf(cluster.File("restored")), "--yes"];
            Assert.Contains("would be valid again", (await cluster.RunAsync([.. approve, cluster.File("undoes")])).FailedWith(1), StringComparison.Ordinal);
            (await cluster.RunAsync([.. approve, cluster.File("undoes"), "--keep-old-keys"])).Succeeded();
            (await cluster.RunAsync([.. approve, cluster.File("repeats")])).Succeeded();
        }

        Task<ProcessResult> DraftAsync(string name, string copy, params string[] options) => cluster.RunAsync(
            ["epoch", "salvage", "--backup", copy, "--restored", LostChain.IdOf(cluster.File("restored")), "--out", cluster.File(name), .. options]);

        IEnumerable<Revocation> RevokedBy(string draft) => NextEpoch.Load(cluster.File(draft)).Configuration.Limits.Revoked.All;

        async Task GrantAsync(string name, ClientKey key) => (await cluster.RunAsync(
            "grant", $"{key}", "--authority", keys.File($"{name}.key"), "--name", "admin", "--rights", "read,administer",
            "--until", "2099-01-01", "--out", keys.File($"{name}.grant"))).Succeeded();

        Task<ProcessResult> RunAsAsync(string name, params string[] arguments) =>
            cluster.RunAsync([.. arguments, "--client-key", keys.File($"{name}.key"), "--grant", keys.File($"{name}.grant")]);
    }
}
