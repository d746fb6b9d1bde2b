using System.Net;
using System.Text.Json;
using HotStuff.Cluster;
using HotStuff.Consensus;

namespace HotStuff.Web.Tests;

/// <summary>The API for reading a node's state.</summary>
[Trait("Run", "long")]
public sealed class ApiTests
{
    [Fact]
    public async Task The_cluster_is_described_as_the_page_expects()
    {
        await using var server = await ServerUnderTest.StartAsync();

        var cluster = await server.Client.GetFromJsonAsync<JsonElement>("/api/v1/cluster");

        Assert.Equal(
            """{"chain":"fake","protocol":"hotstuff2","signatures":"ed25519","leaders":"round-robin","self":1,"n":4,"f":1,"quorum":3,"replicas":[""",
            cluster.GetRawText()[..(cluster.GetRawText().IndexOf('[', StringComparison.Ordinal) + 1)]);
        Assert.Equal(
            """{"id":3,"host":"127.0.0.1","ports":{"ops":23003,"consensus":23103,"client":23203,"http":23303,"command":23403},"member":null}""",
            cluster.GetProperty("replicas")[3].GetRawText());
    }

    [Fact]
    public async Task The_node_is_described_as_the_page_expects()
    {
        await using var server = await ServerUnderTest.StartAsync();
        server.Node.Report = SampleNode.WithPeers(server.Node.Report!, [2, 3]) with
        {
            Silences = new Dictionary<ReplicaId, TimeSpan> { [default] = TimeSpan.FromSeconds(75) },
            Responses = null,
        };
        server.Node.Counters.Refused(Refusal.OldView);
        server.Node.Counters.Requests!.Add(1, StateMachine.RequestOutcome.NotUnderstood, TimeSpan.Zero);

        var node = await server.Client.GetStringAsync("/api/v1/node");

        Assert.Equal(
            """{"id":1,"name":"r1","view":12,"leader":3,"height":8,"committed":9,"lockedView":10,"highQcView":11,"peers":2,"pending":5,"timeouts":2,"commands":70,"blocks":7"""
            + ""","version":"1.2.3","uptimeS":61,"cpuS":1.5,"rssMb":100,"checkpoint":0,"oldest":0,"evidence":0,"paused":false,"ready":true,"members":[],"refusals":{"oldView":1},"""
            + """
              "epoch":0,"rulesVersion":1,"latestRulesVersion":1,"health":{"verdict":"degraded","headline":"Degraded","commits":true,
              "text":"commands commit, but one more fault can halt the chain",
              "nextStep":"tell the members of the faulty replicas, and keep the other replicas running","tolerates":0,"replicas":[
              {"id":0,"name":"r0","state":"disconnected","silentS":75,"slow":false,"findings":[{"code":"disconnected","text":"not connected",
              "nextStep":"ask the member to check the process, its log and the network","failsReadiness":true}]},
              {"id":1,"name":"r1","state":"working","silentS":null,"slow":false,"findings":[]},
              {"id":2,"name":"r2","state":"working","silentS":null,"slow":false,"findings":[]},
              {"id":3,"name":"r3","state":"working","silentS":null,"slow":false,"findings":[]}
              ],"problem":null,"findings":[]},"service":{"name":"Ledger","requests":{"Pay1":{"notUnderstood":1}}}}
              """.ReplaceLineEndings(""),
            node);
    }

    [Fact]
    public async Task Blocks_come_newest_first_and_as_many_as_wanted()
    {
        await using var server = await ServerUnderTest.StartAsync();

        var blocks = await server.Client.GetFromJsonAsync<JsonElement>("/api/v1/blocks?n=2");

        Assert.Equal(2, blocks.GetArrayLength());
        var id = string.Concat(Enumerable.Repeat("0b", 32));
        var parent = string.Concat(Enumerable.Repeat("0a", 32));
        Assert.Equal(
            $$"""{"id":"{{id}}","parent":"{{parent}}","height":11,"view":11,"proposer":2,"commands":100,"bytes":2048,"state":"certified"}""", blocks[0].GetRawText());
        Assert.Equal(3, (await server.Client.GetFromJsonAsync<JsonElement>("/api/v1/blocks")).GetArrayLength());
    }

