using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests.Support;

/// <summary>Replicas on loopback. This object stands in for their consensus.</summary>
internal sealed class FakeCluster : IAsyncDisposable
{
    private readonly List<ReplicaSigner> _signers = [];
    private readonly List<ReplicaSigner> _later = [];

    private FakeCluster(Genesis genesis) => Genesis = genesis;

    /// <summary>The genesis, with the ports on which the replicas listen.</summary>
    public Genesis Genesis { get; private set; }

    public List<FakeReplica> Replicas { get; } = [];

    public FakeReplica this[int index] => Replicas[index];

    public static async Task<FakeCluster> StartAsync(
        string chain = "test",
        ProtocolLimits? limits = null,
        Func<ClientListenerOptions, ClientListenerOptions>? configure = null,
        bool isSigned = true,
        int size = 4)
    {
        var (genesis, keys) = isSigned
            ? KeyGenerator.CreateInAnyFormat(chain, size, new ChainOptions { Limits = limits ?? new() }.WithQuotas())
            : UnsignedChain.Generate(chain, size, limits);
        var cluster = new FakeCluster(genesis);
        foreach (var key in keys)
        {
            var signer = key.CreateSigner();
            cluster._signers.Add(signer);
            var replica = new FakeReplica(cluster, signer);
            cluster.Replicas.Add(replica);
            var options = cluster.ListenerOptions(key.Replica.Index);
            await replica.StartAsync(configure?.Invoke(options) ?? options);
        }

        cluster.Genesis = cluster.Relocated(i => cluster[i].Listener.LocalEndPoint.Port);
        return cluster;
    }

    public ClientListenerOptions ListenerOptions(int replica) => new()
    {
        Committee = Genesis.Committee,
        Replica = new ReplicaId(replica),
        Limits = Genesis.Limits,
        Signatures = Genesis.Limits.SignedCommands
            ? new ClientSignatures(_signers[replica], new MessageVerifier(Genesis), new ClientKeys(), () => Replicas[replica].Height)
            : null,
    };

    /// <summary>The signer with the keys that an epoch lists for a replica.</summary>
    public ReplicaSigner SignerOf(Validator validator) => _signers.Concat(_later).First(signer => signer.HasKeysOf(validator));

    /// <summary>
    /// Creates the next epoch of a chain, certified by its validators, and starts new replicas. No replica enters it yet.
    /// </summary>
    /// <param name="chain">The epochs so far.</param>
    /// <param name="members">The members of the next epoch.</param>
    /// <param name="renewed">The members that get new keys.</param>
    public async Task<EpochChain> NextAsync(EpochChain chain, int[] members, params int[] renewed)
    {
        while (Replicas.Count <= members.Max())
        {
            _signers.Add(ReplicaKeys.Create(chain.Latest, new ReplicaId(Replicas.Count)).CreateSigner());
            Replicas.Add(new FakeReplica(this, _signers[^1]));
            await Replicas[^1].StartAsync(ListenerOptions(Replicas.Count - 1));
        }

        foreach (var member in renewed)
            _later.Add(ReplicaKeys.Create(chain.Latest, new ReplicaId(member)).CreateSigner());
        return Prove(chain, NextEpoch.Draft(chain.Latest, members.Select(Describe)), new Height(5), SignerOf);

        Validator Describe(int member)
        {
            var signer = renewed.Contains(member) ? _later.Last(later => later.Replica.Index == member) : _signers[member];
            var address = PortPlan.Default.Local(member);
            var ports = address.Ports with { Client = Replicas[member].Listener.LocalEndPoint.Port };
            return new Validator(signer.Replica, signer.IdentityKey, signer.ShareKey, address with { Ports = ports });
        }
    }

    /// <summary>The validator with new keys, which its replica takes when it enters an epoch that lists them.</summary>
    public Validator Renew(EpochConfiguration current, Validator validator)
    {
        _later.Add(ReplicaKeys.Create(current, validator.Replica).CreateSigner());
        return new Validator(validator.Replica, _later[^1].IdentityKey, _later[^1].ShareKey, validator.Address);
    }

    /// <summary>Appends an epoch, with a quorum's signatures on the end of the previous one.</summary>
    public static EpochChain Prove(EpochChain chain, NextEpoch next, Height closing, Func<Validator, ReplicaSigner> signerOf)
    {
        var change = next.ToChange(chain.Latest.Limits);
        var statement = new EndStatement(chain.Latest.Epoch, closing, default, default, change.BodyDigest);
        var signed = SignedBytes.End(chain.Latest.ChainId, statement);
        var shares = chain.Latest.Validators.Take(chain.Latest.Committee.Quorum)
            .Select(validator => new SignatureShare(validator.Replica, signerOf(validator).SignShare(signed)))
            .ToList();
        var end = MessageVerifier.Create(chain.Latest, chain.End).Combine(statement, shares).Certificate!.Value;
        return chain.Follow(new Handover(end, change))!;
    }

    /// <summary>The same chain with another address for one replica.</summary>
    public void Move(int replica, int clientPort) => Genesis = Relocated(i => i == replica ? clientPort : Genesis.Validators[i].Address.Ports.Client);

    /// <summary>Every replica executes a batch.</summary>
    public void Execute(CommandBatch batch)
    {
        foreach (var replica in Replicas)
            replica.Execute(batch);
    }

    public Task<HotStuffClient> ConnectAsync(Func<ClientOptions, ClientOptions>? configure = null)
    {
        // No retries unless a test asks for them: on a busy machine a second passes quickly.
        var options = new ClientOptions { Genesis = Genesis, ResendAfter = TimeSpan.FromMinutes(10), OverallTimeout = TimeSpan.FromHours(1) };
        return HotStuffClient.ConnectAsync(configure?.Invoke(options) ?? options).Soon();
    }

    /// <summary>A client that is connected to all replicas of the genesis file.</summary>
    public async Task<HotStuffClient> ConnectToAllAsync(Func<ClientOptions, ClientOptions>? configure = null)
    {
        var client = await ConnectAsync(configure);
        await Eventually.Holds(() => client.Statistics.Connected == Genesis.Committee.Size, "all connections");
        return client;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var replica in Replicas)
            await replica.DisposeAsync();
        foreach (var signer in _signers.Concat(_later))
            signer.Dispose();
    }

    // Addresses are no part of the chain's identity, so the ports that the system chose can be filled in.
    private Genesis Relocated(Func<int, int> port) => Genesis.Create(
        Genesis.Chain, Genesis.Protocol, Genesis.Leaders, Genesis.Signatures, Genesis.Limits, Genesis.Validators.Select((validator, i) => validator with
        {
            Address = new ReplicaAddress("127.0.0.1", validator.Address.Ports with { Client = port(i) }),
        }));
}
