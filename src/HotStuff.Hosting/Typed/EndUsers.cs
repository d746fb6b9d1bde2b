using System.Reflection;
using System.Security.Claims;
using HotStuff.Typed;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace HotStuff.Hosting;

/// <summary>Tells the authenticated users of a web API apart, in request ids and in requests.</summary>
internal sealed class EndUsers(IHttpContextAccessor current, Func<ClaimsPrincipal, string?>? nameOf)
{
    private static readonly Func<object, object> Copy = typeof(object)
        .GetMethod(nameof(MemberwiseClone), BindingFlags.Instance | BindingFlags.NonPublic)!.CreateDelegate<Func<object, object>>();

    private static readonly PropertyInfo User = typeof(IUserRequest).GetProperty(nameof(IUserRequest.User))!;

    public static bool IsAuthenticated(ClaimsPrincipal user) => user.Identities.Any(identity => identity.IsAuthenticated);

    /// <summary>The request id for a user's key. Retries depend on this text, so it must never change.</summary>
    /// <remarks>A header has no line break, so no anonymous caller can choose a user's id.</remarks>
    public static string Scope(ClaimsPrincipal user, string key)
    {
        var id = IdOf(user);
        return $"{id.Issuer}\n{id.Value}\n{key}";
    }

    /// <summary>Outside an HTTP request, as in a background job, a request keeps the name that the code gave it.</summary>
    public IUserRequest WithUser(IUserRequest request)
    {
        if (current.HttpContext is not { User: var user })
            return request;
        var name = !IsAuthenticated(user) ? null : nameOf is null ? IdOf(user).Value : nameOf(user);
        if (name == request.User)
            return request;
        // Several users' requests may share the record.
        var copy = (IUserRequest)Copy(request);
        User.SetValue(copy, name);
        return copy;
    }

    private static Claim IdOf(ClaimsPrincipal user) => user.Identities.Where(identity => identity.IsAuthenticated)
        .Select(one => one.FindFirst(ClaimTypes.NameIdentifier) ?? one.FindFirst("sub") ?? one.FindFirst(one.NameClaimType))
        .FirstOrDefault(claim => claim is { Value.Length: > 0 })
        ?? throw new BadHttpRequestException("This user has no claim sub, NameIdentifier or Name.", StatusCodes.Status403Forbidden);
}

/// <summary>Warns once that a host without <see cref="EndUsers"/> has authenticated users.</summary>
internal sealed class SharedIdWarning(ILoggerFactory loggers)
{
    private bool _isLogged;

    public void Log()
    {
        if (!Interlocked.Exchange(ref _isLogged, value: true))
            loggers.CreateLogger(HostedReplica.LogCategory).UsersShareIds();
    }
}
