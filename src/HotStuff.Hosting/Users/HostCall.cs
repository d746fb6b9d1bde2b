using System.Reflection;
using System.Security.Claims;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace HotStuff.Hosting;

/// <summary>The caller of an HTTP request or a hub method.</summary>
/// <param name="User">Its identities.</param>
/// <param name="Http">Its request, or that which has opened the hub's connection.</param>
/// <param name="RequireUnexpired">Throws if the credentials of the hub's connection have expired.</param>
/// <param name="Method">The hub method.</param>
internal sealed record HostCaller(ClaimsPrincipal User, HttpContext? Http, Action? RequireUnexpired = null, MethodInfo? Method = null);

/// <summary>
/// The HTTP request or hub method of a scope of services. The execution context alone cannot say whose code is running, because a shared
/// worker inherits that of the request that happens to start it. Thread-safe.
/// </summary>
internal sealed class HostCall
{
    private static readonly AsyncLocal<HostCall> Flowing = new();

    private readonly Lock _lock = new();
    private Func<HostCaller>? _caller;

    /// <summary>The call that has started the running code, and may have ended since.</summary>
    public static HostCall? Current => Flowing.Value;

    /// <summary>Whether the call has ended, and had no right to act as the member.</summary>
    public bool EndedAsStranger { get; private set; }

    /// <summary>Examines the caller, unless the call has ended: the server then reuses its HttpContext for other requests.</summary>
    public bool TryRead<T>(Func<HostCaller, T> read, out T? result)
    {
        lock (_lock)
        {
            result = _caller is null ? default : read(_caller());
            return _caller is not null;
        }
    }

    /// <summary>Only an async method may call this, because only that restores its caller's execution context.</summary>
    /// <param name="scope">The call's services.</param>
    /// <param name="caller">Is asked each time, because middleware authenticates a request after it has begun.</param>
    public static HostCall Begin(IServiceProvider scope, Func<HostCaller> caller)
    {
        var call = Flowing.Value = scope.GetRequiredService<HostCall>();
        lock (call._lock)
            call._caller = caller;
        return call;
    }

    public void End(bool isStranger)
    {
        lock (_lock)
            (EndedAsStranger, _caller) = (isStranger, null);
    }
}

/// <summary>Makes each HTTP request a <see cref="HostCall"/>.</summary>
internal sealed class HttpCalls(EndUsers users) : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(ServeAsync));

    private async Task ServeAsync(HttpContext http, RequestDelegate rest)
    {
        var call = HostCall.Begin(http.RequestServices, () => new(http.User, http));
        try
        {
            await rest(http);
        }
        finally
        {
            call.End(users.IsStranger(new(http.User, http)));
        }
    }
}
