using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Client;

/// <summary>Gives the users of one member or observer their <see cref="UserNames"/>.</summary>
/// <param name="member">What precedes the names. It never changes for a member.</param>
/// <param name="owners">The chain's list of owners.</param>
internal sealed class MemberUsers(string member, OwnerList owners)
{
    /// <summary>Null if names stay as they are: on an older chain, or for a client without a grant.</summary>
    /// <param name="caller">The client's grant, or an observer.</param>
    /// <param name="epochs">The terms of all known epochs, oldest first.</param>
    public static MemberUsers? Of(ClientGrant? caller, IReadOnlyList<ProtocolLimits> epochs) =>
        caller is null || !UserNames.HaveMembers(epochs[0])
            ? null
            : new(caller.IsObserver ? caller.Owner : ClientMember.Of(caller.AuthorityKey, epochs).FirstName, epochs[^1].Owners);

    /// <summary>The name of an authenticated caller, who may have chosen a text that looks like another's full name.</summary>
    public string NameOfCaller(string user) => UserNames.Of(member, user);

    /// <summary>A name that code has given, possibly from a row. That of another member's user stays, and replicas reject it.</summary>
    public string Complete(string name) =>
        UserNames.MemberIn(name) is { } first && (first == member || (owners.Named(first) ?? owners.Of(first)) is not null)
            ? name
            : NameOfCaller(name);
}
