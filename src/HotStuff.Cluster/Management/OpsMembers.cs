using Akka.Actor;
using Akka.Cluster;
using Member = Akka.Cluster.Member;

namespace HotStuff.Cluster;

/// <summary>Maintains the member list from cluster events and publishes its changes.</summary>
internal sealed class OpsMembers(OpsMembers.Listing listing) : UntypedActor
{
    private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(Context.System);
    private readonly Dictionary<UniqueAddress, Member> _members = [];
    private readonly HashSet<UniqueAddress> _unreachable = [];

    public static Props Props(Listing listing) => ActorProps.Of(() => new OpsMembers(listing));

    protected override void PreStart() => _cluster.Subscribe(
        Self,
        ClusterEvent.SubscriptionInitialStateMode.InitialStateAsEvents,
        typeof(ClusterEvent.IMemberEvent),
        typeof(ClusterEvent.IReachabilityEvent));

    protected override void PostStop()
    {
        _cluster.Unsubscribe(Self);
        listing.Changes.Complete();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ClusterEvent.MemberRemoved removed:
                _members.Remove(removed.Member.UniqueAddress);
                _unreachable.Remove(removed.Member.UniqueAddress);
                Publish(removed.Member, "removed");
                break;
            case ClusterEvent.IMemberEvent changed:
                _members[changed.Member.UniqueAddress] = changed.Member;
                Publish(changed.Member, StatusOf(changed.Member));
                break;
            case ClusterEvent.UnreachableMember unreachable:
                _unreachable.Add(unreachable.Member.UniqueAddress);
                Publish(unreachable.Member, "unreachable");
                break;
            case ClusterEvent.ReachableMember reachable:
                _unreachable.Remove(reachable.Member.UniqueAddress);
                Publish(reachable.Member, "reachable");
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Publish(Member member, string change)
    {
        listing.Members = [.. _members.Values.Select(Describe).OrderBy(known => known.Address, StringComparer.Ordinal)];
        listing.Changes.Publish($"{PlainText.Of(member.Address.ToString())} is {change}");
    }

    private OpsMember Describe(Member member) => new(
        PlainText.Of(member.Address.ToString()),
        [.. member.Roles.Select(PlainText.Of).Order(StringComparer.Ordinal)],
        StatusOf(member),
        !_unreachable.Contains(member.UniqueAddress),
        PlainText.Of(member.AppVersion.Version));

    private static string StatusOf(Member member) => member.Status.ToString().ToLowerInvariant();

    /// <summary>The member list and its changes, for other threads.</summary>
    public sealed class Listing
    {
        public volatile IReadOnlyList<OpsMember> Members = [];

        public Broadcast<string> Changes { get; } = new(remembered: 0);
    }
}

/// <summary>A member of the management cluster, as another sees it.</summary>
/// <param name="Address">Its address: <c>akka.tcp://ops@host:port</c>.</param>
/// <param name="Roles">Its roles, in order.</param>
/// <param name="Status"><c>joining</c>, <c>weaklyup</c>, <c>up</c>, <c>leaving</c>, <c>exiting</c> or <c>down</c>.</param>
/// <param name="IsReachable">Whether its heartbeats arrive.</param>
/// <param name="Version">The version of its binary.</param>
internal sealed record OpsMember(string Address, IReadOnlyList<string> Roles, string Status, bool IsReachable, string Version)
{
    /// <summary>Whether <paramref name="address"/> identifies the member: the whole address, or <c>host:port</c>.</summary>
    public bool IsAt(string address) => Address == address || Address.EndsWith($"@{address}", StringComparison.Ordinal);

    /// <summary>The line of <c>cluster show</c>.</summary>
    public override string ToString() =>
        $"{Address} | [{string.Join(',', Roles)}] | {Status} | {(IsReachable ? "reachable" : "unreachable")} | {Version}";
}
