using System.Security.Claims;
using HotStuff.Crypto;
using HotStuff.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using static HotStuff.Typed.Tests.UsersHost;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class EndUserTests
{
    private const string Entra = """ "iss":"https://login.microsoftonline.com/9188040d/v2.0","tid":"9188040d","ver":"2.0","azp":"shop-web" """;
    private const string Keycloak = """ "iss":"https://sso.example/realms/alpha","typ":"Bearer","realm_access":{"roles":["user"]} """;
    private const string Duende = """ "iss":"https://identity.example","scope":["shop"] """;

    private static readonly string[] Ways = ["route", "guests", "WebSockets", "ServerSentEvents", "LongPolling"];
    private static readonly string Ann = TokenOf("""{"iss":"staff","sub":"ann","employee":"7"}""");
    private static readonly string Bob = TokenOf("""{"iss":"staff","sub":"bob"}""");
    private static readonly string OtherAnn = TokenOf("""{"iss":"customers","sub":"ann","employee":"7"}""");

    public static TheoryData<string> AllWays => [.. Ways];

    [Theory]
    [InlineData(Entra, """ "sub":"AAAq9","oid":"1f0c","name":"Ann Lee","scp":"shop" """, "AAAq9", """ "sub":"77b2","oid":"77b2","idtyp":"app" """, "77b2")]
    [InlineData(Keycloak, """ "sub":"5e1d","azp":"web","sid":"c3","preferred_username":"ann" """, "5e1d",
        """ "sub":"a8f0","client_id":"billing","preferred_username":"service-account-billing" """, "a8f0")]
    [InlineData(Duende, """ "sub":"billing","client_id":"billing","auth_time":1 """, "billing", """ "client_id":"billing" """, "client_id=billing")]
    [Trait("Run", "long")]
    public async Task People_and_machines_have_their_own_names_and_keys_on_every_way_in(
        string provider, string person, string personName, string machine, string machineName)
    {
        await using var host = await StartAsync();

        foreach (var way in Ways)
        {
            Assert.Equal((way, $"1 developer/{personName}"), (way, await host.SignAsync(TokenOf($"{{{provider},{person}}}"), way, "order-17")));
            Assert.Equal((way, $"2 developer/{machineName}"), (way, await host.SignAsync(TokenOf($"{{{provider},{machine}}}"), way, "order-17")));
        }
    }

    [Theory]
    [MemberData(nameof(AllWays))]
    public async Task A_caller_can_neither_name_another_user_nor_stay_anonymous_nor_misspell_a_property(string way)
    {
        await using var host = await StartAsync();

        Assert.Equal(Refused, await host.SignAsync(Bob, way, json: """{"text":"hello","user":"ann"}"""));
        Assert.Equal(Refused, await host.SignAsync(Bob, way, json: """{"text":"hello","txet":"hello"}"""));
        Assert.Equal(Refused, await host.SignAsync(token: null, way));
        Assert.Equal("1 developer/bob", await host.SignAsync(Bob, way));
    }

    [Theory]
    [InlineData(""" "azp":"web","sid":"c3","unique_name":"Ann Lee" """, "sid")]
    [InlineData(""" "client_id":"web","user_name":"ann" """, "user_name")]
    [InlineData(""" "client_id":"web","uid":"ann" """, "uid")]
    [InlineData(""" "sub":"client_id=billing" """, "nameidentifier")]
    [InlineData(""" "sub":" " """, "nameidentifier")]
    public async Task A_token_that_identifies_nobody_is_refused_and_the_log_names_its_claims_once(string claims, string type)
    {
        await using var host = await StartAsync();

        Assert.Equal(Refused, await host.SignAsync(TokenOf($"{{{Duende},{claims}}}")));
        Assert.Equal(Refused, await host.SignAsync(TokenOf($"{{{Duende},{claims}}}")));

        Assert.Contains(type, Assert.Single(host.Refusals), StringComparison.Ordinal);
    }

    [Fact]
    public async Task One_function_gives_the_name_and_the_keys_and_a_user_without_a_name_is_refused()
    {
        await using var host = await StartAsync(builder => builder.Services.AddEndUsers(user => user.FindFirst("employee")?.Value.Trim()));

        Assert.Equal("1 developer/7", await host.SignAsync(Ann, key: "order-17"));
        Assert.Equal("1 developer/7", await host.SignAsync(TokenOf("""{"iss":"staff","employee":"7"}"""), key: "order-17"));
        Assert.Equal("2 developer/8", await host.SignAsync(TokenOf("""{"iss":"staff","sub":"ann","employee":"8"}"""), key: "order-17"));
        Assert.Equal(Refused, await host.SignAsync(Bob));
        Assert.Equal(Refused, await host.SignAsync(OtherAnn));
        Assert.Equal(Refused, await host.SignAsync(TokenOf("""{"iss":"customers","sub":"eve","employee":" 7"}""")));
    }

    [Fact]
    public async Task A_second_issuer_needs_a_function_that_includes_it()
    {
        await using var plain = await StartAsync();
        await using var both = await StartAsync(builder => builder.Services.AddEndUsers(
            user => user.FindFirst(ClaimTypes.NameIdentifier) is { } id ? $"{id.Issuer} {id.Value}" : null));

        Assert.Equal(("1 developer/ann", Refused), (await plain.SignAsync(Ann), await plain.SignAsync(OtherAnn)));
        Assert.Contains("'customers'", Assert.Single(plain.Refusals), StringComparison.Ordinal);
        Assert.Equal(("1 developer/staff ann", "2 developer/customers ann"), (await both.SignAsync(Ann, key: "a"), await both.SignAsync(OtherAnn, key: "a")));
    }

    [Fact]
    public void A_host_keeps_its_issuer_across_a_restart_until_its_operator_adds_another()
    {
        using var chain = new Hosting.Tests.Support.TestChain();
        chain.Genesis.Save(chain.File("own.json"));
        var (genesis, file) = (Genesis.Load(chain.File("own.json")), chain.File($"chain-{chain.Genesis.ChainId}.issuers"));
        Assert.Null(new KnownIssuers(() => genesis).WhyNot("staff"));

        var restarted = new KnownIssuers(() => genesis);
        Assert.Contains(file, restarted.WhyNot("customers"), StringComparison.Ordinal);
        File.AppendAllText(file, "customers \r\n");
        Assert.Null(restarted.WhyNot("customers"));
        File.AppendAllText(file, "*");
        Assert.Null(restarted.WhyNot("partners"));

        File.Delete(file);
        Directory.CreateDirectory(file);
        Assert.Contains("cannot be kept", new KnownIssuers(() => genesis).WhyNot("staff"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Code_outside_a_request_must_name_its_user()
    {
        var (ended, later) = (new TaskCompletionSource(), new TaskCompletionSource<Task<string>>());
        await using var host = await StartAsync(map: app => app.MapPost("/later", (TypedClient book) => later.SetResult(LaterAsync(book))));
        var shared = new Sign("hello");

        await Assert.ThrowsAsync<InvalidOperationException>(() => host.Client.SendAsync(new Sign("hello", "ann")));
        await Assert.ThrowsAsync<InvalidOperationException>(() => host.Client.QueryAsync(new Whoami()));
        Assert.Equal("1 developer/import", await host.Client.ForUser("import").SendAsync(shared));
        Assert.Equal("2 developer", await host.Client.ForUser(null).SendAsync(shared));
        Assert.Equal("by developer/ann", await host.Client.ForUser(new ClaimsPrincipal(new ClaimsIdentity([new("sub", "ann")], "test"))).ReadAsync(new Whoami()));
        Assert.Throws<BadHttpRequestException>(() => host.Client.ForUser(new ClaimsPrincipal()));

        await host.SignAsync(Ann, "later");
        await host.StopAsync();
        ended.SetResult();
        await Assert.ThrowsAsync<InvalidOperationException>(async () => await await later.Task);

        async Task<string> LaterAsync(TypedClient book)
        {
            await ended.Task;
            return await book.SendAsync(new Sign("hello"));
        }
    }

    [Fact]
    public async Task A_name_in_the_query_string_is_refused()
    {
        await using var host = await StartAsync(map: app => app.MapPost("/who", ([AsParameters] Whoami who, TypedClient book) => book.ReadAsync(who)));

        Assert.Equal((Refused, "by developer/bob"), (await host.SignAsync(Bob, "who?user=ann"), await host.SignAsync(Bob, "who")));
    }

    [Fact]
    public async Task An_anonymous_caller_is_the_member_only_in_a_development_host_without_authentication()
    {
        await using var mixed = await StartAsync(map: app =>
        {
            app.MapPost("/open", (Sign sign, TypedClient book) => book.SendAsync(sign)).AllowAnonymous();
            app.MapPost("/guest", (Sign sign, RequestId id, TypedClient book) => book.ForUser("guest").SendAsync(sign, id)).AllowAnonymous();
            app.MapPost("/forgotten", (Sign sign, RequestId id, TypedClient book) => book.ForUser("guest").SendAsync(sign, id));
        });
        await using var open = await StartAsync(hasTokens: false, environment: "Development");

        Assert.Equal("1 developer/guest", await mixed.Client.ForUser("guest").SendAsync(new Sign("hello"), "a"));
        Assert.Equal("2 developer/guest", await mixed.SignAsync(token: null, "guest", "a"));
        Assert.Equal((Refused, Refused), (await mixed.SignAsync(token: null, "open"), await mixed.SignAsync(token: null, "forgotten", "a")));
        Assert.Equal("1 developer", await open.SignAsync(token: null, "LongPolling", "a"));
        Assert.Equal(Refused, await open.SignAsync(token: null, "LongPolling", "staff\nann\na"));
    }

    [Fact]
    public async Task The_identifier_of_a_user_never_changes()
    {
        await using var host = await StartAsync();
        await host.Client.ForUser("ann").SendAsync(new Sign("hello"), "staff\nann\norder-17");

        Assert.Equal("1 developer/ann", await host.SignAsync(Ann, key: "order-17"));
    }

    [Fact]
    public async Task A_request_gets_its_name_from_the_version_on_that_adds_the_property()
    {
        await using var chain = new InMemoryClient(new GuestBook()) { Version = 1 };
        await using var host = await StartAsync(
            map: app => app.MapPost("/initial", (RequestId id, TypedClient book) => book.SendAsync(new Initial(), id)), chain: chain);

        Assert.Equal(("by ", Refused), (await host.SignAsync(Ann, "initial"), await host.SignAsync(token: null, "initial")));
        Assert.Equal(("by ", "by "), (await host.SignAsync(Ann, "initial", "a"), await host.SignAsync(Ann, "initial", "a")));
        chain.Version = 2;
        Assert.Equal("by ", await host.SignAsync(Ann, "initial", "a"));
        Assert.Equal(("by ann", Refused), (await host.SignAsync(Ann, "initial"), await host.SignAsync(Bob, "initial")));
    }

    [Fact]
    public async Task A_hub_names_nobody_in_later_work_in_a_nested_key_or_after_its_token_has_expired()
    {
        var time = new ManualTime();
        time.Advance(TimeProvider.System.GetUtcNow() - time.GetUtcNow());
        await using var host = await StartAsync(builder => builder.Services.AddSingleton<TimeProvider>(time));
        await using var hub = await host.ConnectAsync(TokenOf("""{"iss":"staff","sub":"ann"}"""));

        await hub.InvokeAsync(nameof(GuestHub.Begin));
        await Assert.ThrowsAsync<HubException>(() => hub.InvokeAsync(nameof(GuestHub.FinishAsync)));
        await Assert.ThrowsAsync<HubException>(() => hub.InvokeAsync(nameof(GuestHub.SignAllAsync), (string[])["staff\nbob\na"]));
        Assert.Equal("1 developer/ann", await hub.InvokeAsync<string>(nameof(GuestHub.SignAsync), new Sign("hello"), "a"));

        time.Advance(TimeSpan.FromHours(2));
        await Assert.ThrowsAnyAsync<Exception>(() => hub.InvokeAsync(nameof(GuestHub.SignAsync), new Sign("hello"), "b"));
        Assert.Equal("2 developer", await host.Client.ForUser(null).SendAsync(new Sign("hello")));
    }
}
