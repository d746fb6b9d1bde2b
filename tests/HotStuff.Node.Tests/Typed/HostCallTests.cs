using System.Net;
using System.Security.Claims;
using HotStuff.Hosting;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using static HotStuff.Typed.Tests.UsersHost;

namespace HotStuff.Typed.Tests;

/// <summary>Which code of a host acts for which caller.</summary>
[Trait("Run", "long")]
public sealed class HostCallTests
{
    private static readonly string Ann = TokenOf("""{"iss":"staff","sub":"ann"}""");
    private static readonly string Bob = TokenOf("""{"iss":"staff","sub":"bob"}""");

    private readonly TaskCompletionSource _go = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task A_caller_who_chooses_the_full_name_of_another_user_is_not_that_user()
    {
        await using var host = await StartAsync();

        Assert.Equal("1 developer/developer/ann", await host.SignAsync(TokenOf("""{"iss":"staff","sub":"developer/ann"}""")));
    }

    [Fact]
    public async Task A_principal_that_code_passes_on_is_not_the_user_whose_full_name_it_has_chosen()
    {
        await using var host = await StartAsync(map: app =>
            app.MapPost("/for", (ClaimsPrincipal user, TypedClient book) => book.ForUser(user).SendAsync(new Sign("hello"))));

        Assert.Equal("1 developer/developer/ann", await host.SignAsync(TokenOf("""{"iss":"staff","sub":"developer/ann"}"""), "for"));
    }

    [Theory]
    [InlineData("route", true, false)]
    [InlineData("authorized", false, false)]
    [InlineData("route", false, true)]
    public async Task Authentication_may_read_the_chain(string route, bool namesPrincipal, bool hasFallback)
    {
        await using var host = await StartAsync(
            builder => builder.Services
                .AddScoped<IClaimsTransformation>(services => new Roles(services.GetRequiredService<TypedClient>(), namesPrincipal))
                .AddAuthorization(options => options.FallbackPolicy = hasFallback ? options.DefaultPolicy : null),
            app => app.MapPost("/authorized", (Sign sign, TypedClient book) => book.SendAsync(sign)).RequireAuthorization());

        Assert.Equal("1 developer/ann", await host.SignAsync(Ann, route));
        Assert.Equal(Refused, await host.SignAsync(token: null, route));
    }

    [Theory]
    [InlineData(ServiceLifetime.Scoped, "1 developer/ann")]
    [InlineData(ServiceLifetime.Transient, "1 developer/ann")]
    [InlineData(ServiceLifetime.Singleton, "no user")]
    public async Task Work_that_a_service_starts_has_the_user_only_if_the_service_belongs_to_the_request(ServiceLifetime lifetime, string result)
    {
        await using var host = await StartAsync(
            builder => builder.Services.Add(new ServiceDescriptor(typeof(Worker), typeof(Worker), lifetime)),
            app => app.MapPost("/work", (Worker worker) => worker.Result),
            environment: "Development");

        Assert.Equal(result, await host.SignAsync(Ann, "work"));
    }

    [Fact]
    public async Task A_client_that_leaves_its_running_request_has_no_user()
    {
        var lent = new TaskCompletionSource<TypedClient>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var host = await StartAsync(map: app =>
        {
            app.MapPost("/lend", (TypedClient book) => lent.TrySetResult(book) ? _go.Task : Task.CompletedTask);
            app.MapPost("/borrow", async () => await TrySignAsync(await lent.Task));
        });
        var running = host.SignAsync(Ann, "lend");

        var results = (await TrySignAsync(await lent.Task), await host.SignAsync(Bob, "borrow"));
        _go.SetResult();
        await running;

        Assert.Equal(("no user", "no user"), results);
    }

