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

    private static readonly TimeSpan SeedInterval = TimeSpan.FromSeconds(5);

    private readonly OpsMembers.Listing _listing = new();
    private readonly TimeSpan _leaveTimeout;
    private readonly TaskCompletionSource _seedsFound = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private OpsSystem(ActorSystem system, TimeSpan leaveTimeout, IEnumerable<string> seeds, TimeSpan seedInterval)
    {
        System = system;
        Cluster = Akka.Cluster.Cluster.Get(system);
        _leaveTimeout = leaveTimeout;
        system.ActorOf(OpsMembers.Props(_listing), "members");
        var others = seeds.Select(Akka.Actor.Address.Parse).Where(seed => seed != Cluster.SelfAddress).ToList();
        if (others.Count > 0)
        {
            var watch = new SeedWatch.Setup(others, () => SeedWatch.ReachableIn(Cluster.State), SeedWatch.CanConnectAsync, _seedsFound);
            system.ActorOf(SeedWatch.Props(watch with { Interval = seedInterval }), "seed-watch");
        }

        // Removal ends the membership but not the node, which may rejoin.
        Cluster.RegisterOnMemberRemoved(() => _ = system.Terminate());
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

    /// <summary>Completes when the seeds have formed a new cluster, so this member must leave and rejoin.</summary>
    internal Task SeedsFound => _seedsFound.Task;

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
        TimeSpan? seedInterval = null)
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

        var config = ConfigurationFactory.ParseString($$"""
            akka.loglevel = {{settings.LogLevel.ToUpperInvariant()}}
            {{(loggers is null ? "" : $"akka.loggers = [{Quoted(loggers)}]")}}
            akka.remote.sockets {
              hostname = "{{ops.BindHost ?? host}}"
              public-hostname = "{{HostNames.InAddress(host)}}"
              port = {{port}}
            }
            akka.cluster.seed-nodes = [{{Quoted(seeds)}}]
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
            return new OpsSystem(system, ops.LeaveTimeout, seeds, seedInterval ?? SeedInterval);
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
        if (Cluster.State.Members.Any(member => member.Address != Cluster.SelfAddress))
        {
            using var timeout = new CancellationTokenSource(_leaveTimeout, HostRuntime.Default.Time);
            await Cluster.LeaveAsync(timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await AkkaLogs.DrainAsync(System);
        await System.Terminate();
    }

    /// <summary>Waits until the seeds form a new cluster, then leaves and rejoins.</summary>
    /// <param name="join">Starts the replacement system; retried while the port is in use.</param>
    internal async Task FollowSeedsAsync(Action join)
    {
        await SeedsFound;
        System.Log.Info("rejoining the management cluster, because a seed runs outside it; consensus is not affected");
        await LeaveAsync();
        while (true)
        {
            try
            {
                join();
                return;
            }
            catch (SettingsException)
            {
                // The system may need a moment to free the port.
                await Task.Delay(SeedInterval, HostRuntime.Default.Time);
            }
        }
    }

    /// <summary>Asks another member to leave. It is gone when all members have agreed.</summary>
    public void Leave(OpsMember member) => Cluster.Leave(Akka.Actor.Address.Parse(member.Address));

    /// <summary>Removes a member, running or not. This does not affect consensus.</summary>
    public void Down(OpsMember member) => Cluster.Down(Akka.Actor.Address.Parse(member.Address));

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
