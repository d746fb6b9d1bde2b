using System.Security.Claims;

namespace HotStuff.Typed;

/// <summary>The callers of a host, as one client sees them. Each method throws for a caller whom it refuses.</summary>
internal interface IEndUsers
{
    /// <summary>Refuses code that runs for a caller who must not act as the member.</summary>
    void Admit();

    /// <summary>The caller of the request to which the client belongs; null for the member itself.</summary>
    string? CurrentName();

    string NameOf(ClaimsPrincipal user);
}
