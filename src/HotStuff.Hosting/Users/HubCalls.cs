using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.SignalR;

namespace HotStuff.Hosting;

/// <summary>Makes each method of a SignalR hub a <see cref="HostCall"/>. With some transports, it runs outside any request.</summary>
internal sealed class HubCalls(EndUsers users, TimeProvider? time = null) : IHubFilter
{
    private readonly TimeProvider _time = time ?? TimeProvider.System;

    public async ValueTask<object?> InvokeMethodAsync(
        HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        var given = invocationContext;
        var caller = CallerOf(given.Context) with { Method = given.HubMethod };
        var call = HostCall.Begin(given.ServiceProvider, () => caller);
        try
        {
            return await next(given.HubMethodArguments.Any(argument => argument is RequestId)
                ? new(given.Context, given.ServiceProvider, given.Hub, given.HubMethod, [.. given.HubMethodArguments.Select(OfCaller)])
                : given);
        }
        finally
        {
            call.End(users.IsStranger(caller));
        }

        object? OfCaller(object? argument)
        {
            if (argument is not RequestId id)
                return argument;
            caller.RequireUnexpired!();
            return new RequestId(users.IdentifierOf(id.Value, caller.User, caller.Http));
        }
    }

    public Task OnConnectedAsync(HubLifetimeContext context, Func<HubLifetimeContext, Task> next) => RunAsync(context, () => next(context));

    public Task OnDisconnectedAsync(HubLifetimeContext context, Exception? exception, Func<HubLifetimeContext, Exception?, Task> next) =>
        RunAsync(context, () => next(context, exception));

    private async Task RunAsync(HubLifetimeContext context, Func<Task> next)
    {
        var caller = CallerOf(context.Context);
        var call = HostCall.Begin(context.ServiceProvider, () => caller);
        try
        {
            await next();
        }
        finally
        {
            call.End(users.IsStranger(caller));
        }
    }

    private HostCaller CallerOf(HubCallerContext connection) => new(connection.User ?? new(), connection.GetHttpContext(), () =>
    {
        if (connection.GetHttpContext() is not { } http || StreamAccess.LifetimeOf(http, _time) != TimeSpan.Zero)
            return;
        // SignalR authenticates a connection only once. Its client reconnects with a new token.
        connection.Abort();
        throw new HubException("The connection's credentials have expired.");
    });

    /// <summary>Reads a key from a string. Only a whole argument gets its caller's prefix, so no record may contain one.</summary>
    internal sealed class KeyConverter : JsonConverter<RequestId>
    {
        public override RequestId Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.CurrentDepth == 0 ? new(reader.GetString()) : throw new JsonException("A RequestId must be a parameter of its own.");

        public override void Write(Utf8JsonWriter writer, RequestId value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.Value);
    }
}
