using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace HotStuff.Hosting;

/// <summary>The function that <see cref="HotStuffWebExtensions.AddEndUsers"/> has chosen; null for the default.</summary>
internal sealed record UserNaming(Func<ClaimsPrincipal, string?>? NameOf);

/// <summary>Tells the callers of a host apart, in request identifiers and in requests. It refuses a caller whom it cannot name.</summary>
internal sealed class EndUsers(IServiceProvider services)
{
    private const string MachinePrefix = "client_id=";
    private const int MaxLoggedRefusals = 100;

    // A person's token may have a client_id too, which all users of that client share. Any further claim might describe that person.
    private static readonly string[] ClaimsOfMachines =
        ["iss", "aud", "exp", "nbf", "iat", "jti", "typ", "azp", "cnf", "scope", "role", "roles", ClaimTypes.Role];

    private readonly Func<ClaimsPrincipal, string?>? _nameOf = services.GetService<UserNaming>()?.NameOf;
    private readonly bool _hasSchemes = services.GetService<IOptions<AuthenticationOptions>>()?.Value.Schemes.Any() == true;
    private readonly bool _isDevelopment = services.GetService<IHostEnvironment>()?.IsDevelopment() == true;
    private readonly bool _hasFallback = services.GetService<IOptions<AuthorizationOptions>>()?.Value.FallbackPolicy is not null;
    private readonly KnownIssuers _issuers = new(() => services.GetService<ClientConfiguration>()?.Genesis);
    private readonly HashSet<string> _logged = new(StringComparer.Ordinal);

    /// <summary>Whether nobody has authenticated the caller, and nothing says that it may act as the member all the same.</summary>
    /// <remarks>Where authorization decides, only the host's own code runs before it, such as a handler that looks up an API key.</remarks>
    public bool IsStranger(HostCaller caller) =>
        !_isDevelopment && !_hasFallback && IsAnonymous(caller.User) && ApiToken.WasShown(caller.Http) != true
        && caller.Http?.GetEndpoint()?.Metadata.Any(one => one is IAuthorizeData || SaysWhoMayCall(one)) != true
        && caller.Method?.GetCustomAttributes(inherit: true).Any(SaysWhoMayCall) != true;

    public BadHttpRequestException RefuseStranger() => Refuse(
        "nobody has authenticated it, so it must not act as this member. Call UseApiToken, or authenticate users. "
        + "If everyone who reaches the route may do so, add AllowAnonymous to it");

    /// <summary>Null for the member itself.</summary>
    public string? NameOf(HostCaller caller)
    {
        caller.RequireUnexpired?.Invoke();
        return IsMember(caller.User, caller.Http) ? null : NameOf(caller.User);
    }

    public string NameOf(ClaimsPrincipal user)
    {
        var (name, _, issuer) = Identify(user);
        return issuer is not null && _issuers.WhyNot(issuer) is { } problem ? throw Refuse(problem) : name;
    }

    /// <summary>The request identifier for a caller's key. Retries depend on this text, so it must never change.</summary>
    public string? IdentifierOf(string? key, ClaimsPrincipal user, HttpContext? http) =>
        string.IsNullOrEmpty(key) ? null
        // With a line break, a caller could write another user's identifier.
        : key.Contains('\n', StringComparison.Ordinal) ? throw new BadHttpRequestException("A request identifier must be one line.")
        : IsMember(user, http) ? key
        : IsAnonymous(user) && http?.GetEndpoint()?.Metadata.GetMetadata<IAllowAnonymous>() is not null ? $"\n\n{key}"
        : $"{Identify(user).Scope}\n{key}";

    /// <summary>Whether an endpoint's metadata decides who gets in. The default and fallback policies admit every user.</summary>
    public static bool SaysWhoMayCall(object metadata) =>
        metadata is IAllowAnonymous or AuthorizationPolicy or IAuthorizeData { Policy.Length: > 0 } or IAuthorizeData { Roles.Length: > 0 };

    private static bool IsAnonymous(ClaimsPrincipal user) => !user.Identities.Any(identity => identity.IsAuthenticated);

    private static Claim? SubjectOf(ClaimsIdentity identity) => identity.FindFirst(ClaimTypes.NameIdentifier) ?? identity.FindFirst("sub");

    private static bool IsOfMachine(Claim claim) =>
        claim.Type.StartsWith("client_", StringComparison.Ordinal) || ClaimsOfMachines.Contains(claim.Type, StringComparer.Ordinal);

    private static User? ByDefault(ClaimsIdentity identity)
    {
        var (name, issuer) = SubjectOf(identity) is { } subject
            ? (subject.Value.StartsWith(MachinePrefix, StringComparison.Ordinal) ? null : subject.Value, subject.Issuer)
            : identity.FindFirst("client_id") is { Value.Length: > 0 } client && identity.Claims.All(IsOfMachine)
                ? (MachinePrefix + client.Value, client.Issuer)
                : (null, "");
        return name is null ? null : new(name, $"{issuer}\n{name}", issuer);
    }

    private static User ByFunction(string name, ClaimsIdentity identity)
    {
        var issuer = (SubjectOf(identity) ?? identity.Claims.FirstOrDefault())?.Issuer;
        return new(name, $"\n{name}", issuer is null || name.Contains(issuer, StringComparison.Ordinal) ? null : issuer);
    }

    /// <summary>The holder of the API token is the member itself, like each admitted caller of a host without authentication.</summary>
    private bool IsMember(ClaimsPrincipal user, HttpContext? http) =>
        IsAnonymous(user) && (ApiToken.WasShown(http) ?? (!_hasSchemes && _nameOf is null));

    private User Identify(ClaimsPrincipal caller)
    {
        if (IsAnonymous(caller))
            throw Refuse("it is anonymous. Its endpoint must require authorization, or allow anonymous callers and use client.ForUser");
        var identities = caller.Identities.Where(identity => identity.IsAuthenticated);
        var user = _nameOf is null ? identities.Select(ByDefault).FirstOrDefault(one => one is not null)
            : _nameOf(caller) is { } name ? ByFunction(name, identities.First())
            : null;
        return !string.IsNullOrWhiteSpace(user?.Name) ? user : throw Refuse(
            (_nameOf is null ? "no claim identifies it, so pass AddEndUsers a function" : "the function of AddEndUsers gives it no name")
            + $". Its claims are {string.Join(", ", caller.Claims.Select(claim => claim.Type).Distinct(StringComparer.Ordinal))}");
    }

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
    /// <param name="Scope">What precedes the user's keys.</param>
    /// <param name="Issuer">The issuer among whose users alone the name is unique; null if the name includes it.</param>
    private sealed record User(string Name, string Scope, string? Issuer);
}
