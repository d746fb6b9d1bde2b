using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using HotStuff.Crypto;

namespace HotStuff.Web.Tests;

/// <summary>Commands over HTTP.</summary>
[Trait("Run", "long")]
public sealed class GatewayTests
{
    [Fact]
    public async Task A_value_is_put_read_in_both_ways_and_deleted()
    {
        await using var server = await ServerUnderTest.StartAsync(new FakeGateway());

        using var put = await server.SendAsync(HttpMethod.Put, "/kv/colour", "green"u8.ToArray());
        using var got = await server.SendAsync(HttpMethod.Get, "/kv/colour");
        using var stale = await server.SendAsync(HttpMethod.Get, "/kv/colour?read=stale");
        using var deleted = await server.SendAsync(HttpMethod.Delete, "/kv/colour");
        using var gone = await server.SendAsync(HttpMethod.Get, "/kv/colour");

        Assert.Equal(HttpStatusCode.Created, put.StatusCode);
        Assert.Equal("2", Assert.Single(put.Headers.GetValues("X-HotStuff-Replies")));
        Assert.Equal("green", await got.Content.ReadAsStringAsync());
        Assert.Equal("green", await stale.Content.ReadAsStringAsync());
        Assert.Equal("8", Assert.Single(stale.Headers.GetValues("X-HotStuff-Height")));
        Assert.Equal(HttpStatusCode.NoContent, deleted.StatusCode);
        Assert.Equal(HttpStatusCode.NotFound, gone.StatusCode);
        Assert.Equal("the key has no value", await DetailAsync(gone));
    }

    [Fact]
    public async Task A_PUT_returns_201_for_a_new_key_and_204_for_an_existing_one()
    {
        await using var server = await ServerUnderTest.StartAsync(new FakeGateway());
        foreach (var key in (string[])["a", new string('k', KeyValueCommand.MaxKeyBytes)])
        {
            using var created = await server.SendAsync(HttpMethod.Put, $"/kv/{key}", [1]);
            using var replaced = await server.SendAsync(HttpMethod.Put, $"/kv/{key}", [2]);
            Assert.Equal((HttpStatusCode.Created, HttpStatusCode.NoContent), (created.StatusCode, replaced.StatusCode));
            Assert.Equal([2], await server.Client.GetByteArrayAsync($"/kv/{key}"));
        }
    }

    [Theory]
    [InlineData("/kv/a?receipt=true", HttpStatusCode.NotImplemented)]
    [InlineData("/kv/a?read=proven", HttpStatusCode.ServiceUnavailable)]
    [InlineData("/kv/a?receipt=true&sinceEpoch=-1", HttpStatusCode.BadRequest)]
    [InlineData("/kv/a?receipt=yes", HttpStatusCode.BadRequest)]
    [InlineData("/kv/a?read=stale&receipt=true", HttpStatusCode.BadRequest)]
    public async Task Where_there_are_no_receipts_or_proofs_the_answer_says_so(string path, HttpStatusCode expected)
    {
        await using var server = await ServerUnderTest.StartAsync(new FakeGateway());

        using var answer = await server.SendAsync(HttpMethod.Get, path);

        Assert.Equal(expected, answer.StatusCode);
    }

    [Fact]
    public async Task A_key_with_a_zero_byte_is_passed_in_the_query_string()
    {
        await using var server = await ServerUnderTest.StartAsync(new FakeGateway());

        using var put = await server.SendAsync(HttpMethod.Put, "/kv?key=a%00b", [1]);

        Assert.Equal(HttpStatusCode.Created, put.StatusCode);
        Assert.Equal([1], await server.Client.GetByteArrayAsync("/kv?read=stale&key=a%00b"));
    }

    [Fact]
    public async Task A_command_is_passed_on_as_it_is()
    {
        await using var gateway = new FakeGateway();
        await using var server = await ServerUnderTest.StartAsync(gateway);
        var command = KeyValueCommand.Increment("visits"u8, 3);

        using var request = new HttpRequestMessage(HttpMethod.Post, "/commands") { Content = new ByteArrayContent(command) };
        // As curl does.
        request.Content.Headers.ContentType = new("application/x-www-form-urlencoded");
        using var answer = await server.Client.SendAsync(request);

        Assert.Equal(command, gateway.Last);
        var result = KeyValueResult.TryRead(await answer.Content.ReadAsByteArrayAsync());
        Assert.Equal("3", Encoding.UTF8.GetString(result!.Value.Span));
    }

    [Theory]
    [InlineData("/kv/a", "61")]
    [InlineData("/kv/a/b", "612f62")]
    [InlineData("/kv/a%2fb", "612f62")]
    [InlineData("/kv/%00%FF", "00ff")]
    [InlineData("/kv/a+b?read=stale", "612b62")]
    [InlineData("/kv/%252F", "253246")]
    [InlineData("/kv?key=%00", "00")]
    [InlineData("/kv/?read=stale&key=a%2fb", "612f62")]
    [InlineData("/kv/a?key=b", "61")]
    [InlineData("/kv?key=", null)]
    [InlineData("/kv", null)]
    [InlineData("/kv/", null)]
    [InlineData("/kv/%", null)]
    [InlineData("/kv/%2", null)]
    [InlineData("/kv/%zz", null)]
    [InlineData("/kv/a+%2b", "612b2b")]
    [InlineData("/kv/%u0041", null)]
    [InlineData("/KV/a", null)]
    [InlineData("http://localhost/kv/a", null)]
    public void A_key_may_contain_any_bytes(string target, string? key) =>
        Assert.Equal(key, KeyPath.TryRead(target) is { } bytes ? Convert.ToHexStringLower(bytes) : null);

