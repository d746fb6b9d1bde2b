using HotStuff.Crypto;
using HotStuff.Web;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;

namespace HotStuff.Hosting;

/// <summary>The secret with which a member's own systems call its web API. They act as the member, and are no end users.</summary>
internal sealed class ApiToken(AccessToken token)
{
    public const string DefaultFile = "api.token";

    private const string Scheme = "Bearer";

    /// <summary>Null if the request was not checked.</summary>
    /// <remarks>It is an item, because SignalR keeps those for long polling, unlike features.</remarks>
    public static bool? WasShown(HttpContext? http) => http?.Items.TryGetValue(typeof(ApiToken), out var was) == true ? (bool?)was : null;

    /// <exception cref="ConfigurationProblemException">The file is unusable, or cannot be created.</exception>
    public static ApiToken LoadOrCreate(string file) =>
        new(File.Exists(file) ? AccessToken.Load(file) : new AccessToken(TokenFile.Generate(file)));

    public Task CheckAsync(HttpContext http, RequestDelegate next)
    {
        var isShown = http.Request.Headers.Authorization is [{ } header] && header.Split(' ', 2) is [var scheme, var shown]
            && scheme.Equals(Scheme, StringComparison.OrdinalIgnoreCase) && token.IsToken(shown.Trim());
        http.Items[typeof(ApiToken)] = isShown;
        if (!isShown && http.GetEndpoint()?.Metadata.GetMetadata<IAllowAnonymous>() is null)
        {
            http.Response.Headers.WWWAuthenticate = Scheme;
            const string Detail = $"send the header 'Authorization: {Scheme} TOKEN', with the token in the host's {DefaultFile}";
            return CommandProblems.Of(401, "Unauthorized", Detail).ExecuteAsync(http);
        }

        return next(http);
    }
}
