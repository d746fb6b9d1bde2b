using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using HotStuff.Crypto;
using Microsoft.AspNetCore.Http;

namespace HotStuff.Web.Tests;

/// <summary>Access control of the web server.</summary>
public sealed class AccessTests
{
    private const string Elsewhere = "192.0.2.7";

    private static readonly AccessToken Token = new(ServerUnderTest.Token);

    public static TheoryData<string, string> EverythingButHealth => new()
    {
        { "GET", "/" }, { "GET", "/api/v1/cluster" }, { "GET", "/api/v1/node" }, { "GET", "/api/v1/blocks" }, { "GET", "/api/v1/evidence" }, { "GET", "/api/v1/feed" },
        { "GET", "/metrics" }, { "GET", "/openapi.json" }, { "GET", "/kv/a" }, { "PUT", "/kv/a" }, { "DELETE", "/kv/a" }, { "POST", "/commands" }, { "GET", "/nowhere" },
        { "POST", "/healthz" }, { "GET", "/healthz/" + "x" },
    };

    [Theory]
    [MemberData(nameof(EverythingButHealth))]
    public void An_unauthenticated_caller_from_elsewhere_can_do_nothing_but_read_health(string method, string path)
    {
        Assert.Equal(403, Judge(Request(method, path, Elsewhere, Usual(path)), token: null).Status);
        Assert.Equal(401, Judge(Request(method, path, Elsewhere, Usual(path)), Token).Status);
        Assert.Equal(401, Judge(Request(method, path, "::ffff:" + Elsewhere, Usual(path)), Token).Status);
    }

    [Fact]
    public async Task Callers_on_a_non_loopback_address_of_the_machine_need_the_token_too()
    {
        // If the machine has only loopback addresses, a request with a proxy header stands in for a remote caller.
        var address = Addresses().FirstOrDefault();
        await using var server = await ServerUnderTest.StartAsync(new FakeGateway(), address ?? "127.0.0.1", withToken: true);
        (string, string)[] headers = address is null ? [("X-Forwarded-For", Elsewhere)] : [];

        foreach (var row in EverythingButHealth)
        {
            using var answer = await server.SendAsync(new HttpMethod((string)row[0]), (string)row[1], headers);
            Assert.Equal(HttpStatusCode.Unauthorized, answer.StatusCode);
        }

        foreach (var path in (string[])["/healthz", "/readyz"])
        {
            using var answer = await server.SendAsync(HttpMethod.Get, path, headers);
            Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        }

        using var shown = await server.SendAsync(HttpMethod.Get, "/api/v1/node", [("Authorization", $"Bearer {ServerUnderTest.Token}"), .. headers]);
        Assert.Equal(HttpStatusCode.OK, shown.StatusCode);
    }

