using System.Security.Cryptography;
using System.Text.Json;
using HotStuff.Hosting;
using HotStuff.Hosting.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace HotStuff.Typed.Tests;

public sealed record Sign(string Text, string? User = null) : ICommand<string>, IUserRequest;

public sealed record Initial([Since(2)] string? User = null) : ICommand<string>, IUserRequest
{
    public string? User { get; init; } = User == "bob" ? throw new ArgumentException("too short", nameof(User)) : User;
}

public sealed record Whoami(string? User = null) : IQuery<string>, IUserRequest;

public sealed class GuestBook : TypedStateMachine
{
    private readonly Table<int, string> _lines = new("lines");

    public override int LatestVersion => 2;

    public static string Query(Whoami query) => $"by {query.User}";

    public static string Apply(Initial initial) => $"by {initial.User}";

    public string Apply(Sign sign) => _lines[_lines.Count + 1] = $"{_lines.Count + 1} {sign.User}";

    protected override ChangeFilter? ChangeFilterFor(ClientGrant grant) => null;
}

/// <summary>A service that sets nothing but its authentication, and offers one command as a route, a controller and a hub.</summary>
internal sealed class UsersHost(WebApplication app, LogLines log) : IAsyncDisposable
{
    public const string Refused = "refused";

    private static readonly RsaSecurityKey Key = new(RSA.Create(2048));

    public TypedClient Client => app.Services.GetRequiredService<TypedClient>();

    public IEnumerable<string> Refusals => log.All.Select(line => line.Text).Where(text => text.Contains("was refused", StringComparison.Ordinal));

    public static async Task<UsersHost> StartAsync(
        Action<WebApplicationBuilder>? add = null, Action<WebApplication>? map = null, IHotStuffClient? chain = null, bool hasTokens = true,
        string environment = "Production")
    {
        var (builder, log) = (WebApplication.CreateSlimBuilder(new WebApplicationOptions { EnvironmentName = environment }), new LogLines());
        builder.Logging.ClearProviders().AddProvider(log);
        builder.WebHost.UseUrls("http://127.0.0.1:0").UseTestChain(chain);
        builder.Services.AddTypedReplica<GuestBook>().AddProblemDetails().AddAuthorization().AddSignalR();
        builder.Services.AddControllers().AddApplicationPart(typeof(UsersHost).Assembly);
        if (hasTokens)
        {
            builder.Services.AddAuthentication().AddJwtBearer(bearer => bearer.TokenValidationParameters = new()
            {
                IssuerSigningKey = Key,
                IssuerValidator = (issuer, _, _) => issuer,
                ValidAudience = "shop",
            });
        }

        add?.Invoke(builder);
        var app = builder.Build();
        app.UseRefusals<Problem>(_ => 409);
        map?.Invoke(app);
        app.MapPost("/route", (Sign sign, RequestId id, TypedClient book) => book.SendAsync(sign, id));
        app.MapControllers();
        app.MapHub<GuestHub>("/hub");
        var host = new UsersHost(app, log);
        try
        {
            await app.StartAsync();
            return host;
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }
    }

    /// <summary>A signed token with these claims, which is valid for an hour.</summary>
    public static string TokenOf(string claims) => new JsonWebTokenHandler().CreateToken(new SecurityTokenDescriptor
    {
        Claims = JsonSerializer.Deserialize<Dictionary<string, object>>(claims),
        Audience = "shop",
        SigningCredentials = new(Key, SecurityAlgorithms.RsaSha256),
    });

    public HttpClient HttpOf(string? token)
    {
        var http = new HttpClient { BaseAddress = new Uri(app.Urls.Single()) };
        http.DefaultRequestHeaders.Authorization = token is null ? null : new("Bearer", token);
        return http;
    }

    /// <summary>Sends <see cref="Sign"/> through a route, or through the hub with a transport. Returns the result, or <see cref="Refused"/>.</summary>
    public async Task<string> SignAsync(string? token, string way = "route", string? key = null, string json = """{"text":"hello"}""")
    {
        if (Enum.TryParse<HttpTransportType>(way, out var transport))
            return await InvokeAsync(token, transport, JsonElement.Parse(json), key);
        using var http = HttpOf(token);
        http.DefaultRequestHeaders.Add("Idempotency-Key", key);
        using var body = new StringContent(json, null, "application/json");
        using var response = await http.PostAsync(new Uri(way, UriKind.Relative), body);
        return (int)response.StatusCode is >= 400 and < 500 ? Refused : await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }

    public async Task<HubConnection> ConnectAsync(string? token, HttpTransportType transport = HttpTransportType.WebSockets, string path = "hub")
    {
        var hub = new HubConnectionBuilder()
            .WithUrl($"{app.Urls.Single()}/{path}", transport, http => http.AccessTokenProvider = () => Task.FromResult(token)).Build();
        await hub.StartAsync();
        return hub;
    }

    /// <summary>Waits for the end of all requests.</summary>
    public Task StopAsync() => app.StopAsync();

    public async ValueTask DisposeAsync()
    {
        await app.StopAsync();
        await app.DisposeAsync();
    }

    private async Task<string> InvokeAsync(string? token, HttpTransportType transport, JsonElement sign, string? key)
    {
        await using var hub = await ConnectAsync(token, transport);
        try
        {
            return await hub.InvokeAsync<string>(nameof(GuestHub.SignAsync), sign, key);
        }
        catch (HubException)
        {
            return Refused;
        }
    }
}

public sealed class GuestHub(TypedClient book) : Hub
{
    public Task<string> SignAsync(Sign sign, RequestId id) => book.SendAsync(sign, id);

    public Task<string> SignAllAsync(RequestId[] ids) => book.SendAsync(new Sign("hello"), ids[0]);

    /// <summary>Starts work that sends its command during the connection's next call.</summary>
    public void Begin()
    {
        var go = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Context.Items["work"] = (go, WorkAsync());

        async Task<string> WorkAsync()
        {
            await go.Task;
            return await book.SendAsync(new Sign("hello"));
        }
    }

    public Task<string> FinishAsync()
    {
        var (go, work) = ((TaskCompletionSource, Task<string>))Context.Items["work"]!;
        go.SetResult();
        return work;
    }
}

[ApiController]
[ApiExplorerSettings(IgnoreApi = true)]
[Route("guests")]
public sealed class GuestController(TypedClient book) : ControllerBase
{
    [HttpPost]
    public Task<string> PostAsync(Sign sign, RequestId id) => book.SendAsync(sign, id);
}
