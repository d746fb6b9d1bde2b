using System.Buffers;
using System.Globalization;
using System.Net.ServerSentEvents;
using System.Text.Json;
using System.Text.Json.Serialization;
using HotStuff.Client;
using HotStuff.Typed;
using HotStuff.Web;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HotStuff.Hosting;

/// <summary>A <see cref="TypedClient"/> behind a web API.</summary>
public static class HotStuffWebExtensions
{
    /// <summary>
    /// Makes all endpoints of the host read JSON as the replicas do: unknown, missing or null members are rejected, and enums are names.
    /// Otherwise an old binary would silently drop a new member, and a missing number, such as a price, would be read as 0.
    /// </summary>
    public static IServiceCollection AddStrictJson(this IServiceCollection services) => services
        .Configure<RouteHandlerOptions>(routes => routes.ThrowOnBadRequest = true)
        .ConfigureHttpJsonOptions(options =>
        {
            var json = options.SerializerOptions;
            (json.UnmappedMemberHandling, json.AllowDuplicateProperties) = (JsonUnmappedMemberHandling.Disallow, false);
            (json.RespectRequiredConstructorParameters, json.RespectNullableAnnotations, json.IncludeFields) = (true, true, true);
            json.Converters.Add(new JsonStringEnumConverter());
        });

    /// <summary>Returns the client's exceptions as problem details (RFC 9457), with <c>code</c> and <c>mayHaveRun</c>.</summary>
    /// <remarks>A failure after which the command may have run is never a 4xx.</remarks>
    /// <typeparam name="TCode">The enum that the state machine passes to <c>Refuse</c>. Codes with other names get 409.</typeparam>
    /// <param name="app">The application.</param>
    /// <param name="status">The HTTP status of each code.</param>
    public static IApplicationBuilder UseRefusals<TCode>(this IApplicationBuilder app, Func<TCode, int> status)
        where TCode : struct, Enum
    {
        ArgumentNullException.ThrowIfNull(status);
        return app.Use(async (context, next) =>
        {
            try
            {
                await next(context);
            }
            catch (HotStuffException exception) when (!context.Response.HasStarted && ProblemOf(exception, status) is { } problem)
            {
                await problem.ExecuteAsync(context);
            }
            catch (BadHttpRequestException bad) when (!context.Response.HasStarted)
            {
                var detail = (bad.InnerException as JsonException ?? (Exception)bad).Message;
                await CommandProblems.Of(bad.StatusCode, nameof(RefusalKind.NotUnderstood), detail).ExecuteAsync(context);
            }
        });
    }

    /// <summary>
    /// Serves the change feed as server-sent events: <c>id</c> is the number, <c>event</c> the command's name, and <c>data</c> has height,
    /// time, command and answer. The stream starts after the change named by the header <c>Last-Event-ID</c> or the parameter <c>after</c>,
    /// or else with the next change.
    /// </summary>
    /// <remarks>The change feed exposes all commands. Restrict the endpoint, for example with <c>RequireAuthorization</c>.</remarks>
    public static IEndpointConventionBuilder MapChanges(this IEndpointRouteBuilder routes, string pattern) =>
        routes.MapGet(pattern, ServeChangesAsync);

    private static async Task ServeChangesAsync(HttpContext http)
    {
        var given = http.Request.Headers["Last-Event-ID"].FirstOrDefault() ?? http.Request.Query["after"].FirstOrDefault();
        var after = 0L;
        if (given is not null && !long.TryParse(given, NumberStyles.None, CultureInfo.InvariantCulture, out after))
        {
            await CommandProblems.Of(400, "BadNumber", "Last-Event-ID and after must be the number of a change, or 0").ExecuteAsync(http);
            return;
        }

        // An open stream would delay the host's shutdown.
        var stopping = http.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        using var end = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stopping);
        try
        {
            var client = http.RequestServices.GetRequiredService<TypedClient>();
            var changes = await client.OpenChangesAsync(given is null ? null : after, end.Token);
            http.Response.ContentType = "text/event-stream";
            http.Response.Headers.CacheControl = "no-cache,no-store";
            await http.Response.Body.FlushAsync(end.Token);
            await SseFormatter.WriteAsync(changes.Select(EventOf), http.Response.Body, Write, end.Token);
        }
        catch (HotStuffException exception)
        {
            // Once the stream has started, no error can be sent. The subscriber reconnects and then gets the reason.
            if (!http.Response.HasStarted)
                await ProblemOf<RefusalKind>(exception, _ => 409)!.ExecuteAsync(http);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The subscriber has disconnected, or the host is stopping.
        }
    }

    private static SseItem<Change> EventOf(Change change) =>
        new(change, change.Name) { EventId = change.Number.ToString(CultureInfo.InvariantCulture) };

    private static void Write(SseItem<Change> item, IBufferWriter<byte> data)
    {
        using var json = new Utf8JsonWriter(data);
        json.WriteStartObject();
        json.WriteNumber("height", item.Data.Height.Number);
        json.WriteString("time", item.Data.Time);
        json.WritePropertyName("command");
        json.WriteRawValue(item.Data.Command.Span, skipInputValidation: true);
        json.WritePropertyName("answer");
        json.WriteRawValue(item.Data.Answer.Span, skipInputValidation: true);
        json.WriteEndObject();
    }

    private static ProblemHttpResult? ProblemOf<TCode>(HotStuffException exception, Func<TCode, int> status)
        where TCode : struct, Enum => exception switch
        {
            RefusedException refusal => CommandProblems.Of(
                refusal.Kind switch
                {
                    RefusalKind.Refused => Enum.TryParse<TCode>(refusal.Code, out var code) ? status(code) : 409,
                    RefusalKind.NotUnderstood => 400,
                    RefusalKind.RequestReused => 422,
                    RefusalKind.TooLate => 503,
                    _ => 500,
                },
                refusal.Code,
                refusal.Message,
                refusal.OtherCallMayRun),
            HotStuffClientException failure => CommandProblems.Of(
                failure.Reason switch
                {
                    ClientFailure.CommandTooLarge => 413,
                    ClientFailure.Denied => 403,
                    _ => 503,
                },
                failure),
            ChangesGoneException => CommandProblems.Of(410, "ChangesGone", exception.Message),
            _ => null,
        };
}

/// <summary>The header <c>Idempotency-Key</c> as a parameter of an endpoint. Pass it to <c>SendAsync</c>.</summary>
/// <param name="Value">The header; null if it is absent or empty.</param>
public readonly record struct RequestId(string? Value)
{
    /// <summary>The header's value.</summary>
    public static implicit operator string?(RequestId id) => id.Value;

    /// <summary>Reads the header. ASP.NET Core calls it.</summary>
    public static ValueTask<RequestId> BindAsync(HttpContext http)
    {
        ArgumentNullException.ThrowIfNull(http);
        return new(new RequestId(http.Request.Headers["Idempotency-Key"].ToString() is { Length: > 0 } key ? key : null));
    }
}