    [Fact]
    public void An_oversized_key_is_rejected()
    {
        Assert.NotNull(KeyPath.TryRead("/kv/" + new string('a', KeyValueCommand.MaxKeyBytes)));
        Assert.Null(KeyPath.TryRead("/kv/" + new string('a', KeyValueCommand.MaxKeyBytes + 1)));
    }

    [Theory]
    [InlineData("/kv/", "is not a key")]
    [InlineData("/KV/a", "is not a key")]
    [InlineData("/kv/a?read=dirty", "allowed: linearizable, stale")]
    public async Task A_bad_request_gets_problem_details(string path, string detail)
    {
        await using var server = await ServerUnderTest.StartAsync(new FakeGateway());

        using var answer = await server.SendAsync(HttpMethod.Get, path);

        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.Contains(detail, await DetailAsync(answer), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_oversized_body_is_rejected_with_or_without_a_content_length()
    {
        await using var server = await ServerUnderTest.StartAsync(new FakeGateway());
        // The genesis file allows 2000 bytes, with 1 for the operation, 1 for the key's length and 1 for the key.
        using var fits = await server.SendAsync(HttpMethod.Put, "/kv/a", new byte[1997]);
        using var over = await server.SendAsync(HttpMethod.Put, "/kv/a", new byte[1998]);
        using var chunked = new HttpRequestMessage(HttpMethod.Post, "/commands") { Content = new StreamContent(new MemoryStream(new byte[2001])) };
        chunked.Headers.TransferEncodingChunked = true;
        using var command = await server.Client.SendAsync(chunked);

        Assert.Equal(HttpStatusCode.Created, fits.StatusCode);
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, over.StatusCode);
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, command.StatusCode);
    }

    [Fact]
    public async Task A_value_may_be_as_long_as_the_current_epoch_allows()
    {
        await using var server = await ServerUnderTest.StartAsync(new FakeGateway());
        using var before = await server.SendAsync(HttpMethod.Put, "/kv/a", new byte[200_000]);
        var present = server.Node.Configuration;
        server.Node.Configuration = NextEpoch.Draft(present, limits: present.Limits with { MaxCommandBytes = 200_003 }).Configuration;
        using var fits = await server.SendAsync(HttpMethod.Put, "/kv/a", new byte[200_000]);
        using var over = await server.SendAsync(HttpMethod.Put, "/kv/a", new byte[200_001]);

        HttpStatusCode[] expected = [HttpStatusCode.RequestEntityTooLarge, HttpStatusCode.Created, HttpStatusCode.RequestEntityTooLarge];
        Assert.Equal(expected, new[] { before, fits, over }.Select(answer => answer.StatusCode));
    }

