using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace HotStuff.Samples.Tests;

/// <summary><c>hotstuff up --program</c>. The tutorial's test runs four owners, kills one and resumes the chain.</summary>
[Trait("Run", "long")]
public sealed class LocalConsortiumTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private readonly int _port = FreePorts.BasePort(2);

    private string Local => _directory.File("my chain");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await DownAsync();
        _directory.Dispose();
    }

    [Fact]
    public async Task The_ledger_begins_at_its_latest_version_so_that_companies_pay_each_other_by_name()
    {
        var started = (await UpAsync("--program", ProgramOf("Settlement"), "--owners", "south,north", "--plain-http")).Succeeded();

        Assert.Matches($"^north started, http://127.0.0.1:{_port}, .*\nsouth started, http://127.0.0.1:{_port + 1}, ", started);
        Assert.Contains($"page http://127.0.0.1:{_port + 300}/,", started, StringComparison.Ordinal);
        using (var browser = new HttpClient())
            Assert.Contains("<html", await browser.GetStringAsync($"http://127.0.0.1:{_port + 300}/"), StringComparison.Ordinal);
        var draft = _directory.File("epoch.json");
        (await HotStuffProcess.RunAsync("epoch", "draft", "--dir", Local, "--storage-quota", "4GiB", "--out", draft)).Succeeded();
        var review = await HotStuffProcess.RunAsync("epoch", "approve", "--yes", draft, "--key", $"{Local}/north/replica-0.key");
        Assert.DoesNotContain("cannot be listed", review.Succeeded(), StringComparison.Ordinal);
        await PostAsync("north", _port, "limits", new { debtor = "south", cents = 100 });
        await PostAsync("south", _port + 1, "payments", new { payee = "north", cents = 25 });
        Assert.Equal(started.Replace("started", "running", StringComparison.Ordinal), (await UpAsync("--plain-http")).Succeeded());
        Assert.EndsWith("has north,south", (await UpAsync("--owners", "north,east")).FailedWith(2), StringComparison.Ordinal);
        Assert.Equal("2 of 2 replicas stopped\n", (await DownAsync()).Succeeded());
        Assert.Contains("Application is shutting down", await File.ReadAllTextAsync($"{Local}/north/program.log"), StringComparison.Ordinal);

        using var other = new TcpListener(IPAddress.Loopback, _port + 1);
        other.Start();
        Assert.Matches($@"^hotstuff: south: the program exited .*:{_port + 1}.*program\.log\)$", (await UpAsync()).FailedWith(1));
        Assert.Equal("none of 2 replicas was running\n", (await DownAsync()).Succeeded());
    }

    [Fact]
    public async Task Without_plain_http_a_script_still_finds_one_http_address_and_reaches_the_node_over_https()
    {
        var started = (await UpAsync("--program", ProgramOf("Auctions"), "--owners", "solo")).Succeeded();

        Assert.Equal(started.IndexOf($"http://127.0.0.1:{_port},", StringComparison.Ordinal), started.LastIndexOf("http://", StringComparison.Ordinal));
        using var authority = X509CertificateLoader.LoadCertificateFromFile($"{Local}/solo/operator/ca.pem");
        using var handler = new SocketsHttpHandler();
        handler.SslOptions.CertificateChainPolicy = new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { authority },
            RevocationMode = X509RevocationMode.NoCheck,
        };
        using var script = new HttpClient(handler);
        Assert.Contains("<html", await script.GetStringAsync($"https://127.0.0.1:{_port + 300}/"), StringComparison.Ordinal);
        Assert.Contains("cannot change a cluster that exists", (await UpAsync("--plain-http")).FailedWith(2), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_console_program_runs_too_and_its_invalid_setting_is_reported()
    {
        var executable = TestProcess.ExecutableOf(ProgramOf("Counter"));
        Assert.StartsWith("solo started, pid ", (await UpAsync("--program", executable, "--owners", "solo")).Succeeded(), StringComparison.Ordinal);
        (await DownAsync()).Succeeded();

        await using (File.Open($"{Local}/up.lock", FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None))
            Assert.Contains("another up may be starting", (await UpAsync()).FailedWith(1), StringComparison.Ordinal);

        await File.AppendAllTextAsync($"{Local}/solo/node/replica.conf", "hotstuff.durability = none\n");

        Assert.Matches("solo: the program exited with code 2: cannot start: .*'none'", (await UpAsync()).FailedWith(1));
    }

    [Fact]
    public async Task A_program_without_a_replica_founds_no_chain()
    {
        Assert.Contains("name the service's program", (await UpAsync("--program", HotStuffProcess.Program, "--owners", "solo")).FailedWith(1), StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(Local));
    }

    [Theory]
    [InlineData("there is no program 'missing'", "--program", "missing")]
    [InlineData("--owners has '../a'", "--program", "missing", "--owners", "../a")]
    [InlineData("--owners has 'a' twice", "--program", "missing", "--owners", "a,b,a")]
    [InlineData("--replicas is only for", "--program", "missing", "--replicas", "7")]
    [InlineData("key ceremony", "--program", "missing", "--signatures", "bls")]
    [InlineData("--owners is only for --program", "--owners", "a")]
    [InlineData("--plain-http is only for --program", "--plain-http")]
    public async Task Invalid_options_are_rejected_before_anything_is_written(string error, params string[] options)
    {
        Assert.Contains(error, (await UpAsync(options)).FailedWith(2), StringComparison.Ordinal);
        Assert.False(Directory.Exists(Local));
    }

    private static string ProgramOf(string sample) => Path.Combine(Checkout.OutputOf($"samples/{sample}"), $"{sample}.dll");

    private Task<ProcessResult> UpAsync(params string[] options) =>
        HotStuffProcess.RunAsync(TimeSpan.FromMinutes(4), ["up", "--dir", Local, "--base-port", $"{_port}", .. options]);

    private Task<ProcessResult> DownAsync() => HotStuffProcess.RunAsync("down", "--dir", Local);

    private async Task PostAsync(string owner, int port, string path, object body)
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        http.DefaultRequestHeaders.Authorization = new("Bearer", await File.ReadAllTextAsync($"{Local}/{owner}/node/api.token"));
        using var response = await http.PostAsJsonAsync(path, body);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }
}
