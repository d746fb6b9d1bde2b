using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>
/// The names of end users on a chain that was founded in typed format 6 or later: the member, a slash, and the name that the member knows,
/// as in <c>alpha/ann</c>. No member's name or id has a slash, so the users of two members never have the same name.
/// </summary>
/// <remarks>The genesis decides, so that no later epoch, snapshot or restore can change the names in a chain's rows.</remarks>
internal static class UserNames
{
    public static bool HaveMembers(ProtocolLimits genesis) => genesis.TypedFormat >= 6;

    public static string Of(string member, string user) => $"{member}/{user}";

    /// <summary>Null if the name has no slash.</summary>
    public static string? MemberIn(string name) => name.IndexOf('/', StringComparison.Ordinal) is >= 0 and var end ? name[..end] : null;

    /// <summary>A member that has joined without a name keeps its id in the names of its users.</summary>
    public static bool IsOf(ClientGrant caller, string name) =>
        MemberIn(name) is { } member && (member == caller.OwnerName || member == caller.Owner);
}
