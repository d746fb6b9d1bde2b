using System.Net.Sockets;
using Akka.Actor;
using Akka.Cluster;

namespace HotStuff.Cluster;

/// <summary>
/// Detects that all seeds have restarted and formed a new cluster; Akka never merges clusters. <see cref="Setup.Found"/> completes when no
/// other seed has been a reachable member for a while, yet one accepts connections. The owner then rejoins.
/// </summary>
internal sealed class SeedWatch(SeedWatch.Setup setup) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    private int _missed;
    private bool _isSearching;

    /// <summary>The actor's dependencies. <paramref name="Answers"/> probes an address and must not throw.</summary>
    public sealed record Setup(
        IReadOnlyList<Address> Seeds, Func<IEnumerable<Address>> Reachable, Func<Address, Task<bool>> Answers, TaskCompletionSource Found)
    {
        public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(5);

        /// <summary>Consecutive checks without a seed before probing. A restarted seed needs a few seconds to rejoin.</summary>
        public int ChecksBeforeProbe { get; init; } = 6;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(Setup setup) => ActorProps.Of(() => new SeedWatch(setup));

    public static IEnumerable<Address> ReachableIn(ClusterEvent.CurrentClusterState state) => state.Members
        .Except(state.Unreachable)
        .Where(member => member.Status is not (MemberStatus.Down or MemberStatus.Removed))
        .Select(member => member.Address);

    public static async Task<bool> CanConnectAsync(Address address)
    {
        using var timeout = new CancellationTokenSource(ConnectTimeout, HostRuntime.Default.Time);
        try
        {
            using var socket = await TcpDialer.ConnectAsync(address.Host, address.Port!.Value, timeout.Token);
            return true;
        }
        catch (Exception exception) when (exception is SocketException or OperationCanceledException)
        {
            return false;
        }
    }

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Tick), new Tick(), setup.Interval, setup.Interval);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Tick:
                OnTick();
                break;
            case Searched searched:
                _isSearching = false;
                if (searched.Answered && _missed >= setup.ChecksBeforeProbe)
                    setup.Found.TrySetResult();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void OnTick()
    {
        _missed = setup.Reachable().Intersect(setup.Seeds).Any() ? 0 : _missed + 1;
        if (_missed < setup.ChecksBeforeProbe || _isSearching)
            return;
        _isSearching = true;
        _ = SearchAsync().PipeTo(Self);
    }

    private async Task<Searched> SearchAsync() => new((await Task.WhenAll(setup.Seeds.Select(setup.Answers))).Contains(true));

    private sealed record Searched(bool Answered);

    private sealed record Tick;
}
