using System.Net;
using HotStuff.Crypto;
using HotStuff.Hosting;
using HotStuff.Offline;
using HotStuff.PrivateValues;
using HotStuff.Typed;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace HotStuff.Released.Tests;

/// <summary>Opens the folders in which two members ran a program with private values on 0.7.0.</summary>
/// <remarks>
/// Alpha shared the <c>old</c> values with beta, both restored the chain, and alpha shared the <c>new</c> ones, which no checkpoint has.
/// Each time, alpha erased one value, the rules another, and beta its copy of a third. One more is in no command, so its timer is pending.
/// Alpha was killed.
/// </remarks>
[Collection(StoredFiles.FixedPorts)]
[Trait("Run", "long")]
public sealed class StoredPrivateValueTests : IAsyncLifetime
{
    private static readonly string[] Owners = ["alpha", "beta"];

    private readonly TemporaryDirectory _files = new();
    private readonly List<WebApplication> _hosts = [];
    private readonly string _chain;

    public StoredPrivateValueTests() => _chain = _files.Extract("format-8/safe");

    [Fact]
    public void The_archive_passes_its_audit_with_the_same_results_checksums_and_checkpoint()
    {
        var audit = new AuditPlan($"{_chain}/genesis.json", [$"{NodeOf("alpha")}/archive"]) { ExportFile = $"{_chain}/commands" };

        var report = audit.Run(new DocumentSafe());

        Assert.Contains("certified checkpoint", report, StringComparison.Ordinal);
        Assert.Contains("equal their stored", report, StringComparison.Ordinal);
        StoredFiles.AssertExportIsExpected(_chain);
    }

    [Theory]
    [InlineData("data-private")]
    [InlineData("backup-private")]
    public void A_shelf_keeps_its_log_of_erasures_and_the_history_in_which_it_has_repeated_them(string directory)
    {
        var files = new DiskFiles(Assert.Single(Directory.GetDirectories($"{NodeOf("alpha")}/{directory}")));

        var shelf = files.Folders().Select(folder => new Shelf(files, folder, HostRuntime.Default)).Single(one => one.Names.Any());

        Assert.Equal(File.ReadAllLines($"{_chain}/erased.expected").Select(Guid.Parse).Order(), shelf.ErasedIds().Distinct().Order());
        Assert.NotEqual(0, Eraser.ReadHistory(shelf));
    }

    [Fact]
    public void A_host_accepts_only_its_recorded_issuer()
    {
        var issuers = new KnownIssuers(() => Genesis.Load($"{NodeOf("alpha")}/genesis.json"));

        Assert.NotNull(issuers.WhyNot("https://login.other.example"));
        Assert.Null(issuers.WhyNot("https://login.alpha.example"));
    }

    [Theory]
    [InlineData("backup-private")]
    [InlineData("data-private")]
    [Trait("Run", "long")]
    public async Task The_hosts_keep_their_values_erasures_and_tokens_although_both_have_lost_one_directory(string lost)
    {
        var token = await File.ReadAllTextAsync($"{NodeOf("alpha")}/api.token");
        foreach (var owner in Owners)
            Array.ForEach(Directory.GetDirectories($"{NodeOf(owner)}/{lost}"), folder => Directory.Delete(folder, recursive: true));

        _hosts.AddRange(Owners.Select(HostOf));
        await Task.WhenAll(_hosts.Select(host => host.StartAsync())).Soon();

        foreach (var round in (string[])["old", "new"])
            await AssertValuesAsync(round);
        using var http = new HttpClient { BaseAddress = new Uri(_hosts[0].Urls.Single()) };
        var anonymous = await Assert.ThrowsAsync<HttpRequestException>(() => http.GetStringAsync("/"));
        Assert.Equal(HttpStatusCode.Unauthorized, anonymous.StatusCode);
        http.DefaultRequestHeaders.Authorization = new("Bearer", token.Trim());
        Assert.Equal("alpha", await http.GetStringAsync("/"));
    }

    /// <inheritdoc/>
    public Task InitializeAsync() => Task.CompletedTask;

    /// <inheritdoc/>
    public async Task DisposeAsync()
    {
        await Task.WhenAll(_hosts.Select(host => host.StopAsync()));
        foreach (var host in _hosts)
            await host.DisposeAsync();
        _files.Dispose();
    }

    private static async Task AssertErasedAsync(PrivateValueClient values, PrivateValue value) =>
        Assert.True((await Assert.ThrowsAsync<RefusedException>(() => values.OpenAsync(value))).Is(PrivateValueProblem.ValueErased));

    private async Task AssertValuesAsync(string round)
    {
        var (alpha, beta) = (ValuesOf(_hosts[0]), ValuesOf(_hosts[1]));
        foreach (var values in (PrivateValueClient[])[alpha, beta])
        {
            Assert.Equal($"{round}-price", await values.OpenJsonAsync<string>(await GetAsync("price")));
            using var document = new StreamReader(await values.OpenAsync(await GetAsync("document")));
            Assert.Equal(string.Concat(Enumerable.Repeat(round, 20_000)), await document.ReadToEndAsync());
            await AssertErasedAsync(values, await GetAsync("erased"));
            await AssertErasedAsync(values, await GetAsync("shredded"));
        }

        var (price, returned) = (await GetAsync("price"), await GetAsync("returned"));
        Assert.Equal($"{round}-returned", await alpha.OpenJsonAsync<string>(returned));
        await AssertErasedAsync(beta, returned);
        Assert.Contains(price.Readers.Single(), (await alpha.GetStatusAsync(price)).Holders, StringComparer.Ordinal);
        Assert.Equal(price, await alpha.ShareJsonAsync($"{round}-price", ["beta"], request: $"{round}-price"));

        static PrivateValueClient ValuesOf(WebApplication host) => host.Services.GetRequiredService<PrivateValueClient>();

        Task<PrivateValue> GetAsync(string name) =>
            _hosts[0].Services.GetRequiredService<TypedClient>().ReadAsync(new GetDeposit($"{round}-{name}"));
    }

    // The provisioned grants and certificates last only ten years, so the host gets a longer grant, and no ports that need a certificate.
    private WebApplication HostOf(string owner)
    {
        var builder = WebApplication.CreateBuilder(new WebApplicationOptions
        {
            ContentRootPath = NodeOf(owner),
            Args =
            [
                "--hostBuilder:reloadConfigOnChange=false", "--environment=Production", "--urls=http://127.0.0.1:0",
                "--HotStuffPrivateValues:BackupDirectory=backup-private",
                "--HotStuff:Http:Enabled=false", "--HotStuff:Commands:Enabled=false",
                $"--HotStuffClient:ClientKeyFile={_chain}/{owner}.key", $"--HotStuffClient:GrantFile={_chain}/{owner}.grant",
            ],
        });
        builder.Logging.ClearProviders();
        builder.Services.AddTypedReplica<DocumentSafe>().AddPrivateValues();
        var host = builder.Build();
        host.UseApiToken();
        host.MapGet("/", () => owner);
        return host;
    }

    private string NodeOf(string owner) => $"{_chain}/{owner}/production/127.0.0.1/node";
}
