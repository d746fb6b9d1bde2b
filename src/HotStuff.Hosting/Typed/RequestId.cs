using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.ModelBinding;
using Microsoft.Extensions.DependencyInjection;

namespace HotStuff.Hosting;

/// <summary>The header <c>Idempotency-Key</c> as a parameter of an endpoint or controller. Pass it to <c>SendAsync</c>.</summary>
/// <param name="Value">
/// The header without its quotes; null if it is absent or empty. With <see cref="HotStuffWebExtensions.AddEndUsers"/>, the authenticated
/// user precedes it.
/// </param>
[ModelBinder<RequestIdBinder>]
public readonly record struct RequestId(string? Value)
{
    internal const string Header = "Idempotency-Key";

    /// <summary>The header's value.</summary>
    public static implicit operator string?(RequestId id) => id.Value;

    /// <summary>Reads the header. ASP.NET Core calls it.</summary>
    public static ValueTask<RequestId> BindAsync(HttpContext http)
    {
        ArgumentNullException.ThrowIfNull(http);
        var key = http.Request.Headers[Header].ToString();
        // The header's specification quotes the key, and most clients do not.
        if (key is ['"', .., '"'])
            key = Microsoft.Net.Http.Headers.HeaderUtilities.UnescapeAsQuotedString(key).ToString();
        return new(new RequestId(key.Length > 0 ? Scoped(key, http) : null));
    }

    private static string Scoped(string key, HttpContext http)
    {
        if (!EndUsers.IsAuthenticated(http.User) || http.RequestServices is not { } services)
            return key;
        if (services.GetService<EndUsers>() is not null)
            return EndUsers.Scope(http.User, key);
        services.GetService<SharedIdWarning>()?.Log();
        return key;
    }
}

/// <summary>Controllers do not call <see cref="RequestId.BindAsync"/> themselves.</summary>
internal sealed class RequestIdBinder : IModelBinder
{
    public async Task BindModelAsync(ModelBindingContext bindingContext) =>
        bindingContext.Result = ModelBindingResult.Success(await RequestId.BindAsync(bindingContext.HttpContext));
}