    [Theory]
    [InlineData(65_533, "201")]
    [InlineData(65_534, "413")]
    public async Task The_framing_of_chunks_does_not_count_towards_the_limit(int bytes, string status)
    {
        await using var server = await ServerUnderTest.StartAsync(new FakeGateway());
        var present = server.Node.Configuration;
        server.Node.Configuration = NextEpoch.Draft(present, limits: present.Limits with { MaxCommandBytes = 65_536 }).Configuration;
        var address = server.Client.BaseAddress!;
        using var connection = new TcpClient(address.Host, address.Port);
        using var response = new StreamReader(connection.GetStream());
        var chunks = string.Concat(Enumerable.Repeat("1\r\nx\r\n", bytes));

        await connection.GetStream().WriteAsync(Encoding.ASCII.GetBytes(
            $"PUT /kv/a HTTP/1.1\r\nHost: {address.Authority}\r\nAuthorization: {server.Client.DefaultRequestHeaders.Authorization}\r\n"
            + $"Transfer-Encoding: chunked\r\n\r\n{chunks}0\r\n\r\n"));

        Assert.StartsWith($"HTTP/1.1 {status} ", await response.ReadLineAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_body_without_a_length_is_rejected_also_beyond_the_read_limit_of_the_server()
    {
        await using var server = await ServerUnderTest.StartAsync(new FakeGateway());
        using var request = new HttpRequestMessage(HttpMethod.Put, "/kv/a");
        request.Content = new StreamContent(new MemoryStream(new byte[200_000]));
        request.Headers.TransferEncodingChunked = true;

        using var answer = await server.Client.SendAsync(request);

        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, answer.StatusCode);
    }

    [Theory]
    [InlineData(ClientFailure.Overloaded, 503)]
    [InlineData(ClientFailure.CommandTooLarge, 413)]
    [InlineData(ClientFailure.TimedOut, 504)]
    [InlineData(ClientFailure.NoQuorumReachable, 503)]
    [InlineData(ClientFailure.SessionExpired, 503)]
    [InlineData(ClientFailure.ResultForgotten, 500)]
    public async Task A_failure_returns_problem_details_with_the_reason(ClientFailure failure, int status)
    {
        await using var server = await ServerUnderTest.StartAsync(new FakeGateway { Failure = failure });

        using var answer = await server.SendAsync(HttpMethod.Put, "/kv/a", [1]);

        Assert.Equal(status, (int)answer.StatusCode);
        Assert.Equal("application/problem+json", answer.Content.Headers.ContentType?.MediaType);
        Assert.Null(answer.Headers.RetryAfter);
        Assert.NotEmpty(await DetailAsync(answer));
    }

    [Fact]
    public async Task No_failure_after_which_the_command_may_have_run_is_a_4xx()
    {
        await using var gateway = new FakeGateway();
        await using var server = await ServerUnderTest.StartAsync(gateway);
        foreach (var failure in Enum.GetValues<ClientFailure>().Except([ClientFailure.None]))
        {
            gateway.Failure = failure;
            var mayHaveRun = new HotStuffClientException(failure, "").MayHaveRun;

            using var answer = await server.SendAsync(HttpMethod.Post, "/commands", [1]);

            Assert.InRange((int)answer.StatusCode, mayHaveRun ? 500 : 400, 599);
            var problem = JsonElement.Parse(await answer.Content.ReadAsStringAsync());
            Assert.Equal($"{failure} {mayHaveRun}", $"{problem.GetProperty("code")} {problem.GetProperty("mayHaveRun")}");
        }
    }

    [Fact]
    public async Task A_result_that_was_forgotten_never_looks_like_an_empty_one()
    {
        await using var server = await ServerUnderTest.StartAsync(new FakeGateway { Status = CommandStatus.ResultForgotten });

        using var put = await server.SendAsync(HttpMethod.Put, "/kv/a", [1]);
        using var command = await server.SendAsync(HttpMethod.Post, "/commands", [1]);

        Assert.Equal((HttpStatusCode.InternalServerError, HttpStatusCode.InternalServerError), (put.StatusCode, command.StatusCode));
        Assert.Contains("was executed", await DetailAsync(put), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_gateway_routes_exist_only_when_enabled()
    {
        await using var server = await ServerUnderTest.StartAsync(gateway: null);

        using var answer = await server.SendAsync(HttpMethod.Put, "/kv/a", [1]);

        Assert.Equal(HttpStatusCode.NotFound, answer.StatusCode);
        Assert.Equal("commands are disabled here: hotstuff.http.gateway is off", await DetailAsync(answer));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task The_OpenAPI_document_has_every_route()
    {
        await using var server = await ServerUnderTest.StartAsync(new FakeGateway());

        var description = JsonElement.Parse(await server.Client.GetStringAsync("/openapi.json"));

        Assert.Equal(
            [
                "get /api/v1/blocks", "get /api/v1/cluster", "get /api/v1/evidence", "get /api/v1/feed", "get /api/v1/node", "post /commands", "get /healthz",
                "delete /kv/{key}", "get /kv/{key}", "put /kv/{key}", "get /readyz",
            ],
            description.GetProperty("paths").EnumerateObject().OrderBy(path => path.Name, StringComparer.Ordinal)
                .SelectMany(path => path.Value.EnumerateObject().OrderBy(method => method.Name, StringComparer.Ordinal).Select(method => $"{method.Name} {path.Name}")));
        Assert.StartsWith("3.1.", description.GetProperty("openapi").GetString(), StringComparison.Ordinal);
        var schemes = description.GetProperty("components").GetProperty("securitySchemes");
        Assert.Equal("bearer", schemes.GetProperty("token").GetProperty("scheme").GetString());
        Assert.Equal(2, description.GetProperty("security").GetArrayLength());
        Assert.True(description.GetProperty("paths").GetProperty("/kv/{key}").GetProperty("put").GetProperty("responses").TryGetProperty("503", out _));
    }

    [Fact]
    public async Task The_OpenAPI_document_lists_every_status_value()
    {
        await using var server = await ServerUnderTest.StartAsync();

        var status = JsonElement.Parse(await server.Client.GetStringAsync("/api/v1/node"));
        var schema = JsonElement.Parse(await server.Client.GetStringAsync("/openapi.json"))
            .GetProperty("components").GetProperty("schemas").GetProperty("NodeDescription");

        Assert.Equal(status.EnumerateObject().Select(key =>
            key.Name), schema.GetProperty("required").EnumerateArray().Select(key => key.GetString()));
        Assert.Equal(["service"], schema.GetProperty("properties").EnumerateObject()
            .Where(key => key.Value.GetRawText().Contains("\"null\"", StringComparison.Ordinal)).Select(key => key.Name));
    }

    private static async Task<string> DetailAsync(HttpResponseMessage answer) =>
        JsonElement.Parse(await answer.Content.ReadAsStringAsync()).GetProperty("detail").GetString()!;
}
