using System.Collections;
using System.Net;
using HotStuff.Host.Tests.Running;

namespace HotStuff.Host.Tests;

/// <summary>A seed's exit and metrics, and the environment variables that containers of Akka.NET's Lighthouse set.</summary>
public sealed class SeedCommandTests
{
    [Theory]
    [InlineData("hotstuff kill", "seed is terminating", false)]
    [InlineData("cluster leave", "is leaving, and will exit", true)]
    [InlineData("cluster down -a SELF", "is being removed", true)]
    [Trait("Run", "long")]
    public async Task A_seed_responds_to_the_command_that_ends_it_and_exits(string command, string response, bool isClean)
    {
        using var directory = new TemporaryDirectory();
        var port = FreePorts.BasePort();
        TextFiles.CreateSecret(directory.File("secret"), new string('a', 64));
        await File.WriteAllTextAsync(
            directory.File("seed.conf"),
            $"hotstuff {{ commands.port = {port + 1}, ops.secret-file = {HoconPath.Quote(directory.File("secret"))} }}");
        using var seed = HotStuffProcess.Start("seed", "--config", directory.File("seed.conf"), "--port", $"{port}");
        await Processes.LineWithAsync(seed.StandardOutput, "ready:");
        await Eventually.Holds(async () => (await PbmAsync("cluster show")).Contains("| up |", StringComparison.Ordinal));

        var output = await PbmAsync(command.Replace("SELF", $"127.0.0.1:{port}", StringComparison.Ordinal));

        Assert.Contains(response, output, StringComparison.Ordinal);
        await seed.WaitForExitAsync().Soon();
        Assert.Equal(isClean, seed.ExitCode == 0);

        async Task<string> PbmAsync(string line) => (await Tool.RunAsync(["pbm", $"127.0.0.1:{port + 1}", .. line.Split(' ')])).Succeeded();
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_seed_serves_the_expiry_of_its_certificate_but_not_to_strangers()
    {
        using var directory = new TemporaryDirectory();
        using var issuer = CertificateIssuer.Create("test");
        issuer.ForOperator("seed", 90).Save(directory.File("seed"));
        TextFiles.CreateSecret(directory.File("secret"), new string('a', 64));
        var (port, folder) = (FreePorts.BasePort(), directory.Path.Replace('\\', '/'));
        await File.WriteAllTextAsync(directory.File("seed.conf"), $$"""
            hotstuff.ops { host = "127.0.0.1", port = {{port}}, secret-file = "{{folder}}/secret" }
            hotstuff.commands { port = {{port + 1}}, certificate-file = "{{folder}}/seed.pem", certificate-key-file = "{{folder}}/seed.key" }
            """);
        using var seed = HotStuffProcess.Start("seed", "--config", directory.File("seed.conf"), "--metrics-port", $"{port + 2}");
        await Processes.LineWithAsync(seed.StandardOutput, "ready:");
        using var http = new HttpClient();
        var metrics = new Uri($"http://127.0.0.1:{port + 2}/metrics");

        Assert.Matches("""hotstuff_expiry_timestamp_seconds\{name="seed",of="commandsCertificate"} \d""", await http.GetStringAsync(metrics));
        http.DefaultRequestHeaders.Add("Forwarded", "for=unknown");
        using var forwarded = await http.GetAsync(metrics);
        Assert.Equal(HttpStatusCode.Forbidden, forwarded.StatusCode);
    }

    [Fact]
    public void Lighthouse_variables_are_supported_and_HOTSTUFF_variables_override_them()
    {
        var translated = SeedCommand.Translate(new Hashtable
        {
            ["CLUSTER_IP"] = "seed-1",
            ["CLUSTER_PORT"] = "4055",
            ["CLUSTER_SEEDS"] = "[akka.tcp://ops@seed-1:4053, \"akka.tcp://ops@seed-2:4053\",seed-3:4053]",
            ["HOTSTUFF__OPS__PORT"] = "4056",
        });

        Assert.Equal("seed-1", translated["HOTSTUFF__OPS__HOST"]);
        Assert.Equal("4056", translated["HOTSTUFF__OPS__PORT"]);
        Assert.Equal("seed-1:4053,seed-2:4053,seed-3:4053", translated["HOTSTUFF__OPS__SEEDS"]);
    }

    [Theory]
    [InlineData("[::1]:4053,[::1]:4054")]
    [InlineData("[akka.tcp://ops@[::1]:4053, akka.tcp://ops@[::1]:4054]")]
    public void Seeds_of_Lighthouse_may_have_IPv6_addresses(string seeds) =>
        Assert.Equal("[::1]:4053,[::1]:4054", SeedCommand.Translate(new Hashtable { ["CLUSTER_SEEDS"] = seeds })["HOTSTUFF__OPS__SEEDS"]);
}
