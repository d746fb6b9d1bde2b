using System.Collections;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using Serilog;
using Serilog.Core;

namespace HotStuff.Laboratory;

/// <summary>Replicas inside this process. They share heap, thread pool and garbage collector with the clients.</summary>
internal sealed class InProcessCluster : IReplicaCluster
{
    private readonly Dictionary<ReplicaId, ReplicaNode> _nodes = [];
    private readonly List<ReplicaSigner> _signers = [];
    private readonly Logger _log;

    public InProcessCluster(ClusterSpec spec)
    {
        Directory = spec.CreateDirectory();
        Genesis = Directory.LoadGenesis();
        // Akka logs through the process-wide logger.
        _log = NodeLog.ToFile(Path.Combine(Directory.Root, "log", "replicas.log"));
    }

    public ClusterDirectory Directory { get; }

    public Genesis Genesis { get; }

    public IEnumerable<ChangedSetting> ChangedSettings =>
    [
        .. ChangedSetting.OfLocalNodes(Directory.ConfigFile, environment: new Hashtable()),
        new("processes", "one for all", "one per replica"),
    ];

    public async Task StartAsync(IReadOnlyList<ReplicaId> members, CancellationToken cancellationToken)
    {
        foreach (var id in members)
        {
            var settings = NodeLog.WithActors(Directory.NodeSettings(id, environment: new Hashtable()));
            var signer = ReplicaKeyFile.Load(settings.KeyFile, Genesis);
            _signers.Add(signer);
            _nodes[id] = await ReplicaNode.StartAsync(settings, Genesis, signer, new KeyValueStore(), cancellation: cancellationToken);
        }

        await ClusterStart.WaitAsync(Genesis, members, Problem, ClusterStart.BoundFor(members.Count), cancellationToken);
    }

    public bool IsRunning(ReplicaId id) => _nodes.TryGetValue(id, out var node) && !node.WhenStopped.IsCompleted;

    public string? Problem(ReplicaId id) => _nodes.TryGetValue(id, out var node) && node.WhenStopped.IsCompletedSuccessfully
        ? $"replica {id} stopped: {node.WhenStopped.Result.Failure ?? "it was asked to"}"
        : null;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Values.Select(node => node.StopAsync()));
        foreach (var signer in _signers)
            signer.Dispose();
        Log.Logger = Logger.None;
        await _log.DisposeAsync();
        System.IO.Directory.Delete(Directory.Root, recursive: true);
    }
}
