using System.Net;
using Microsoft.AspNetCore.Http;

namespace HotStuff.Web;

/// <summary>An access decision. Status is 401, 403, or 0 if allowed.</summary>
internal readonly record struct AccessVerdict(int Status, string Reason = "", bool GrantsCookie = false)
{
    public bool IsAllowed => Status == 0;
}

/// <summary>Access control of the HTTP port. Remote callers without the token may only read the health endpoints.</summary>
/// <remarks>
/// The HTTP gateway always needs the token. Local callers may read the rest, which has no rows and changes nothing, but only under a local
/// name or the configured host: DNS rebinding also arrives locally, under a foreign name. Cross-site requests are rejected, except reads of
/// the live page and the health endpoints. Cookies ignore ports, so each replica has its own cookie name.
/// </remarks>
internal sealed class AccessRule(AccessToken? token, AccessToken? readToken, string host, string cookie)
{
    /// <summary>Allows only same-origin resources, and no framing.</summary>
    private const string ContentSecurityPolicy = "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    private static readonly string[] OwnNames = ["localhost", "127.0.0.1", "[::1]"];

    /// <summary>Both tokens open the page, and get the cookie of the weaker one.</summary>
    private AccessToken? Reader => readToken ?? token;

    /// <summary>The middleware. It enforces the rule and adds browser security headers.</summary>
    public Task InvokeAsync(HttpContext context, RequestDelegate next)
    {
        var headers = context.Response.Headers;
        headers.ContentSecurityPolicy = ContentSecurityPolicy;
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        headers.CacheControl = "no-store";

        var verdict = Judge(context);
        if (verdict.GrantsCookie)
        {
            context.Response.Cookies.Append(cookie, Reader!.Cookie, new CookieOptions
            {
                HttpOnly = true,
                SameSite = SameSiteMode.Strict,
                Secure = context.Request.IsHttps,
                Path = "/",
            });
        }

        if (verdict.IsAllowed)
            return next(context);
        if (verdict.Status == StatusCodes.Status401Unauthorized)
            headers.WWWAuthenticate = "Bearer";
        return Problems.Of(verdict.Status, verdict.Reason).ExecuteAsync(context);
    }

    /// <summary>Must run after routing.</summary>
    public AccessVerdict Judge(HttpContext context)
    {
        var request = context.Request;
        var access = context.GetEndpoint()?.Metadata.GetMetadata<Access>() ?? Access.Usual;
        var reads = HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);
        if (access.IsForAnyone && reads)
            return default;
        if (!(access.IsForOtherSites && reads) && IsFromAnotherSite(request))
            return new AccessVerdict(StatusCodes.Status403Forbidden, "cross-site requests are rejected");
        if (Reader is not null)
        {
            if (Bearer(request) is { } bearer && Opens(access, bearer))
                return default;
            // Restore the token's plus signs, which query decoding has turned into spaces. A token never contains a space.
            if (access.TakesTokenInQuery && request.Query["token"] is [{ Length: > 0 } shown] && Opens(access, shown.Replace(' ', '+')))
                return new AccessVerdict(0, GrantsCookie: true);
            // Browsers send the cookie automatically, and to every port of the host, so it authorizes only reads that show no rows.
            if (reads && !access.NeedsBearer && request.Cookies[cookie] is { } value && Reader.IsCookie(value))
                return default;
        }

        if (access.NeedsBearer)
        {
            return new AccessVerdict(
                StatusCodes.Status401Unauthorized,
                "the HTTP gateway requires the token: Authorization: Bearer ...; it is in hotstuff.http.token-file, "
                + "or else in the file http.token of the data directory");
        }

        if (!IsFromThisMachine(context))
        {
            return Reader is null
                ? new AccessVerdict(
                    StatusCodes.Status403Forbidden,
                    "remote callers may read only /healthz and /readyz; set hotstuff.http.read-token-file to allow more")
                : new AccessVerdict(StatusCodes.Status401Unauthorized, "remote callers must send the token: Authorization: Bearer ...");
        }

        return IsNameOfThisMachine(request.Host)
            ? default
            : new AccessVerdict(
                StatusCodes.Status403Forbidden,
                $"the Host header is not one of {string.Join(", ", OwnNames.Append(host).Distinct(StringComparer.OrdinalIgnoreCase))}");
    }

    private bool Opens(Access access, string shown) =>
        token?.IsToken(shown) == true || (!access.NeedsBearer && readToken?.IsToken(shown) == true);

    // Forwarding headers reveal a local proxy that relays remote callers.
    private static bool IsFromThisMachine(HttpContext context)
    {
        var headers = context.Request.Headers;
        return context.Connection.RemoteIpAddress is { } remote
            && IPAddress.IsLoopback(remote.IsIPv4MappedToIPv6 ? remote.MapToIPv4() : remote)
            && !headers.ContainsKey("Forwarded")
            && !headers.ContainsKey("X-Forwarded-For")
            && !headers.ContainsKey("X-Real-IP");
    }

    private static string? Bearer(HttpRequest request)
    {
        const string Scheme = "Bearer ";
        return request.Headers.Authorization is [{ } value] && value.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)
            ? value[Scheme.Length..].Trim()
            : null;
    }

    /// <summary>
    /// Whether a browser sent the request for another site. Browsers send <c>Sec-Fetch-Site</c> or <c>Origin</c>; other clients send
    /// neither.
    /// </summary>
    private static bool IsFromAnotherSite(HttpRequest request)
    {
        if (request.Headers["Sec-Fetch-Site"] is { Count: > 0 } site && site is not ["same-origin" or "none"])
            return true;
        return request.Headers.Origin is { Count: > 0 } origin
            && !(Uri.TryCreate(origin.ToString(), UriKind.Absolute, out var from)
                && string.Equals(from.Authority, request.Host.Value, StringComparison.OrdinalIgnoreCase));
    }

    private bool IsNameOfThisMachine(HostString name)
    {
        var bare = name.Host.Trim('[', ']');
        return string.Equals(bare, "localhost", StringComparison.OrdinalIgnoreCase)
            || string.Equals(bare, host, StringComparison.OrdinalIgnoreCase)
            || (IPAddress.TryParse(bare, out var address) && IPAddress.IsLoopback(address));
    }
}

/// <summary>An endpoint's access policy. The default, also for unknown paths, is <see cref="Usual"/>.</summary>
/// <param name="IsForAnyone">Allows unauthenticated reads from anywhere.</param>
/// <param name="TakesTokenInQuery">Accepts <c>?token=</c>, for browser requests that cannot set headers.</param>
/// <param name="IsForOtherSites">Allows cross-site reads.</param>
/// <param name="NeedsBearer">Requires the token in the header, also from local callers.</param>
internal sealed record Access(
    bool IsForAnyone = false, bool TakesTokenInQuery = false, bool IsForOtherSites = false, bool NeedsBearer = false)
{
    /// <summary>Local callers and token holders.</summary>
    public static Access Usual { get; } = new();

    /// <summary>Load balancer probes.</summary>
    public static Access Health { get; } = new(IsForAnyone: true, IsForOtherSites: true);

    /// <summary>Routes that read or change the state.</summary>
    public static Access Gateway { get; } = new(NeedsBearer: true);

    public static Access Page { get; } = new(TakesTokenInQuery: true, IsForOtherSites: true);

    public static Access Feed { get; } = new(TakesTokenInQuery: true);
}
