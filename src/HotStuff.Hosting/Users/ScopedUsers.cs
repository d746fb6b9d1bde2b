using System.Security.Claims;
using HotStuff.Typed;

namespace HotStuff.Hosting;

/// <summary>Gives a client the user of its own call, only while that call lasts, and only in code that the call runs.</summary>
/// <param name="users">The host's users.</param>
/// <param name="own">The call of the scope that has injected the client; null for a singleton's client, which all callers share.</param>
internal sealed class ScopedUsers(EndUsers users, HostCall? own) : IEndUsers
{
    public void Admit()
    {
        // A shared client is free again once the call has ended, or a worker that a stranger's request has started could never work.
        if (HasStranger(HostCall.Current) || (own is not null && (HasStranger(own) || own.EndedAsStranger)))
            throw users.RefuseStranger();
    }

    public string? CurrentName() => own is not null && own == HostCall.Current && own.TryRead(users.NameOf, out var name)
        ? name
        : throw new InvalidOperationException(
            "an IUserRequest gets its user only from the TypedClient that a running HTTP request or hub method has injected, so make a "
            + "service that acts for the caller scoped. Other code sends it with client.ForUser(user), or ForUser(null) for the member");

    public string NameOf(ClaimsPrincipal user) => users.NameOf(user);

    private bool HasStranger(HostCall? call) => call is not null && call.TryRead(users.IsStranger, out var isStranger) && isStranger;
}
