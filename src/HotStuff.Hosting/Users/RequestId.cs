using System.Text;
using HotStuff.Typed;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Mvc.ModelBinding;
using Microsoft.Extensions.DependencyInjection;

namespace HotStuff.Hosting;

/// <summary>
/// A caller's request identifier, as a parameter of an endpoint, a controller or a hub method. Pass it to <c>SendAsync</c>. Over HTTP, it
/// is the header <c>Idempotency-Key</c>.
/// </summary>
/// <remarks>
/// Derive further identifiers from the whole <see cref="RequestId"/>, as in <c>$"{key}/price"</c>. Without a key, its text is different in
/// each request, so those identifiers are too. <c>SendAsync</c> takes that text itself as no identifier.
/// </remarks>
/// <param name="Value">The caller's key, after the authenticated user if there is one; null if the key is absent or empty.</param>
[ModelBinder<RequestIdBinder>]
public readonly record struct RequestId(string? Value)
{
    internal const string Header = "Idempotency-Key";

    private static readonly object ItemKey = new();

    // Tells requests without a key apart. It is empty in the default value, which belongs to no request.
    private readonly Guid _request = string.IsNullOrEmpty(Value) ? Guid.NewGuid() : default;

    private string Text => string.IsNullOrEmpty(Value) ? AbsentKey.TextOf(_request == default ? Guid.NewGuid() : _request) : Value;

    /// <summary>The identifier as text, which is never null or empty. Only <see cref="Value"/> tells whether there is a key.</summary>
    public static implicit operator string?(RequestId id) => id.Text;

    /// <summary>Reads the header. ASP.NET Core calls it.</summary>
    public static ValueTask<RequestId> BindAsync(HttpContext http)
    {
        ArgumentNullException.ThrowIfNull(http);
        var key = http.Request.Headers[Header].ToString();
        // The header's specification quotes the key, and most clients do not.
        if (key is ['"', .., '"'])
            key = Microsoft.Net.Http.Headers.HeaderUtilities.UnescapeAsQuotedString(key).ToString();
        if (key.Length == 0)
            return new((RequestId)(http.Items[ItemKey] ??= new RequestId(null)));
        return new(new RequestId(http.RequestServices is { } services
            ? ActivatorUtilities.GetServiceOrCreateInstance<EndUsers>(services).IdentifierOf(key, http.User, http)
            : key));
    }

    /// <summary>Whether both have the same key, or belong to the same request without one.</summary>
    public bool Equals(RequestId other) => Value == other.Value && (!string.IsNullOrEmpty(Value) || _request == other._request);

    /// <inheritdoc/>
    public override int GetHashCode() => string.IsNullOrEmpty(Value) ? _request.GetHashCode() : StringComparer.Ordinal.GetHashCode(Value);

    // Stored responses depend on the identifiers that programs derive from ToString, so its text for a key must never change.
    private bool PrintMembers(StringBuilder builder)
    {
        builder.Append("Value = ").Append(Text);
        return true;
    }
}

/// <summary>Controllers do not call <see cref="RequestId.BindAsync"/> themselves.</summary>
internal sealed class RequestIdBinder : IModelBinder
{
    public async Task BindModelAsync(ModelBindingContext bindingContext) =>
        bindingContext.Result = ModelBindingResult.Success(await RequestId.BindAsync(bindingContext.HttpContext));
}
