using System.Net.Sockets;
using HotStuff.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace HotStuff.Typed.Tests;

public sealed record Booking(Old.Size Size, DateTimeOffset At, long Cents, string? Note);

/// <summary>A web API on a loopback port, in front of a chain in memory.</summary>
internal sealed class WebHost(WebApplication app) : IAsyncDisposable
{
    public HttpClient Http { get; } = new();

    /// <summary>The server's socket of the latest request.</summary>
    public Socket? LastSocket { get; private set; }

    public static async Task<WebHost> StartAsync(
        IHotStuffClient chain, TimeProvider? time = null, int? maxStreams = null, Action<WebApplication>? map = null, bool rejectNullElements = true,
        Action<IServiceCollection>? add = null, TypedStateMachine? types = null)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton(new TypedClient(chain)).AddSingleton(time ?? TimeProvider.System).AddStrictJson(rejectNullElements);
        builder.Services.Configure<HotStuffClientOptions>(options => options.MaxStreams = maxStreams);
        builder.Services.AddOpenApi().AddControllers().AddApplicationPart(typeof(WebHost).Assembly);
        builder.Services.AddTransient<Microsoft.AspNetCore.Mvc.ApiExplorer.IApiDescriptionProvider, TypedApiDescriptions>();
        builder.Services.AddSingleton(new FeedJson(types ?? new Old.Shop()));
        add?.Invoke(builder.Services);
        var app = builder.Build();
        var host = new WebHost(app);
        app.Use((http, next) =>
        {
            host.LastSocket = http.Features.Get<IConnectionSocketFeature>()?.Socket;
            return next(http);
        });
        app.UseRefusals<Problem>(_ => 409);
        app.MapPost("/minimal", (Booking booking, RequestId id) => $"{booking.Size} {id.Value}");
        map?.Invoke(app);
        app.MapControllers();
        app.MapOpenApi();
        app.MapChanges("/changes").AllowAnonymous();
        await app.StartAsync();
        host.Http.BaseAddress = new Uri(app.Urls.Single());
        return host;
    }

    public async ValueTask DisposeAsync()
    {
        await app.StopAsync();
        await app.DisposeAsync();
        Http.Dispose();
    }
}

[ApiController]
[Route("controller")]
public sealed class BookingController : ControllerBase
{
    [HttpPost]
    public string Post(Booking booking, RequestId id) => $"{booking?.Size} {id.Value}";
}
