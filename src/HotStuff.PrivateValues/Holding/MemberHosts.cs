using HotStuff.Consensus;

namespace HotStuff.PrivateValues;

/// <summary>What a host does for its member.</summary>
internal enum HostRole
{
    /// <summary>It serves the application, and works through the member's queues.</summary>
    Active,

    /// <summary>Its replica is in no epoch yet, so other members cannot reach it. It only copies the active host's values.</summary>
    Joining,

    /// <summary>Its replica was removed, or it is switched off. It only hands its values over to an active host.</summary>
    Leaving,

    /// <summary>It is a client of the member, and none of its own hosts. It only erases what it has.</summary>
    Unfit,
}

/// <summary>Tells this host's place among its member's hosts, by the epochs.</summary>
/// <param name="ownReplica">The index of this host's replica; null if it has none, or that has not started.</param>
/// <param name="findNode">Finds a replica in the epochs.</param>
/// <param name="isSwitchedOff">Whether the host runs only because it still has values.</param>
internal sealed class MemberHosts(Func<int?> ownReplica, Func<ReplicaId, NodePlace?> findNode, bool isSwitchedOff = false)
{
    // A member could otherwise make each fetch wait for all of its contacts.
    private const int MaxTriedOfOthers = 2;

    public static MemberHosts Alone { get; } = new(() => null, _ => null);

    public int? OwnReplica => ownReplica();

    public Contact Describe(Contact listening) => listening with { Replica = OwnReplica, IsLeaving = isSwitchedOff };

    public NodePlace? NodeOf(int? replica) => replica is { } index ? findNode(new ReplicaId(index)) : null;

    /// <summary>The role that a host wants. It stays active while its member has no other active host.</summary>
    public HostRole WishOf(Contact contact) => WishOf(contact.Replica, contact.IsLeaving);

    public List<Source> SiblingsIn(Overview overview) =>
        [.. overview.Members.Where(member => member.Id == overview.Self).SelectMany(member => SourcesOf(member, overview.Self))];

    public HostRole RoleIn(Overview overview) => SiblingsIn(overview).Exists(sibling => WishOf(sibling.Contact) == HostRole.Active)
        ? WishOf(OwnReplica, isSwitchedOff)
        : HostRole.Active;

    /// <summary>The hosts of a member that this host asks for values.</summary>
    public IEnumerable<Source> SourcesOf(Peer member, string self)
    {
        var all = member.Contacts.Select((contact, slot) => new Source(member.Id, member.Name, contact, slot, member.Id == self));
        return member.Id == self
            ? all.Where(source => source.Contact.Replica != OwnReplica || (isSwitchedOff && !source.Contact.IsLeaving))
            : all.Reverse().OrderBy(source => WishOf(source.Contact) == HostRole.Joining).ThenBy(source => WishOf(source.Contact))
                .ThenBy(source => NodeOf(source.Contact.Replica)?.Member != member.Id).Take(MaxTriedOfOthers);
    }

    private HostRole WishOf(int? replica, bool isLeaving) => (replica, NodeOf(replica)) switch
    {
        _ when isLeaving => HostRole.Leaving,
        (_, { HasLeft: true }) => HostRole.Leaving,
        (not null, null) => HostRole.Joining,
        _ => HostRole.Active,
    };
}
