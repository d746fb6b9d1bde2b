using Akka.Actor;
using HotStuff.Crypto;
using HotStuff.Transport;

namespace HotStuff.Cluster;

/// <summary>A standalone seed, which keeps the management cluster discoverable while replicas come and go.</summary>
internal sealed class OpsSeed : IManagedNode, IAsyncDisposable
{
    /// <summary>The default port of a seed.</summary>
    public const int DefaultPort = 4053;

    private readonly Lock _lock = new();
    private readonly Func<bool, OpsSystem> _start;
    private readonly TaskCompletionSource _removed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private OpsSystem _ops;
    private bool _isOver;

    private OpsSeed(Func<bool, OpsSystem> start)
    {
        _start = start;
        _ops = Begin(isRejoining: false);
    }

    public OpsSystem? Ops => _ops is { HasEnded: false } ops ? ops : null;

    public IReadOnlyList<ActorSystem> Systems => Ops is { } ops ? [ops.System] : [];

    /// <summary>Completes when the seed has left the cluster on request.</summary>
    internal Task WhenRemoved => _removed.Task;

    /// <summary>Starts a seed, which is listening on return.</summary>
    /// <param name="settings">Supplies the <c>ops</c> section, TLS mode and log level. Without listed seeds, this is the only one.</param>
    /// <param name="loggers">Class names of Akka loggers; null for Akka's own, which writes to the console.</param>
    /// <exception cref="SettingsException">The port cannot be bound, or the secret is missing.</exception>
    /// <exception cref="ConfigurationProblemException">The secret cannot be read.</exception>
    public static OpsSeed Start(NodeSettings settings, IReadOnlyList<string>? loggers = null)
    {
        var (host, port) = (settings.Ops.Host ?? "127.0.0.1", settings.Ops.Port == 0 ? DefaultPort : settings.Ops.Port);
        var security = SecurityOf(settings);
        return new OpsSeed(isRejoining =>
            OpsSystem.Start(settings, host, port, [HostNames.WithPort(host, port)], loggers, "seed", security, isRejoining));
    }

    /// <summary>One line for each setting that has no effect on a seed.</summary>
    internal static IEnumerable<string> Warnings(NodeSettings settings)
    {
        foreach (var line in IdleSettings.Warnings(settings))
            yield return line;
        if (!settings.Akka.IsEmpty)
            yield return IdleSettings.Line("the section akka", "a seed has the section hotstuff.ops, and hotstuff.log-level");
    }

    /// <summary>A seed has no identity keys, so authentication in either direction needs the secret.</summary>
    private static ReplicaSecurity? SecurityOf(NodeSettings settings)
    {
        if (settings.Ops.SecretFile is not { } file)
        {
            return settings.Tls == TlsMode.Off ? null : throw new SettingsException(
                "a seed needs a secret, from 'openssl rand -hex 24' for example: give it and all nodes the same hotstuff.ops.secret-file");
        }

        var secret = ManagementSecret.Load(file);
        return new ReplicaSecurity(
            settings.Tls,
            default,
            new OwnCertificate(default, () => null, HostRuntime.Default.Time) { Secret = secret },
            (_, _, _) => false,
            replicaAt: null,
            HostRuntime.Default.Time)
        {
            AdmitsMembersOnly = true,
            Secret = secret,
        };
    }

    public bool JoinOps() => Join(isRejoining: false);

    private bool Join(bool isRejoining)
    {
        lock (_lock)
        {
            if (_isOver || Ops is not null)
                return false;
            _ops = Begin(isRejoining);
            return true;
        }
    }

    private OpsSystem Begin(bool isRejoining)
    {
        var ops = _start(isRejoining);
        _ = WatchAsync(ops);
        return ops;
    }

    private async Task WatchAsync(OpsSystem ops)
    {
        if (!await ops.RejoinAsync(() => Join(isRejoining: true)))
            _removed.TrySetResult();
    }

    /// <summary>Leaves the cluster.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_lock)
            _isOver = true;
        if (Ops is { } ops)
            await ops.LeaveAsync();
    }
}