    [Fact]
    public void A_caller_from_this_machine_may_read_the_status_under_its_names()
    {
        foreach (var name in (string[])["localhost", "127.0.0.1:8080", "[::1]:8080", "node.example"])
            Assert.True(Judge(Request("GET", "/api/v1/node", "127.0.0.1", Access.Usual, name), Token).IsAllowed);
        Assert.True(Judge(Request("GET", "/metrics", "::1", Access.Usual), token: null).IsAllowed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_gateway_needs_the_token_on_loopback_too_and_takes_no_cookie(bool isConfigured)
    {
        await using var server = await ServerUnderTest.StartAsync(new FakeGateway(), withToken: isConfigured);
        var token = server.Client.DefaultRequestHeaders.Authorization?.Parameter ?? ServerUnderTest.Token;
        server.Client.DefaultRequestHeaders.Authorization = null;

        foreach (var line in (string[])["GET /kv/a", "HEAD /kv/a", "GET /kv?key=a", "PUT /kv/a", "DELETE /kv/a", "POST /commands"])
        {
            var cookie = ("Cookie", $"hotstuff-r1={new AccessToken(token).Cookie}");
            using var answer = await server.SendAsync(new HttpMethod(line.Split(' ')[0]), line.Split(' ')[1], cookie);
            Assert.Equal((line, HttpStatusCode.Unauthorized), (line, answer.StatusCode));
        }

        foreach (var path in (string[])["/", "/healthz", "/metrics", "/api/v1/node"])
        {
            using var answer = await server.SendAsync(HttpMethod.Get, path);
            Assert.Equal((path, HttpStatusCode.OK), (path, answer.StatusCode));
        }

        using var shown = await server.SendAsync(HttpMethod.Get, "/kv/a?read=never", ("Authorization", $"Bearer {token}"));
        Assert.Equal(HttpStatusCode.BadRequest, shown.StatusCode);
    }

    [Fact]
    public void A_request_with_a_foreign_host_name_is_forbidden()
    {
        Assert.Equal(403, Judge(Request("GET", "/api/v1/node", "127.0.0.1", Access.Usual, "evil.example"), Token).Status);
        Assert.Equal(403, Judge(Request("GET", "/", "127.0.0.1", Access.Page, "evil.example"), Token).Status);
        Assert.Equal(403, Judge(Request("GET", "/", "127.0.0.1", Access.Page, ""), Token).Status);
    }

    [Theory]
    [InlineData("Forwarded", "for=192.0.2.7")]
    [InlineData("X-Forwarded-For", "192.0.2.7")]
    [InlineData("X-Real-IP", "127.0.0.1")]
    public void A_caller_behind_a_local_proxy_counts_as_remote(string header, string value)
    {
        var request = Request("GET", "/api/v1/node", "127.0.0.1", Access.Usual);
        request.Request.Headers[header] = value;

        Assert.Equal(401, Judge(request, Token).Status);
    }

    [Theory]
    [InlineData("Sec-Fetch-Site", "cross-site", 403)]
    [InlineData("Sec-Fetch-Site", "same-site", 403)]
    [InlineData("Sec-Fetch-Site", "same-origin", 0)]
    [InlineData("Sec-Fetch-Site", "none", 0)]
    [InlineData("Origin", "http://evil.example", 403)]
    [InlineData("Origin", "null", 403)]
    [InlineData("Origin", "http://localhost:9999", 403)]
    [InlineData("Origin", "http://localhost:8080", 0)]
    public void Cross_site_requests_are_rejected(string header, string value, int status)
    {
        foreach (var method in (string[])["GET", "PUT", "POST"])
        {
            var request = Request(method, "/kv/a", "127.0.0.1", Access.Usual, "localhost:8080");
            request.Request.Headers[header] = value;
            Assert.Equal(status, Judge(request, Token).Status);
        }
    }

    [Fact]
    public void A_link_on_another_site_leads_to_the_page()
    {
        var request = Request("GET", "/", "127.0.0.1", Access.Page);
        request.Request.Headers["Sec-Fetch-Site"] = "cross-site";

        Assert.True(Judge(request, token: null).IsAllowed);
    }

    [Fact]
    public void Only_the_exact_token_grants_access_from_any_address()
    {
        Assert.Equal(0, WithToken(ServerUnderTest.Token).Status);
        Assert.Equal(401, WithToken(ServerUnderTest.Token[..^1]).Status);
        Assert.Equal(401, WithToken("").Status);
        Assert.Equal(401, WithToken(Token.Cookie).Status);

        static AccessVerdict WithToken(string shown)
        {
            var request = Request("PUT", "/kv/a", Elsewhere, Access.Usual, "node.example");
            request.Request.Headers.Authorization = $"Bearer {shown}";
            return Judge(request, Token);
        }
    }

    [Fact]
    public void The_token_for_monitoring_does_not_open_the_gateway()
    {
        const string Monitoring = "token-of-the-monitoring";
        var rule = new AccessRule(Token, new AccessToken(Monitoring), "node.example", "hotstuff-r1");

        Assert.Equal((0, 401), (StatusOf(Monitoring, Access.Usual), StatusOf(Monitoring, Access.Gateway)));
        Assert.Equal((0, 0), (StatusOf(ServerUnderTest.Token, Access.Usual), StatusOf(ServerUnderTest.Token, Access.Gateway)));

        int StatusOf(string shown, Access access)
        {
            var request = Request("GET", "/any", Elsewhere, access, "node.example");
            request.Request.Headers.Authorization = $"Bearer {shown}";
            return rule.Judge(request).Status;
        }
    }

    [Fact]
    public void A_token_in_the_query_opens_only_the_page_and_its_events_and_sets_a_cookie()
    {
        Assert.True(Shown("/", Access.Page).GrantsCookie);
        Assert.True(Shown("/api/v1/feed", Access.Feed).GrantsCookie);
        Assert.Equal(401, Shown("/api/v1/node", Access.Usual).Status);

        static AccessVerdict Shown(string path, Access access)
        {
            var request = Request("GET", path, Elsewhere, access);
            request.Request.QueryString = new QueryString($"?token={ServerUnderTest.Token}");
            return Judge(request, Token);
        }
    }

    [Theory]
    [InlineData("?token=one+two%2Bthree+four")]
    [InlineData("?token=one%2Btwo%2Bthree%2Bfour")]
    public void A_token_with_plus_signs_may_be_pasted_into_an_address(string query)
    {
        var request = Request("GET", "/", Elsewhere, Access.Page);
        request.Request.QueryString = new QueryString(query);

        Assert.Equal(0, Judge(request, new AccessToken("one+two+three+four")).Status);
    }

    [Fact]
    public void The_cookie_allows_reads_and_not_writes()
    {
        Assert.Equal(0, WithCookie("GET", Token.Cookie).Status);
        Assert.Equal(401, WithCookie("PUT", Token.Cookie).Status);
        Assert.Equal(401, WithCookie("GET", ServerUnderTest.Token).Status);

        static AccessVerdict WithCookie(string method, string value)
        {
            var request = Request(method, "/api/v1/node", Elsewhere, Access.Usual);
            request.Request.Headers.Cookie = $"hotstuff-r1={value}";
            return Judge(request, Token);
        }
    }

    [Fact]
    public async Task The_cookie_is_SameSite_and_HttpOnly()
    {
        await using var server = await ServerUnderTest.StartAsync(withToken: true);

        using var page = await server.SendAsync(HttpMethod.Get, $"/?token={ServerUnderTest.Token}", ("X-Forwarded-For", Elsewhere));
        var cookie = Assert.Single(page.Headers.GetValues("Set-Cookie"));
        using var api = await server.SendAsync(HttpMethod.Get, "/api/v1/node", ("X-Forwarded-For", Elsewhere), ("Cookie", cookie.Split(';')[0]));

        Assert.Equal(HttpStatusCode.OK, page.StatusCode);
        Assert.EndsWith("; path=/; samesite=strict; httponly", cookie, StringComparison.Ordinal);
        Assert.DoesNotContain(ServerUnderTest.Token, cookie, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, api.StatusCode);
    }

    [PlatformFact(Needs.Unix)]
    public void A_token_file_that_others_may_read_is_rejected()
    {
        var open = ServerUnderTest.WriteToken(mode: UnixFileMode.UserRead | UnixFileMode.GroupRead);
        try
        {
            Assert.Contains("chmod 600", Problem(open), StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(open);
        }
    }

    [Fact]
    public void An_invalid_token_file_gives_a_one_line_error()
    {
        var brief = ServerUnderTest.WriteToken("short");
        try
        {
            Assert.Contains("16 to 1024", Problem(brief), StringComparison.Ordinal);
            Assert.Contains("there is no such file", Problem(brief + ".none"), StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(brief);
        }
    }

    private static string Problem(string file) => Assert.Throws<ConfigurationProblemException>(() => AccessToken.Load(file)).Message;

    private static Access Usual(string path) => path switch
    {
        "/" => Access.Page,
        "/api/v1/feed" => Access.Feed,
        "/healthz" => Access.Health,
        _ => Access.Usual,
    };

    private static AccessVerdict Judge(HttpContext context, AccessToken? token) => new AccessRule(token, null, "node.example", "hotstuff-r1").Judge(context);

    private static DefaultHttpContext Request(string method, string path, string from, Access access, string name = "localhost")
    {
        var context = new DefaultHttpContext();
        context.Request.Method = method;
        context.Request.Scheme = "http";
        context.Request.Path = path;
        context.Request.Host = new HostString(name);
        context.Connection.RemoteIpAddress = IPAddress.Parse(from);
        context.SetEndpoint(new Endpoint(requestDelegate: null, new EndpointMetadataCollection(access), path));
        return context;
    }

    private static IEnumerable<string> Addresses() => NetworkInterface.GetAllNetworkInterfaces()
        .Where(card => card.OperationalStatus == OperationalStatus.Up)
        .SelectMany(card => card.GetIPProperties().UnicastAddresses)
        .Select(unicast => unicast.Address)
        .Where(address => address.AddressFamily == AddressFamily.InterNetwork && !IPAddress.IsLoopback(address))
        .Select(address => address.ToString());
}
