using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>What a node is to the queries of its own host, by the epochs that it knows.</summary>
/// <param name="Epochs">Those epochs.</param>
/// <param name="JoinedAt">The first block of the first epoch that lists the node; null if none does yet.</param>
/// <param name="Observer">The node as a caller, if the last epoch that lists it has it as an observer. A removal keeps it.</param>
/// <param name="WasPromoted">Whether the node was an observer, and has become a validator.</param>
internal sealed record OwnRole(EpochChain Epochs, Height? JoinedAt, ClientGrant? Observer, bool WasPromoted)
{
    private bool IsOfMember { get; init; }

    /// <summary>The host of a member without a vote acts for that member in every call, like a validator's.</summary>
    public ClientGrant? CallerFor(ClientGrant? grant) => IsOfMember ? grant ?? Observer : Observer ?? grant;

    public static OwnRole Of(Membership known)
    {
        var self = known.Self;
        if (known.Chain.All.Where(epoch => epoch.FindNode(self) is not null).ToList() is not [var first, ..] listed)
            return new(known.Chain, JoinedAt: null, Observer: null, WasPromoted: false);
        var isObserver = listed[^1].FindObserver(self) is not null;
        return new(
            known.Chain,
            known.Chain.Before(first) is { } before ? known.History.EndOf(before.Epoch)!.Value.Height.Next : Height.Genesis,
            isObserver ? ClientGrant.OfObserver(known.Names.Of(self) ?? $"{self}") : null,
            WasPromoted: !isObserver && first.FindObserver(self) is not null)
        {
            IsOfMember = listed[^1].Terms.IsOfMemberWithoutVote(self),
        };
    }
}
