using System.Net.Sockets;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Configuration;
using Akka.Event;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>
/// The management cluster: an Akka.Cluster of all nodes, for operators and dashboards. Any member can down any other, so consensus never
/// depends on membership.
/// </summary>
internal sealed class OpsSystem
{
    /// <summary>The system's name, part of every address.</summary>
    public const string Name = "ops";

    private readonly OpsMembers.Listing _listing = new();
    private readonly TimeSpan _leaveTimeout;
    private readonly TaskCompletionSource<bool> _rejoins = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private OpsSystem(ActorSystem system, TimeSpan leaveTimeout, IEnumerable<string> seeds)
    {
        System = system;
        Cluster = Akka.Cluster.Cluster.Get(system);
        _leaveTimeout = leaveTimeout;
        system.ActorOf(OpsMembers.Props(_listing), "members");
        system.ActorOf(OpsHealer.Props(this, [.. seeds.Select(Akka.Actor.Address.Parse)]), "healer");
    }

    /// <summary>Whether the node has left the cluster, or was downed.</summary>
    public bool HasEnded => System.WhenTerminated.IsCompleted;

    /// <summary>The ActorSystem, for operator commands.</summary>
    public ActorSystem System { get; }

    /// <summary>The members as this node sees them, ordered by address.</summary>
    public IReadOnlyList<OpsMember> Members => _listing.Members;

    /// <summary>Membership changes, one line each, until this member is removed.</summary>
    public Broadcast<string> Changes => _listing.Changes;

    /// <summary>This node's address: <c>akka.tcp://ops@host:port</c>.</summary>
    public string Address => Cluster.SelfAddress.ToString();

    /// <summary>The Akka.Cluster leader, if this node sees one. It is unrelated to the consensus leader.</summary>
    public string? Leader => Cluster.State.Leader?.ToString();

    private Akka.Cluster.Cluster Cluster { get; }

    /// <summary>Starts the system. Without <paramref name="security"/>, members are not authenticated.</summary>
    internal static OpsSystem Start(
        NodeSettings settings,
        string host,
        int port,
        IReadOnlyList<string> seeds,
        IReadOnlyList<string>? loggers,
        string role,
        ReplicaSecurity? security = null,
        bool isRejoining = false)
    {
        if (security is null && settings.Tls == TlsMode.Required)
            throw SettingsReader.Refused("tls", "required", "auto and off, unless this is a seed with hotstuff.ops.secret-file");
        var ops = settings.Ops;
        host = ops.Host ?? host;
        port = ops.Port == 0 ? port : ops.Port;
        if (ops.Seeds.Count > 0)
            seeds = ops.Seeds;
        loggers = ActorLog.Loggers(settings, loggers);
        seeds = [.. seeds.Select(seed => $"akka.tcp://{Name}@{seed}")];
        // The first seed would found a cluster again before it is invited.
        var asked = seeds.Except(
            isRejoining ? [$"akka.tcp://{Name}@{HostNames.WithPort(host, port)}"] : [], StringComparer.OrdinalIgnoreCase);

        var config = ConfigurationFactory.ParseString($$"""
            akka.loglevel = {{settings.LogLevel.ToUpperInvariant()}}
            {{(loggers is null ? "" : $"akka.loggers = [{Quoted(loggers)}]")}}
            akka.remote.sockets {
              hostname = "{{ops.BindHost ?? host}}"
              public-hostname = "{{HostNames.InAddress(host)}}"
              port = {{port}}
            }
            akka.cluster.seed-nodes = [{{Quoted(asked)}}]
            akka.cluster.roles = ["{{role}}"]
            akka.cluster.app-version = "{{ProgramVersion.OfMember}}"
            """).WithFallback(ops.Akka)
            .WithFallback(NodeConfiguration.Resource("ops.conf")).WithFallback(DistributedPubSub.DefaultConfig());
        try
        {
            var setup = ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config), QuietRemoting.Setup, new BoundAddresses());
            if (security is not null)
                setup = setup.And(security);
            var system = ActorSystem.Create(Name, ActorLog.AddTo(setup, settings));
            var bound = BoundAddresses.Of(system).EndPoints;
            PortLog.Write(system.Log, "management cluster members", "hotstuff.ops.bind-host", ops.BindHost ?? host, bound);
            return new OpsSystem(system, ops.LeaveTimeout, seeds);
        }
        catch (Exception exception) when (Causes.Find<SocketException>(exception) is { } cause)
        {
            throw ListenProblem.Of("ops", ListenProblem.HostKey(ops.Host, ops.BindHost), ops.BindHost ?? host, port, cause);
        }
    }

    /// <summary>
    /// Leaves the cluster and terminates the system. Leaving needs the agreement of the other members, if any. On timeout the system
    /// terminates anyway, and the other members see this node as unreachable.
    /// </summary>
    public async Task LeaveAsync()
    {
        StayOut();
        if (Cluster.State.Members.Any(member => member.Address != Cluster.SelfAddress))
        {
            using var timeout = new CancellationTokenSource(_leaveTimeout, HostRuntime.Default.Time);
            await Cluster.LeaveAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await TerminateAsync();
    }

    /// <summary>Records that the node leaves on request, and must not rejoin by itself.</summary>
    internal void StayOut() => _rejoins.TrySetResult(false);

    /// <summary>Terminates the system without leaving. Akka lets a node join again only with a new system.</summary>
    internal void End(string reason)
    {
        if (_rejoins.TrySetResult(true))
            System.Log.Info("rejoining the management cluster, because {0}; consensus is not affected", reason);
        _ = TerminateAsync();
    }

    /// <summary>Waits until the system terminates, and then rejoins. Returns false if the node has left on request.</summary>
    /// <param name="join">Starts the replacement system; retried while the port is in use.</param>
    internal async Task<bool> RejoinAsync(Action join)
    {
        await System.WhenTerminated;
        StayOut();
        while (await _rejoins.Task)
        {
            try
            {
                join();
                return true;
            }
            catch (SettingsException)
            {
                // The system may need a moment to free the port.
                await Task.Delay(TimeSpan.FromSeconds(1), HostRuntime.Default.Time);
            }
        }

        return false;
    }

    /// <summary>Asks another member to leave. It is gone when all members have agreed.</summary>
    public void Leave(OpsMember member) => Cluster.Leave(Akka.Actor.Address.Parse(member.Address));

    /// <summary>Removes a member, running or not. One that can still leave is asked to, because a downed node rejoins.</summary>
    public void Down(OpsMember member)
    {
        if (member is { IsReachable: true, Status: not ("leaving" or "exiting") })
            Leave(member);
        else
            Cluster.Down(Akka.Actor.Address.Parse(member.Address));
    }

    private async Task TerminateAsync()
    {
        await AkkaLogs.DrainAsync(System);
        await System.Terminate();
    }

    private static string Quoted(IEnumerable<string> values) => string.Join(", ", values.Select(value => $"\"{value}\""));
}

/// <summary>A process in the management cluster, with or without a replica. Thread-safe.</summary>
internal interface IManagedNode
{
    /// <summary>The management cluster membership; null while not a member.</summary>
    OpsSystem? Ops { get; }

    /// <summary>The process's actor systems, for inspection.</summary>
    IReadOnlyList<ActorSystem> Systems { get; }

    /// <summary>Why the process stays out of the management cluster, in one line; null if it may join.</summary>
    internal string? WhyNoMembership => null;

    /// <summary>Joins or rejoins the management cluster.</summary>
    /// <returns>False if it is already a member, or membership is disabled.</returns>
    bool JoinOps();
}
