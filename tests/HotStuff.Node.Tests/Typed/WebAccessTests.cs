using System.Net;
using System.Security.Claims;
using HotStuff.Crypto;
using HotStuff.Hosting;
using HotStuff.Hosting.Tests.Support;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using static HotStuff.Typed.Tests.UsersHost;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class WebAccessTests : IDisposable
{
    private static readonly string Eve = TokenOf("""{"iss":"staff","sub":"eve"}""");

    private readonly TemporaryDirectory _directory = new();
    private readonly LogLines _log = new();

    public void Dispose()
    {
        _log.Dispose();
        _directory.Dispose();
    }

    [Theory]
    [InlineData("Production", HttpStatusCode.Forbidden)]
    [InlineData("Development", HttpStatusCode.OK)]
    public async Task A_stream_is_closed_even_to_users_until_its_endpoint_says_who_may_read_it(string environment, HttpStatusCode bare)
    {
        await using var host = await StartAsync(environment: environment, map: app =>
        {
            app.MapChanges("/changes");
            app.MapGroup("").RequireAuthorization().MapCopy("/copy");
            app.MapChanges("/public").AllowAnonymous();
            app.MapGroup("/users").RequireAuthorization(AnyUser).MapCopy("/copy");
        });

        Assert.Equal([bare, bare, HttpStatusCode.OK, HttpStatusCode.OK], await StatusesAsync(host, Eve, "changes", "copy", "public", "users/copy"));
    }

    [Theory]
    [InlineData("changes", false)]
    [InlineData("changes", true)]
    [InlineData("copy", false)]
    public async Task A_stream_ends_when_its_token_expires_and_a_new_token_resumes_it_without_loss(string route, bool replacesUser)
    {
        var time = new ManualTime();
        time.Advance(TimeProvider.System.GetUtcNow() - time.GetUtcNow());
        await using var host = await StartAsync(builder => builder.Services.AddSingleton<TimeProvider>(time), app =>
        {
            app.Use((http, next) =>
            {
                if (replacesUser)
                    http.User = new ClaimsPrincipal(http.User);
                return next(http);
            });
            app.MapChanges("/changes").RequireAuthorization(AnyUser);
            app.MapCopy("/copy").RequireAuthorization(AnyUser);
        });
        await host.Client.ForUser("ann").SendAsync(new Sign("early"));
        using var first = host.HttpOf(Eve);
        using var stream = new StreamReader(await first.GetStreamAsync(new Uri(route, UriKind.Relative)));
        var position = (await LineAsync(stream, "id: "))!["id: ".Length..];

        time.Advance(TimeSpan.FromMinutes(62));
        Assert.DoesNotContain("2 developer/bob", await stream.ReadToEndAsync().WaitAsync(TimeSpan.FromSeconds(30)), StringComparison.Ordinal);
        await host.Client.ForUser("bob").SendAsync(new Sign("late"));

        Assert.Equal([HttpStatusCode.Unauthorized], await StatusesAsync(host, Eve, route));
        using var second = host.HttpOf(TokenOf($$"""{"iss":"staff","sub":"eve","exp":{{time.GetUtcNow().AddHours(1).ToUnixTimeSeconds()}}}"""));
        using var resumed = new StreamReader(await second.GetStreamAsync(new Uri($"{route}?after={position}", UriKind.Relative)));
        Assert.NotNull(await LineAsync(resumed, "2 developer/bob"));
    }

    [Fact]
    public async Task The_api_token_is_created_once_and_guards_everything_that_does_not_allow_anonymous_callers()
    {
        await (await StartWithTokenAsync()).DisposeAsync();
        var token = TokenFile.Load(_directory.File("api.token"), minLength: 32);
        await using var host = await StartWithTokenAsync();

        Assert.Equal([HttpStatusCode.Unauthorized, HttpStatusCode.OK], await StatusesAsync(host, token: null, "changes", "health"));
        Assert.Equal([HttpStatusCode.OK], await StatusesAsync(host, token, "changes"));
        foreach (var way in (string[])["route", "guests", "open"])
            Assert.Equal((Refused, Refused), (await host.SignAsync(token: null, way), await host.SignAsync(token[..^1], way)));
        Assert.Equal(("1 developer", "2 developer"), (await host.SignAsync(token), await host.SignAsync(token, "LongPolling")));
    }

    [Fact]
    public async Task An_empty_token_file_fails_the_start_without_a_stack_trace()
    {
        TokenFile.Generate(_directory.File("api.token"));
        await File.WriteAllTextAsync(_directory.File("api.token"), "\n");

        Assert.Contains("empty", (await Assert.ThrowsAnyAsync<HotStuffException>(StartWithTokenAsync)).Message, StringComparison.Ordinal);
        Assert.Null(Assert.Single(_log.All, line => line.Level >= LogLevel.Error).Exception);
    }

    private static void AnyUser(AuthorizationPolicyBuilder policy) => policy.RequireAuthenticatedUser();

    private static async Task<List<HttpStatusCode>> StatusesAsync(UsersHost host, string? token, params string[] routes)
    {
        using var http = host.HttpOf(token);
        List<HttpStatusCode> statuses = [];
        foreach (var route in routes)
        {
            using var response = await http.GetAsync(new Uri(route, UriKind.Relative), HttpCompletionOption.ResponseHeadersRead);
            statuses.Add(response.StatusCode);
        }

        return statuses;
    }

    private static async Task<string?> LineAsync(StreamReader stream, string part)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (await stream.ReadLineAsync(limit.Token) is { } line)
        {
            if (line.Contains(part, StringComparison.Ordinal))
                return line;
        }

        return null;
    }

    private Task<UsersHost> StartWithTokenAsync() => StartAsync(
        builder =>
        {
            builder.Configuration["HotStuffClient:ApiTokenFile"] = _directory.File("api.token");
            builder.Logging.AddProvider(_log);
        },
        app =>
        {
            app.UseApiToken();
            app.MapChanges("/changes");
            app.MapPost("/open", (Sign sign, TypedClient book) => book.SendAsync(sign)).AllowAnonymous();
            app.MapGet("/health", () => "").AllowAnonymous();
        },
        hasTokens: false);
}
