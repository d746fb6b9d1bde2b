using System.Globalization;
using HotStuff.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace HotStuff.Hosting;

/// <summary>Who may read a stream, which has the commands and rows of all users, and for how long.</summary>
internal static class StreamAccess
{
    // Timers have a limit of 49 days. The subscriber reconnects.
    private static readonly TimeSpan MaxLifetime = TimeSpan.FromDays(30);

    /// <summary>Null if the stream may begin.</summary>
    public static IResult? Refusal(HttpContext http, TimeProvider time)
    {
        if (ApiToken.WasShown(http) != true && http.GetEndpoint()?.Metadata.Any(EndUsers.SaysWhoMayCall) != true
            && !http.RequestServices.GetRequiredService<IHostEnvironment>().IsDevelopment())
        {
            const string Detail = "this stream has the data of all users, so the host must say who may read it: "
                + "with a policy or a role in RequireAuthorization, with AllowAnonymous, or with UseApiToken";
            return CommandProblems.Of(403, "Denied", Detail);
        }

        // Schemes tolerate a token for some minutes after its end. Its stream would end at once, and reconnect all that time.
        return LifetimeOf(http, time) == TimeSpan.Zero ? CommandProblems.Of(401, "Unauthorized", "the credentials have expired") : null;
    }

    /// <summary>The time until the caller's credentials expire. ASP.NET Core checks them only when a request begins.</summary>
    public static TimeSpan LifetimeOf(HttpContext http, TimeProvider time)
    {
        // Middleware that replaces the user also removes the result of the authentication.
        var end = http.Features.Get<IAuthenticateResultFeature>()?.AuthenticateResult?.Properties?.ExpiresUtc - DateTimeOffset.UnixEpoch;
        var seconds = end?.TotalSeconds
            ?? (long.TryParse(http.User.FindFirst("exp")?.Value, CultureInfo.InvariantCulture, out var claimed) ? claimed : null);
        return seconds - (time.GetUtcNow() - DateTimeOffset.UnixEpoch).TotalSeconds is { } left
            ? TimeSpan.FromSeconds(Math.Clamp(left, 0, MaxLifetime.TotalSeconds))
            : Timeout.InfiniteTimeSpan;
    }
}
