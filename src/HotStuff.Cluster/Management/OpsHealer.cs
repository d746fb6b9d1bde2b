using Akka.Actor;
using Akka.Cluster;
using Akka.Remote;
using Member = Akka.Cluster.Member;

namespace HotStuff.Cluster;

/// <summary>
/// Repairs what Akka.Cluster leaves to an operator. An unreachable member blocks every change of the membership, a node that was removed
/// in its absence never returns, a restarted seed knows only the other seeds, and two clusters never merge.
/// </summary>
internal sealed class OpsHealer(OpsSystem ops, Address[] seeds) : UntypedActor, IWithTimers
{
    // A node that wakes from a pause finds all others unreachable until their next heartbeats arrive.
    private const int TicksBeforeDowning = 3;
    private const int TicksBeforeOtherInviter = 3;
    private const int TicksBeforeFounding = 10;

    private readonly Akka.Cluster.Cluster _cluster = Akka.Cluster.Cluster.Get(Context.System);
    private Dictionary<UniqueAddress, int> _silentTicks = [];
    private Address? _inviter;
    private int _ticksSinceInvitation;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(OpsSystem ops, Address[] seeds) => ActorProps.Of(() => new OpsHealer(ops, seeds));

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(ClusterEvent.MemberLeft));
        Context.System.EventStream.Subscribe(Self, typeof(ClusterEvent.ClusterShuttingDown));
        Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
        Timers.StartPeriodicTimer(nameof(Tick), new Tick(), _cluster.Settings.HeartbeatInterval);
    }

    protected override void OnReceive(object message)
    {
        var state = _cluster.State;
        switch (message)
        {
            case Tick when state.Members.IsEmpty:
                FoundIfAlone();
                break;
            case Tick:
                DownBlockers(state);
                InviteSeeds(state);
                break;
            case OpsMessages.Invitation theirs when Sender.Path.Address.HasGlobalScope:
                OnInvitation(theirs, state);
                break;
            case ClusterEvent.MemberLeft left when left.Member.UniqueAddress == _cluster.SelfUniqueAddress:
                ops.StayOut();
                break;
            case ClusterEvent.ClusterShuttingDown or ThisActorSystemQuarantinedEvent:
                ops.End("the other members have removed this node");
                break;
        }
    }

    /// <summary>Akka lets only the first seed found a cluster, but that one may be dead.</summary>
    private void FoundIfAlone()
    {
        if (++_ticksSinceInvitation == TicksBeforeFounding && seeds.Contains(_cluster.SelfAddress))
            _cluster.JoinSeedNodes(seeds.Prepend(_cluster.SelfAddress).Distinct());
    }

    /// <summary>A dead member stays listed for operators until a node waits to join or leave.</summary>
    private void DownBlockers(ClusterEvent.CurrentClusterState state)
    {
        // Another member's report is not enough, because it outlasts that member.
        _silentTicks = state.Unreachable
            .Where(member => member.Status != MemberStatus.Down && !_cluster.FailureDetector.IsAvailable(member.Address))
            .ToDictionary(member => member.UniqueAddress, member => _silentTicks.GetValueOrDefault(member.UniqueAddress) + 1);
        if (state.Members.All(member => member.Status == MemberStatus.Up))
            return;
        foreach (var (silent, _) in _silentTicks.Where(entry => entry.Value >= TicksBeforeDowning))
            _cluster.Down(silent.Address);
    }

    private void InviteSeeds(ClusterEvent.CurrentClusterState state)
    {
        // A seed that has missed the answer to its request is listed, but sees no gossip.
        var present = Live(state).Select(member => member.Address).Intersect(state.SeenBy);
        foreach (var seed in seeds.Except([_cluster.SelfAddress, .. present]))
            Context.ActorSelection(Self.Path.ToStringWithAddress(seed)).Tell(InvitationTo(state));
    }

    /// <summary>Of two clusters, the members of the smaller one move.</summary>
    private void OnInvitation(OpsMessages.Invitation theirs, ClusterEvent.CurrentClusterState state)
    {
        if (state.Members.IsEmpty)
        {
            // Asking another member discards the answer of the first.
            if (_inviter is not null && _inviter != Sender.Path.Address && _ticksSinceInvitation < TicksBeforeOtherInviter)
                return;
            (_inviter, _ticksSinceInvitation) = (Sender.Path.Address, 0);
            _cluster.Join(_inviter);
        }
        else if (state.Members.All(member => member.UniqueAddress.Uid != theirs.Oldest))
        {
            var ours = InvitationTo(state);
            if ((ours.Members, ours.Oldest).CompareTo((theirs.Members, theirs.Oldest)) > 0)
                Sender.Tell(ours);
            else
                ops.End("other nodes have formed a separate one");
        }
    }

    private static IEnumerable<Member> Live(ClusterEvent.CurrentClusterState state) =>
        state.Members.Except(state.Unreachable).Where(member => member.Status is not (MemberStatus.Down or MemberStatus.Exiting));

    private static OpsMessages.Invitation InvitationTo(ClusterEvent.CurrentClusterState state) =>
        new() { Members = Live(state).Count(), Oldest = (Live(state).Min(Member.AgeOrdering) ?? state.Members[0]).UniqueAddress.Uid };

    private sealed record Tick;
}