    [Theory]
    [InlineData("Production", false, HttpStatusCode.Forbidden)]
    [InlineData("Production", true, HttpStatusCode.Forbidden)]
    [InlineData("Staging", false, HttpStatusCode.Forbidden)]
    [InlineData("Development", false, HttpStatusCode.OK)]
    public async Task An_anonymous_caller_uses_no_client_unless_the_route_says_so(string environment, bool hasTokens, HttpStatusCode bare)
    {
        Dictionary<string, Func<TypedClient, Task>> uses = new(StringComparer.Ordinal)
        {
            ["send"] = book => book.ForUser(null).SendAsync(new Sign("hello")),
            ["read"] = book => book.ForUser("ann").ReadAsync(new Whoami()),
            ["owners"] = book => book.GetOwnersAsync(),
            ["tick"] = book => book.TickAsync(),
            ["changes"] = book => book.ChangesAsync().FirstAsync().AsTask(),
            ["copy"] = book => book.CopyAsync().FirstAsync().AsTask(),
        };
        await using var host = await StartAsync(hasTokens: hasTokens, environment: environment, map: app =>
        {
            var shared = app.Services.GetRequiredService<TypedClient>();
            app.MapGet("/bare/{use}", (string use, TypedClient book) => uses[use](book));
            app.MapGet("/shared/{use}", (string use) => uses[use](shared));
            app.MapGet("/open/{use}", (string use, TypedClient book) => uses[use](book)).AllowAnonymous();
            app.MapGet("/policy/{use}", (string use) => uses[use](shared)).RequireAuthorization(policy => policy.RequireAssertion(_ => true));
        });
        using var http = host.HttpOf(token: null);

        foreach (var use in uses.Keys)
        {
            foreach (var (route, status) in new[] { ("open", HttpStatusCode.OK), ("policy", HttpStatusCode.OK), ("bare", bare), ("shared", bare) })
                Assert.Equal((route, use, status), (route, use, (await http.GetAsync(new Uri($"{route}/{use}", UriKind.Relative))).StatusCode));
        }

        Assert.Equal(bare == HttpStatusCode.Forbidden, host.Refusals.Any(line => line.Contains("UseApiToken", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task After_an_anonymous_request_its_own_client_stays_refused_and_a_shared_client_works()
    {
        var (own, shared) = (new TaskCompletionSource<Task>(), new TaskCompletionSource<Task>());
        await using var host = await StartAsync(hasTokens: false, map: app => app.MapPost("/later", (TypedClient book) =>
        {
            own.SetResult(LaterAsync(book));
            shared.SetResult(LaterAsync(app.Services.GetRequiredService<TypedClient>()));
        }));

        await host.SignAsync(token: null, "later");
        await host.StopAsync();
        _go.SetResult();

        await Assert.ThrowsAsync<Microsoft.AspNetCore.Http.BadHttpRequestException>(async () => await await own.Task);
        await await shared.Task;

        async Task LaterAsync(TypedClient book)
        {
            await _go.Task;
            await book.TickAsync();
        }
    }

    [Theory]
    [InlineData(HttpTransportType.WebSockets)]
    [InlineData(HttpTransportType.LongPolling)]
    public async Task A_hub_serves_an_anonymous_caller_only_if_its_endpoint_or_its_method_says_so(HttpTransportType transport)
    {
        await using var host = await StartAsync(hasTokens: false, map: app =>
        {
            app.MapHub<TickHub>("/closed");
            app.MapHub<TickHub>("/open").AllowAnonymous();
        });
        await using var closed = await host.ConnectAsync(token: null, transport, "closed");
        await using var open = await host.ConnectAsync(token: null, transport, "open");

        await Assert.ThrowsAsync<HubException>(() => closed.InvokeAsync(nameof(TickHub.TickAsync)));
        await closed.InvokeAsync(nameof(TickHub.TickForAllAsync));
        await open.InvokeAsync(nameof(TickHub.TickAsync));
    }

    private static async Task<string> TrySignAsync(TypedClient book)
    {
        try
        {
            return await book.SendAsync(new Sign("hello"));
        }
        catch (InvalidOperationException)
        {
            return "no user";
        }
    }

    private sealed class Roles(TypedClient book, bool namesPrincipal) : IClaimsTransformation
    {
        public async Task<ClaimsPrincipal> TransformAsync(ClaimsPrincipal principal)
        {
            await (namesPrincipal ? book.ForUser(principal) : book.ForUser(null)).ReadAsync(new Whoami());
            return principal;
        }
    }

    public sealed class Worker(TypedClient book)
    {
        public Task<string> Result { get; } = Task.Run(() => TrySignAsync(book));
    }

    public sealed class TickHub(TypedClient book) : Hub
    {
        public Task TickAsync() => book.TickAsync();

        [AllowAnonymous]
        public Task TickForAllAsync() => book.TickAsync();
    }
}
