using System.Net.Http.Json;
using System.Security.Claims;
using HotStuff.Hosting;
using HotStuff.Hosting.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace HotStuff.Typed.Tests;

public sealed class EndUserTests
{
    private static readonly Sign Shared = new();

    [Fact]
    public async Task Each_user_of_each_issuer_has_its_own_keys_and_its_name_reaches_the_rules_and_the_feed()
    {
        await using var app = await StartAsync(services => services.AddEndUsers());

        Assert.Equal(["1 ann", "2 bob", "1 ann", "3 ann", "4 "], await PostAsync(app, "/shared", "ann@a", "bob@a", "ann@a", "ann@b", null));

        var changes = app.Services.GetRequiredService<TypedClient>().ChangesAsync();
        Assert.Equal(["ann", "bob"], await changes.Select(change => change.Is<Sign>(out var sign) ? sign.User : null).OfType<string>().Take(2).ToListAsync());
        Assert.Null(Shared.User);
    }

    [Fact]
    public async Task A_caller_cannot_choose_its_name_but_a_background_job_can()
    {
        await using var app = await StartAsync(services => services.AddEndUsers());

        Assert.Equal(["400"], await PostAsync(app, "/body", "ann@a"));
        Assert.Equal(["by ann", "by "], await PostAsync(app, "/query?user=bob", "ann@a", null));
        Assert.Equal("1 import", await app.Services.GetRequiredService<TypedClient>().SendAsync(new Sign("import")));
    }

    [Fact]
    public async Task Users_who_get_the_same_name_keep_their_own_keys()
    {
        await using var app = await StartAsync(services => services.AddEndUsers(_ => "clerk"));

        Assert.Equal(["1 clerk", "2 clerk"], await PostAsync(app, "/shared", "ann@a", "bob@a"));
    }

    [Fact]
    public async Task A_released_host_keeps_its_identifiers_and_warns_once()
    {
        using var log = new LogLines();
        await using var app = await StartAsync(services => services.AddSingleton<ILoggerProvider>(log));
        await app.Services.GetRequiredService<TypedClient>().SendAsync(Shared, "order-17");

        Assert.Equal(["1 ", "1 "], await PostAsync(app, "/shared", "ann@a", "bob@a"));
        Assert.Single(log.All, line => line.Text.Contains("AddEndUsers", StringComparison.Ordinal));
    }

    [Fact]
    public void The_identifier_of_a_user_never_changes_and_needs_a_claim()
    {
        Assert.Equal("a\nann\norder-17", EndUsers.Scope(UserOf("ann", "a"), "order-17"));
        Assert.Equal(403, Assert.Throws<BadHttpRequestException>(() => EndUsers.Scope(new(new ClaimsIdentity("test")), "order-17")).StatusCode);
    }

    private static ClaimsPrincipal UserOf(string name, string issuer) => new(new ClaimsIdentity([new("sub", name, null, issuer)], "test"));

    private static async Task<WebApplication> StartAsync(Action<IServiceCollection> configure)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0").UseTestChain();
        configure(builder.Services.AddTypedReplica<GuestBook>().AddStrictJson());
        var app = builder.Build();
        app.UseRefusals<Problem>(_ => 409).Use((http, next) =>
        {
            if ($"{http.Request.Headers.From}".Split('@') is [var name, var issuer])
                http.User = UserOf(name, issuer);
            return next(http);
        });
        app.MapPost("/shared", (RequestId id, TypedClient book) => book.SendAsync(Shared, id));
        app.MapPost("/body", (Sign sign, TypedClient book) => book.SendAsync(sign));
        app.MapPost("/query", ([AsParameters] Whoami query, TypedClient book) => book.ReadAsync(query));
        await app.StartAsync();
        return app;
    }

    private static async Task<List<string>> PostAsync(WebApplication app, string route, params string?[] users)
    {
        using var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };
        http.DefaultRequestHeaders.Add("Idempotency-Key", "order-17");
        List<string> results = [];
        foreach (var user in users)
        {
            http.DefaultRequestHeaders.From = user;
            using var response = await http.PostAsJsonAsync(route, new Sign("bob"));
            results.Add(response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync() : $"{(int)response.StatusCode}");
        }

        return results;
    }

    private sealed record Sign(string? User = null) : ICommand<string>, IUserRequest;

    private sealed record Whoami(string? User) : IQuery<string>, IUserRequest;

    private sealed class GuestBook : TypedStateMachine
    {
        private readonly Table<int, string> _lines = new("lines");

        public static string Query(Whoami query) => $"by {query.User}";

        public string Apply(Sign sign) => _lines[_lines.Count + 1] = $"{_lines.Count + 1} {sign.User}";
    }
}
