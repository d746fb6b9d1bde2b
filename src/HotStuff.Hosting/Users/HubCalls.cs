using System.Security.Claims;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.SignalR;

namespace HotStuff.Hosting;

/// <summary>Knows who has called the running method of a SignalR hub. With some transports, that method has no HttpContext.</summary>
internal sealed class HubCalls(EndUsers users) : IHubFilter
{
    private static readonly AsyncLocal<Call> Running = new();

    /// <summary>Null in work that outlives the method, which may then serve other users.</summary>
    public static Call? Current => Running.Value is { HasEnded: false } call ? call : null;

    public async ValueTask<object?> InvokeMethodAsync(
        HubInvocationContext invocationContext, Func<HubInvocationContext, ValueTask<object?>> next)
    {
        var given = invocationContext;
        using var call = Running.Value = new Call(given.Context);
        return await next(given.HubMethodArguments.Any(argument => argument is RequestId)
            ? new(given.Context, given.ServiceProvider, given.Hub, given.HubMethod, [.. given.HubMethodArguments.Select(OfCaller)])
            : given);

        object? OfCaller(object? argument) =>
            argument is RequestId id ? new RequestId(users.IdentifierOf(id.Value, call.User, call.Endpoint)) : argument;
    }

    public async Task OnConnectedAsync(HubLifetimeContext context, Func<HubLifetimeContext, Task> next)
    {
        using var call = Running.Value = new Call(context.Context);
        await next(context);
    }

    public async Task OnDisconnectedAsync(HubLifetimeContext context, Exception? exception, Func<HubLifetimeContext, Exception?, Task> next)
    {
        using var call = Running.Value = new Call(context.Context);
        await next(context, exception);
    }

    internal sealed class Call(HubCallerContext connection) : IDisposable
    {
        public ClaimsPrincipal? User => connection.User;

        public Endpoint? Endpoint => connection.GetHttpContext()?.GetEndpoint();

        public bool HasEnded { get; private set; }

        public void Dispose() => HasEnded = true;
    }
}