    [Theory]
    [InlineData("GET", "/api/v1/blocks?n=0", 400, "n is 0; allowed: 1 to 1000")]
    [InlineData("GET", "/api/v1/blocks?n=1001", 400, "n is 1001; allowed: 1 to 1000")]
    [InlineData("GET", "/api/v1/blocks?n=many", 400, "n is 'many'; allowed: 1 to 1000")]
    [InlineData("GET", "/api/v1/blocks?n=9999999999", 400, "n is '9999999999'; allowed: 1 to 1000")]
    [InlineData("GET", "/api/v1/block", 404, "there is no such route; /openapi.json lists the routes")]
    [InlineData("DELETE", "/api/v1/blocks", 405, "this route allows only GET")]
    public async Task A_wrong_request_gets_problem_details_that_say_what_is_allowed(string method, string path, int status, string detail)
    {
        await using var server = await ServerUnderTest.StartAsync();

        using var answer = await server.SendAsync(new HttpMethod(method), path);

        Assert.Equal(status, (int)answer.StatusCode);
        Assert.Equal("application/problem+json", answer.Content.Headers.ContentType?.MediaType);
        Assert.Equal(detail, (await answer.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("detail").GetString());
    }

    [Fact]
    public async Task Evidence_names_the_culprit_and_the_offence()
    {
        await using var server = await ServerUnderTest.StartAsync();
        server.Node.Evidence = [new DoubleProcess(new ReplicaId(2), 1, 2)];

        Assert.Equal(
            """[{"culprit":2,"view":0,"kind":"doubleProcess","text":"two processes at once use the key of r2"}]""",
            await server.Client.GetStringAsync("/api/v1/evidence"));
    }

    [Fact]
    public async Task Health_is_good_until_the_node_has_ended()
    {
        await using var server = await ServerUnderTest.StartAsync();
        var system = server.Node.StartOwnSystem();

        Assert.Equal("""{"status":"ok","replica":1,"reason":null}""", await server.Client.GetStringAsync("/healthz"));
        await system.Terminate();
        using var after = await server.SendAsync(HttpMethod.Get, "/healthz");

        Assert.Equal(HttpStatusCode.ServiceUnavailable, after.StatusCode);
    }

    [Fact]
    public async Task A_paused_replica_is_not_ready_and_says_why()
    {
        await using var server = await ServerUnderTest.StartAsync();
        Assert.Equal("""{"status":"ready","replica":1,"reason":null}""", await server.Client.GetStringAsync("/readyz"));

        server.Node.Pause();
        using var answer = await server.SendAsync(HttpMethod.Get, "/readyz");

        Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);
        Assert.StartsWith(
            """{"status":"notReady","replica":1,"reason":"an operator paused it","findings":[{"code":"paused",""",
            await answer.Content.ReadAsStringAsync(),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Concurrent_requests_share_one_cached_report_of_the_replica()
    {
        await using var node = SampleNode.Create();
        var time = new ManualTime();
        var observer = new NodeObserver(node, time);

        await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => observer.ReportAsync()));
        var before = node.TimesAsked;
        time.Advance(TimeSpan.FromMilliseconds(200));
        await observer.ReportAsync();

        Assert.Equal((1, 2), (before, node.TimesAsked));
    }

    [Fact]
    public async Task An_unresponsive_replica_gives_problem_details_after_a_timeout()
    {
        var time = new ManualTime();
        await using var server = await ServerUnderTest.StartAsync(time: time);
        server.Node.Report = null;

        using var answer = await server.WaitInVainAsync(time, HttpMethod.Get, "/api/v1/node");

        Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);
        Assert.Contains("the replica does not answer", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_page_is_served_with_security_and_cache_headers()
    {
        await using var server = await ServerUnderTest.StartAsync();

        using var page = await server.SendAsync(HttpMethod.Get, "/");
        using var again = await server.SendAsync(HttpMethod.Get, "/", ("If-None-Match", page.Headers.ETag!.ToString()));

        Assert.Equal("text/html; charset=utf-8", page.Content.Headers.ContentType?.ToString());
        Assert.Equal("no-cache", page.Headers.CacheControl?.ToString());
        Assert.StartsWith("default-src 'self';", Assert.Single(page.Headers.GetValues("Content-Security-Policy")), StringComparison.Ordinal);
        Assert.Equal("nosniff", Assert.Single(page.Headers.GetValues("X-Content-Type-Options")));
        Assert.False(page.Headers.Contains("Server"));
        Assert.Equal(HttpStatusCode.NotModified, again.StatusCode);
    }

    [Theory]
    [InlineData("/../WebServer.cs")]
    [InlineData("/%2e%2e/index.html")]
    [InlineData("/..%2findex.html")]
    [InlineData("/page/index.html")]
    [InlineData("//etc/passwd")]
    public async Task No_path_leads_to_anything_but_the_page(string path)
    {
        await using var server = await ServerUnderTest.StartAsync();
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(server.Client.BaseAddress!.GetLeftPart(UriPartial.Authority) + path, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true }));

        using var answer = await server.Client.SendAsync(request);

        Assert.Equal(HttpStatusCode.NotFound, answer.StatusCode);
    }

    [Fact]
    public async Task A_port_in_use_gives_a_one_line_error()
    {
        await using var server = await ServerUnderTest.StartAsync();
        var port = server.Client.BaseAddress!.Port;

        var problem = await Assert.ThrowsAsync<SettingsException>(() => WebServer.StartAsync(new HttpSettings(true, "127.0.0.1", port, false, null), server.Node));

        Assert.StartsWith($"hotstuff.http.port: 127.0.0.1:{port} cannot be listened on: ", problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_host_that_does_not_exist_gives_a_one_line_error()
    {
        await using var node = SampleNode.Create();

        var problem = await Assert.ThrowsAsync<SettingsException>(() => WebServer.StartAsync(new HttpSettings(true, "no-such-host.invalid", 23_999, false, null), node));

        Assert.StartsWith("hotstuff.http.host: no-such-host.invalid:23999 cannot be listened on: ", problem.Message, StringComparison.Ordinal);
    }
}
