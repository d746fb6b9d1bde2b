using System.Security.Claims;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.SignalR;

namespace HotStuff.Hosting;

/// <summary>Knows who has called the running method of a SignalR hub. With some transports, that method has no HttpContext.</summary>
internal sealed class HubCalls(EndUsers users, TimeProvider? time = null) : IHubFilter
{
    private static readonly AsyncLocal<Call> Running = new();

    private readonly TimeProvider _time = time ?? TimeProvider.System;

    /// <summary>The caller of the running hub method, or else of the request.</summary>
    /// <returns>Null in work that outlives its hub method, because it may serve other users by now.</returns>
    public static (ClaimsPrincipal User, HttpContext? Http)? CurrentCaller(HttpContext? request) =>
        Running.Value is { } call ? (call.HasEnded ? null : call.Caller())
        : request is null || request.GetEndpoint()?.Metadata.GetMetadata<HubMetadata>() is not null ? null
        : (request.User, request);

    public async ValueTask<object?> InvokeMethodAsync(
        HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        var given = invocationContext;
        using var call = Running.Value = new Call(given.Context, _time);
        return await next(given.HubMethodArguments.Any(argument => argument is RequestId)
            ? new(given.Context, given.ServiceProvider, given.Hub, given.HubMethod, [.. given.HubMethodArguments.Select(OfCaller)])
            : given);

        object? OfCaller(object? argument) =>
            argument is RequestId id && call.Caller() is var (user, http)
                ? new RequestId(users.IdentifierOf(id.Value, user, http))
                : argument;
    }

    public async Task OnConnectedAsync(HubLifetimeContext context, Func<HubLifetimeContext, Task> next)
    {
        using var call = Running.Value = new Call(context.Context, _time);
        await next(context);
    }

    public async Task OnDisconnectedAsync(HubLifetimeContext context, Exception? exception, Func<HubLifetimeContext, Exception?, Task> next)
    {
        using var call = Running.Value = new Call(context.Context, _time);
        await next(context, exception);
    }

    /// <summary>Reads a key from a string. Only a whole argument gets its caller's prefix, so no record may contain one.</summary>
    internal sealed class KeyConverter : JsonConverter<RequestId>
    {
        public override RequestId Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.CurrentDepth == 0 ? new(reader.GetString()) : throw new JsonException("A RequestId must be a parameter of its own.");

        public override void Write(Utf8JsonWriter writer, RequestId value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.Value);
    }

    private sealed class Call(HubCallerContext connection, TimeProvider time) : IDisposable
    {
        public bool HasEnded { get; private set; }

        public (ClaimsPrincipal User, HttpContext? Http) Caller()
        {
            var http = connection.GetHttpContext();
            if (http is null || StreamAccess.LifetimeOf(http, time) != TimeSpan.Zero)
                return (connection.User ?? new(), http);
            // SignalR authenticates a connection only once. Its client reconnects with a new token.
            connection.Abort();
            throw new HubException("The connection's credentials have expired.");
        }

        public void Dispose() => HasEnded = true;
    }
}
