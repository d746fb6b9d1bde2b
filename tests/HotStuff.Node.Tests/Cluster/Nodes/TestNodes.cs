using Akka.Configuration;
using HotStuff.Client.Tests.Support;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>The nodes of one chain, with real ports, in this process.</summary>
internal sealed class TestNodes : IAsyncDisposable
{
    private readonly List<ReplicaKeys> _keys;
    private readonly PortPlan _ports;
    private readonly Dictionary<int, ReplicaNode> _nodes = [];

    public TestNodes(int replicas, ProtocolLimits? limits = null, bool signedCommands = true, string signatures = "ed25519", int? ports = null)
    {
        _ports = PortPlan.From(FreePorts.BasePort(ports ?? 2 * replicas));
        (Genesis, var keys) = signedCommands
            ? KeyGenerator.Create("nodes", replicas, new() { Limits = limits ?? Limits, Signatures = signatures, HasExactQuotas = limits is not null }, _ports.Local)
            : UnsignedChain.Generate("nodes", replicas, limits ?? Limits, _ports.Local);
        _keys = [.. keys];
        Directory = System.IO.Directory.CreateTempSubdirectory("hotstuff-nodes-").FullName;
    }

    /// <summary>The default chain, with small blocks.</summary>
    public static ProtocolLimits Limits { get; } =
        ChainOptions.Default.Limits with { MaxBlockCommands = 100, MaxBlockBytes = 4096, MaxCommandBytes = 512 };

    public Genesis Genesis { get; private set; }

    public string Directory { get; }

    /// <summary>Whether replicas and clients encrypt their connections on this machine.</summary>
    public TlsMode Tls { get; init; }

    /// <summary>Receives the log of all nodes; null for no logging.</summary>
    public ActorLog? Log { get; init; }

    public ClientOptions ClientOptions => new() { Genesis = Genesis, Tls = Tls, ConnectTimeout = TimeSpan.FromSeconds(20) };

    public IReadOnlyDictionary<int, ReplicaNode> Nodes => _nodes;

    public async Task<ReplicaNode> StartAsync(
        int index, string settings = "", IStateMachine? machine = null, Func<IReplicaSigner, IReplicaSigner>? signer = null, bool durable = false)
    {
        var config = ConfigurationFactory.ParseString($$"""
            hotstuff {
              log-level = off
              tls = {{Tls}}
              durability = {{(durable ? "os" : "memory")}}
              key-file = {{HoconPath.Quote(KeyFile(index))}}
              data-directory = {{HoconPath.Quote(Path.Combine(Directory, $"r{index}"))}}
              ops { enabled = off, leave-timeout = 5 s }
            }
            """).WithFallback(NodeConfiguration.Reference);
        var own = (IReplicaSigner)_keys[index].CreateSigner();
        var all = NodeSettings.From(ConfigurationFactory.ParseString($"hotstuff {{ {settings} }}").WithFallback(config));
        var node = await ReplicaNode.StartAsync(
            all with { Log = Log, Ops = all.Ops with { Akka = ConfigurationFactory.ParseString(QuickMembership.Settings) } },
            Genesis,
            signer?.Invoke(own) ?? own,
            machine ?? new KeyValueStore(),
            Log is null ? [] : null);
        _nodes[index] = node;
        return node;
    }

    /// <summary>A next epoch with these replicas, the new ones among them with new keys, approved by all.</summary>
    public NextEpoch Draft(EpochConfiguration current, params int[] members)
    {
        var made = MemberKeys.Make(
            current,
            [.. members.Select(member => current.FindNode(new ReplicaId(member))).OfType<Validator>()],
            [.. members.Select(member => (Id: new ReplicaId(member), _ports.Local(member))).Where(one => current.FindNode(one.Id) is null)]);
        _keys.AddRange(made.Keys);
        var next = NextEpoch.Draft(current, made.Validators, commitments: made.Commitments);
        next = _keys.Aggregate(next, (approved, keys) => approved.Approve(keys.CreateSigner()));
        foreach (var share in made.Shares)
        {
            _keys[share.Replica.Index] = _keys[share.Replica.Index].WithShare(share.Secret);
            ReplicaKeyFile.Save(RenewedKeyFile.NameOf(KeyFile(share.Replica.Index)), _keys[share.Replica.Index]);
        }

        return next;
    }

    /// <summary>A next epoch with one more observer, approved by all.</summary>
    public NextEpoch DraftObserver(EpochConfiguration current)
    {
        var drafted = new ValidatorChanges { Added = 1, AddsObservers = true }.Make(current);
        _keys.AddRange(drafted.ObserverKeys);
        return Approve(NextEpoch.DraftWithObservers(current, drafted.Observers));
    }

    /// <summary>A next epoch in which a replica has new keys, which wait beside its key file; approved by the others.</summary>
    public NextEpoch Rotate(EpochConfiguration current, int index)
    {
        var keys = ReplicaKeys.Create(current, new ReplicaId(index));
        ReplicaKeyFile.Save(RenewedKeyFile.NameOf(KeyFile(index)), keys);
        var next = NextEpoch.Draft(
            current, current.Validators.Select(old => old.Replica == keys.Replica ? keys.Describe(old.Address) : old));
        return _keys.Where(other => other.Replica != keys.Replica)
            .Aggregate(next, (approved, other) => approved.Approve(other.CreateSigner()));
    }

    public ReplicaKeys KeysOf(int index) => _keys[index];

    /// <summary>Adds the approvals of all replicas.</summary>
    public NextEpoch Approve(NextEpoch next) => _keys.Aggregate(next, (approved, keys) => approved.Approve(keys.CreateSigner()));

    /// <summary>A next epoch with these limits and the same replicas, approved by all.</summary>
    public NextEpoch Draft(EpochConfiguration current, ProtocolLimits limits) => _keys.Aggregate(
        NextEpoch.Draft(current, limits: limits with { SignedCommands = current.Limits.SignedCommands }),
        (approved, keys) => approved.Approve(keys.CreateSigner()));

    /// <summary>The same with only the approvals that invite its new replicas.</summary>
    public NextEpoch Unapproved(NextEpoch next) => next.ToInvitation(Nodes[0].Configuration);

    public Task<HotStuffClient> ConnectAsync() =>
        HotStuffClient.ConnectAsync(ClientOptions);

    /// <summary>Writes the file that a replica's settings name, for nodes that read it.</summary>
    public string SaveKeys(int index)
    {
        ReplicaKeyFile.Save(KeyFile(index), _keys[index]);
        return KeyFile(index);
    }

    /// <summary>Lets later nodes start from a genesis file, beside which they keep what they remember.</summary>
    public void UseGenesisFile()
    {
        var file = Path.Combine(Directory, "genesis.json");
        Genesis.Save(file);
        Genesis = Genesis.Load(file);
    }

    /// <summary>The status of each replica, with its state digest.</summary>
    public async Task<IReadOnlyList<NodeStatus?>> StatusAsync() =>
        (await HotStuffClient.AskStatusAsync(ClientOptions, includeDigest: true, TimeSpan.FromSeconds(5))).Replicas;

    /// <summary>Whether the consensus, client and ops ports of a replica can be listened on.</summary>
    public bool PortsAreFree(int index)
    {
        var ports = Genesis.Validators[index].Address.Ports;
        return FreePorts.IsFree(ports.Consensus) && FreePorts.IsFree(ports.Client) && FreePorts.IsFree(ports.Ops);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_nodes.Values.Select(node => node.StopAsync()));
        System.IO.Directory.Delete(Directory, recursive: true);
    }

    private string KeyFile(int index) => Path.Combine(Directory, $"replica-{index}.key");
}
