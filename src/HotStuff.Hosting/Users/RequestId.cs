using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.ModelBinding;
using Microsoft.Extensions.DependencyInjection;

namespace HotStuff.Hosting;

/// <summary>
/// A caller's request identifier, as a parameter of an endpoint, a controller or a hub method. Pass it to <c>SendAsync</c>. Over HTTP, it
/// is the header <c>Idempotency-Key</c>.
/// </summary>
/// <param name="Value">The caller's key, after the authenticated user if there is one; null if the key is absent or empty.</param>
[ModelBinder<RequestIdBinder>]
public readonly record struct RequestId(string? Value)
{
    internal const string Header = "Idempotency-Key";

    /// <summary>The identifier as text.</summary>
    public static implicit operator string?(RequestId id) => id.Value;

    /// <summary>Reads the header. ASP.NET Core calls it.</summary>
    public static ValueTask<RequestId> BindAsync(HttpContext http)
    {
        ArgumentNullException.ThrowIfNull(http);
        var key = http.Request.Headers[Header].ToString();
        // The header's specification quotes the key, and most clients do not.
        if (key is ['"', .., '"'])
            key = Microsoft.Net.Http.Headers.HeaderUtilities.UnescapeAsQuotedString(key).ToString();
        return new(new RequestId(key.Length > 0 && http.RequestServices is { } services
            ? ActivatorUtilities.GetServiceOrCreateInstance<EndUsers>(services).IdentifierOf(key, http.User, http)
            : key.Length > 0 ? key : null));
    }
}

/// <summary>Controllers do not call <see cref="RequestId.BindAsync"/> themselves.</summary>
internal sealed class RequestIdBinder : IModelBinder
{
    public async Task BindModelAsync(ModelBindingContext bindingContext) =>
        bindingContext.Result = ModelBindingResult.Success(await RequestId.BindAsync(bindingContext.HttpContext));
}
