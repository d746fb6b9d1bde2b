using System.Security.Claims;
using HotStuff.Cluster;
using HotStuff.Typed;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace HotStuff.Hosting;

/// <summary>The function that <see cref="HotStuffWebExtensions.AddEndUsers"/> has chosen; null for the default.</summary>
internal sealed record UserNaming(Func<ClaimsPrincipal, string?>? NameOf);

/// <summary>Tells the callers of a host apart, in request identifiers and in requests. It refuses a caller whom it cannot name.</summary>
internal sealed class EndUsers(IServiceProvider services) : IEndUsers
{
    private const string MachinePrefix = "client_id=";
    private const int MaxLoggedRefusals = 100;

    // A person's token may have a client_id too, which all users of that client share.
    private static readonly string[] ClaimsOfPeople =
        [ClaimTypes.Name, ClaimTypes.Email, "name", "email", "username", "user_name", "preferred_username", "auth_time", "sid"];

    private readonly Func<ClaimsPrincipal, string?>? _nameOf = services.GetService<UserNaming>()?.NameOf;
    private readonly bool _hasSchemes = services.GetService<IOptions<AuthenticationOptions>>()?.Value.Schemes.Any() == true;
    private readonly IHttpContextAccessor? _requests = services.GetService<IHttpContextAccessor>();
    private readonly KnownIssuers _issuers = new(() => services.GetService<ClientConfiguration>()?.Genesis);
    private readonly HashSet<string> _logged = new(StringComparer.Ordinal);

    public string? CurrentName() => HubCalls.Current is { } call
        ? NameOf(Find(call.User, call.Endpoint))
        : _requests?.HttpContext is { } http
            ? NameOf(Find(http.User, http.GetEndpoint()))
            : throw new InvalidOperationException(
                "outside an HTTP request or a hub method, an IUserRequest needs its user: send it with client.As(user), "
                + "or with client.As(null) for the member itself");

    public string? NameOf(ClaimsPrincipal user) => NameOf(Identify(user));

    /// <summary>The request identifier for a caller's key. Retries depend on this text, so it must never change.</summary>
    public string? IdentifierOf(string? key, ClaimsPrincipal? caller, Endpoint? endpoint) =>
        string.IsNullOrEmpty(key) ? null
        // With a line break, a caller could write another user's identifier.
        : key.Contains('\n', StringComparison.Ordinal) ? throw new BadHttpRequestException("A request identifier must be one line.")
        : Find(caller, endpoint) is { } user ? $"{user.Issuer}\n{user.Name}\n{key}"
        : key;

    private static bool IsAuthenticated(ClaimsIdentity identity) => identity.IsAuthenticated;

    private static User? UserOf(ClaimsIdentity identity)
    {
        if ((identity.FindFirst(ClaimTypes.NameIdentifier) ?? identity.FindFirst("sub")) is { } subject)
            return subject.Value.StartsWith(MachinePrefix, StringComparison.Ordinal) ? null : new(subject.Value, subject.Issuer);
        return identity.FindFirst("client_id") is { Value.Length: > 0 } client && identity.Name is null
            && !identity.HasClaim(claim => ClaimsOfPeople.Contains(claim.Type, StringComparer.Ordinal))
                ? new(MachinePrefix + client.Value, client.Issuer)
                : null;
    }

    /// <summary>Null for an anonymous caller, where those are meant to be served.</summary>
    private User? Find(ClaimsPrincipal? caller, Endpoint? endpoint) =>
        caller?.Identities.Any(IsAuthenticated) != true
        && ((!_hasSchemes && _nameOf is null) || endpoint?.Metadata.GetMetadata<IAllowAnonymous>() is not null)
            ? null
            : Identify(caller);

    private User Identify(ClaimsPrincipal? caller)
    {
        if (caller?.Identities.Any(IsAuthenticated) != true)
            throw Refuse("it is anonymous, and its endpoint has neither RequireAuthorization nor AllowAnonymous");
        var user = _nameOf is null
            ? caller.Identities.Where(IsAuthenticated).Select(UserOf).FirstOrDefault(one => one is not null)
            : _nameOf(caller) is { } name ? new User(name, caller.FindFirst(claim => claim.Value == name)?.Issuer) : null;
        return !string.IsNullOrWhiteSpace(user?.Name) ? user : throw Refuse(
            (_nameOf is null ? "no claim identifies it, so pass AddEndUsers a function" : "the function of AddEndUsers gives it no name")
            + $". Its claims are {string.Join(", ", caller.Claims.Select(claim => claim.Type).Distinct(StringComparer.Ordinal))}");
    }

    // An identifier includes the issuer, but a name does not.
    private string? NameOf(User? user) =>
        user?.Issuer is { } issuer && _issuers.WhyNot(issuer) is { } problem ? throw Refuse(problem) : user?.Name;

    private BadHttpRequestException Refuse(string reason)
    {
        lock (_logged)
        {
            if (_logged.Count < MaxLoggedRefusals && _logged.Add(reason))
                services.GetService<ILoggerFactory>()?.CreateLogger(HostedReplica.LogCategory).CallerRefused(PlainText.Of(reason));
        }

        return new("The service cannot tell who the caller is. Its log says why.", StatusCodes.Status403Forbidden);
    }

    /// <param name="Name">What the rules see.</param>
    /// <param name="Issuer">If the name is the value of a claim, that claim's issuer, who alone keeps it unique.</param>
    private sealed record User(string Name, string? Issuer);
}
