using System.Collections.Concurrent;
using HotStuff.Client;
using HotStuff.Cluster;
using HotStuff.Configuration;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace HotStuff.TestKit;

/// <summary>Options for a <see cref="TestCluster"/>.</summary>
public sealed record TestClusterOptions
{
    private readonly ProtocolLimits? _limits;
    private readonly int? _typedFormat;

    /// <summary>The number of replicas, 1 to 12.</summary>
    public int Replicas { get; init; } = 4;

    /// <summary>
    /// The chain; null for that of <c>hotstuff keygen</c>. It runs the state machine's latest version, unless you set its
    /// <see cref="ChainOptions.StateMachineVersion"/>.
    /// </summary>
    public ChainOptions? Chain { get; init; }

    /// <summary>
    /// The chain's limits, by default those of <see cref="Chain"/>. Without that, a snapshot is taken every 100 blocks, so that a
    /// replica with an empty disk fetches one.
    /// </summary>
    public ProtocolLimits Limits
    {
        get => _limits ?? Chain?.Limits ?? ChainOptions.Default.Limits with { SnapshotBlocks = 100 };
        init => _limits = value;
    }

    /// <summary>The chain's <see cref="ProtocolLimits.TypedFormat"/>, by default that of the <see cref="Limits"/>.</summary>
    public int TypedFormat { get => _typedFormat ?? Limits.TypedFormat; init => _typedFormat = value; }

    /// <summary>
    /// The names of the chain's <see cref="TestAuthorities"/>, for <see cref="TestCluster.As"/>. By default there are none, and clients
    /// need no grant.
    /// </summary>
    public IReadOnlyList<string> Authorities { get; init; } = [];

    /// <summary>
    /// Adds services, loggers or settings to a replica's host. Called with the replica's index each time the replica starts.
    /// </summary>
    public Action<int, HostApplicationBuilder>? Configure { get; init; }

    /// <summary>The timeout of methods that wait.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(2);
}

/// <summary>Real replicas in the test's process: each has a host, ports on the loopback address, and a temporary data directory.</summary>
/// <remarks>Replicas log errors to the console. A wait that fails throws a <see cref="TestKitException"/> with the reason.</remarks>
public sealed class TestCluster : IAsyncDisposable
{
    // Only for a chain whose authorities are all given as public keys, because the rules see this one as a further owner.
    private const string OwnAuthority = "hotstuff/test-cluster";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan AnswerBound = TimeSpan.FromSeconds(5);

    private readonly TestClusterOptions _options;
    private readonly TestPorts _ports;
    private readonly Genesis _genesis;
    private readonly ReconnectingClient _client;
    private readonly ConcurrentQueue<(ReconnectingClient Client, ClientCredentials Credentials)> _callers = [];
    private readonly IHost?[] _hosts;
    private readonly Type[] _machines;
    private readonly string _directory = Directory.CreateTempSubdirectory("hotstuff-test-").FullName;
    private ReconnectingClient? _ticker;
    private OwnerList _owners;

    private TestCluster(TestClusterOptions options, Type machine)
    {
        (_options, _ports) = (options, TestPorts.Reserve(options.Replicas));
        (_hosts, _machines) = (new IHost?[options.Replicas], [.. Enumerable.Repeat(machine, options.Replicas)]);
        var isOpen = options is { Authorities: [], Limits.Authorities: null, Chain: null or { Owners: [] } };
        var limits = options.Limits with { TypedFormat = options.TypedFormat, SignedCommands = true };
        if (!isOpen)
            limits = limits.WithTestOwners([HostAuthority, .. options.Authorities]);
        // The chain has no name, because a test of an upgrade needs two classes where the service has one.
        var chain = (options.Chain ?? ChainOptions.Default) with { Limits = limits };
        (_genesis, var keys) = KeyGenerator.CreateInAnyFormat("test", options.Replicas, chain.WithQuotas(), _ports.AddressOf);
        _genesis.Save(GenesisFile);
        foreach (var (replica, key) in keys.Index())
            ReplicaKeyFile.Save(KeyFileOf(replica), key);
        _client = new ReconnectingClient(new ClientOptions { Genesis = _genesis });
        _owners = _genesis.Limits.Owners;
        if (isOpen)
            return;
        ClientKey.Create($"{HostFiles}.key").Dispose();
        GrantHosts(_owners);
    }

    /// <summary>The genesis file, for additional clients.</summary>
    public string GenesisFile => Path.Combine(_directory, "genesis.json");

    /// <summary>A client without a grant, which the cluster disposes. On a chain with authorities, use <see cref="As"/>.</summary>
    public IHotStuffClient Client => _client;

    private string HostFiles => Path.Combine(_directory, "host");

    // Grants the hosts and the cluster itself the empty command that runs timers and starts versions.
    private string HostAuthority => _options.Authorities is [var first, ..] ? first : OwnAuthority;

    private ReconnectingClient Ticker =>
        _ticker ??= _genesis.Limits.Authorities is null ? _client : Connect(HostAuthority, "host", ClientRights.None, "", expiry: null);

    private IEnumerable<(int Index, ReplicaService Service)> Running =>
        _hosts.Index().Where(host => host.Item is not null)
            .Select(host => (host.Index, host.Item!.Services.GetRequiredService<ReplicaService>()));

    /// <summary>Starts the replicas, and returns when they are ready and run the latest version of the rules.</summary>
    /// <typeparam name="TStateMachine">Any state machine. Each host creates one by dependency injection.</typeparam>
    public static async Task<TestCluster> CreateAsync<TStateMachine>(TestClusterOptions? options = null)
        where TStateMachine : class, IStateMachine
    {
        options ??= new TestClusterOptions();
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Replicas, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.Replicas, TestPorts.MaxReplicas);
        var cluster = new TestCluster(options, typeof(TStateMachine));
        try
        {
            await Task.WhenAll(Enumerable.Range(0, options.Replicas).Select(cluster.LaunchAsync));
            await cluster.WhenReadyAsync();
            // Only a host can create the state machine, so its version was unknown when the chain was founded.
            if (options.Chain is not { HasVersion: true } && cluster.Running.First().Service.LatestVersion is > 1 and var latest)
                await cluster.BeginVersionAsync(latest);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns a new client with a new key and a grant. The cluster disposes it.</summary>
    /// <param name="authority">One of <see cref="TestClusterOptions.Authorities"/>.</param>
    /// <param name="name">The client's name.</param>
    /// <param name="rights">The client's rights; by default read and write.</param>
    /// <param name="scope">The grant's scope.</param>
    /// <param name="expiry">The end of the grant; by default never.</param>
    /// <exception cref="ArgumentException">The options do not list the authority.</exception>
    public IHotStuffClient As(
        string authority,
        string name = "client",
        ClientRights rights = TestAuthorities.ReadAndWrite,
        string scope = "",
        DateTimeOffset? expiry = null) =>
        Connect(Known(authority), name, rights, scope, expiry);

    /// <summary>
    /// Starts an epoch that gives an authority a new key. Its existing clients lose their rights, and later clients from <see cref="As"/>
    /// have the same <see cref="ClientGrant.Owner"/>.
    /// </summary>
    /// <exception cref="ArgumentException"><see cref="TestClusterOptions.Authorities"/> does not list the authority.</exception>
    public async Task ReplaceAuthorityAsync(string authority)
    {
        var owner = _owners.Of(TestAuthorities.OwnerOf(Known(authority)))!;
        var key = TestAuthorities.PublicKeyOf(authority, owner.Keys.Length);
        var changes = new OwnerChanges { Authorities = [(owner.Name, key)] };
        // As in production, the hosts get their next grant first, and use it when its epoch begins.
        GrantHosts(_owners.With(owner with { Keys = owner.Keys.Add(key) }));
        await BeginEpochAsync(
            $"the epoch with the new key of {authority}", current => NextEpoch.DraftWithObservers(current, null, owners: changes));
        _ticker = null;
        // The state adopts the new keys with the epoch's first block.
        await WaitAsync(async () =>
        {
            foreach (var (index, service) in Running)
            {
                IEpochNode node = service.Replica!.Node;
                if ((await node.ReportAsync(withDigest: false, CancellationToken.None)).Status.Executed <= node.Neighbours.End)
                    return $"r{index} has not executed a block of the new epoch";
            }

            return null;
        });
    }

    /// <summary>A replica's data directory, for a <see cref="Rehearsal"/> while the replica is down.</summary>
    public string DataDirectoryOf(int replica) => Path.Combine(_directory, $"data-{replica}");

    /// <summary>Stops a replica immediately. Unlike a killed process, the replica closes its files.</summary>
    /// <param name="replica">The replica's zero-based index.</param>
    /// <param name="loseDisk">Whether to delete its data directory.</param>
    public async Task KillAsync(int replica, bool loseDisk = false)
    {
        if (Interlocked.Exchange(ref _hosts[replica], null) is IAsyncDisposable host)
            await host.DisposeAsync();
        if (loseDisk && Directory.Exists(DataDirectoryOf(replica)))
            Directory.Delete(DataDirectoryOf(replica), recursive: true);
    }

    /// <summary>Starts or restarts a replica. If a quorum is then running, waits until the replicas are ready.</summary>
    public async Task StartAsync(int replica)
    {
        await KillAsync(replica);
        await LaunchAsync(replica);
        if (Running.Count() >= _genesis.Committee.Quorum)
            await WhenReadyAsync();
    }

    /// <summary>Restarts a replica with another state machine, as a rolling upgrade does. Later restarts keep that state machine.</summary>
    public Task UpgradeAsync<TStateMachine>(int replica)
        where TStateMachine : class, IStateMachine
    {
        _machines[replica] = typeof(TStateMachine);
        return StartAsync(replica);
    }

    /// <summary>Starts an epoch with the given version of the rules. Commands submitted afterwards run under that version.</summary>
    public async Task BeginVersionAsync(int version)
    {
        await BeginEpochAsync($"version {version}", current => NextEpoch.Draft(current, stateMachineVersion: version));
        if (!_machines.All(machine => machine.IsAssignableTo(typeof(TypedStateMachine))))
            return;
        await WaitAsync(async () =>
        {
            // The tick comes second, so that f+1 replicas have executed the block in which the version began.
            var hasBegun = Running.Any(one => one.Service.Typed?.Due.HasBegun(version) == true);
            await new TypedClient(Ticker).TickAsync();
            return hasBegun ? null : $"version {version} is still building its indexes or migrating rows";
        });
        foreach (var (_, service) in Running)
            (service.Typed as IExplainedMachine)?.ThrowIfMigrationFailed(version);
    }

    /// <summary>Waits until all replicas that were not killed have the same state. Stop submitting commands first.</summary>
    public Task WhenSameStateAsync() => WaitAsync(async () =>
    {
        var states = new List<(int Index, NodeStatus Status)>();
        foreach (var (index, service) in Running)
            states.Add((index, (await service.Replica!.Node.ReportAsync(withDigest: true, CancellationToken.None)).Status));
        if (states.Count == 0)
            throw new TestKitException("no replica runs");
        return states.All(one => one.Status.StateDigest is { } digest && digest == states[0].Status.StateDigest)
            ? null
            : "the states differ: " + string.Join(", ", states.Select(one =>
                $"r{one.Index} has {one.Status.StateDigest?.ToString()[..8] ?? "no digest"} at height {one.Status.Executed.Number}"));
    });

    /// <summary>Stops the replicas and the client, and deletes their files.</summary>
    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        while (_callers.TryDequeue(out var caller))
        {
            await caller.Client.DisposeAsync();
            caller.Credentials.Dispose();
        }

        await Task.WhenAll(Enumerable.Range(0, _hosts.Length).Select(replica => KillAsync(replica)));
        _ports.Dispose();
        if (Directory.Exists(_directory))
            Directory.Delete(_directory, recursive: true);
    }

    private string Known(string authority) => TestOwners.Known(authority, _options.Authorities, nameof(TestClusterOptions));

    internal async Task BeginEpochAsync(string what, Func<EpochConfiguration, NextEpoch> draft)
    {
        var options = new ClientOptions { Genesis = _genesis };
        var next = draft((await HotStuffClient.AskStatusAsync(options, includeDigest: false, AnswerBound)).Configuration);
        for (var replica = 0; replica < _hosts.Length; replica++)
        {
            using var signer = ReplicaKeyFile.Load(KeyFileOf(replica), _genesis);
            next = next.Approve(signer);
        }

        await WaitAsync(async () =>
        {
            if (Running.All(one => one.Service.Replica!.Node.Configuration.Epoch >= next.Configuration.Epoch))
                return null;
            var outcome = await new EpochSubmission(options, next, AnswerBound).ProposeAsync(TimeSpan.Zero, CancellationToken.None);
            await Task.Delay(5 * Pause);
            return $"{what} has not begun: {outcome.Reason ?? "it was submitted"}";
        });
        _owners = next.Configuration.Limits.Owners;
    }

    private string KeyFileOf(int replica) => Path.Combine(_directory, $"replica-{replica}.key");

    private void GrantHosts(OwnerList owners)
    {
        using var key = ClientKey.Load($"{HostFiles}.key");
        GrantFile.Save($"{HostFiles}.grant", TestAuthorities.Grant(
            _genesis.ChainId, HostAuthority, key.PublicKey.Span, "host", ClientRights.None, scope: "", expiry: null, owners));
    }

    /// <summary>Writes a new key and its grant to two files, and returns their client.</summary>
    private ReconnectingClient Connect(string authority, string name, ClientRights rights, string scope, DateTimeOffset? expiry)
    {
        var files = Path.Combine(_directory, $"client-{Guid.NewGuid():N}");
        using (var key = ClientKey.Create($"{files}.key"))
        {
            var grant = TestAuthorities.Grant(_genesis.ChainId, authority, key.PublicKey.Span, name, rights, scope, expiry, _owners);
            GrantFile.Save($"{files}.grant", grant);
        }

        var credentials = ClientCredentials.Load($"{files}.key", $"{files}.grant");
        var client = new ReconnectingClient(new ClientOptions { Genesis = _genesis, Credentials = credentials });
        _callers.Enqueue((client, credentials));
        return client;
    }

    private async Task LaunchAsync(int replica)
    {
        // An empty builder has no defaults, so the settings of the application under test do not leak in.
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { ContentRootPath = _directory });
        builder.Logging.AddSimpleConsole().SetMinimumLevel(LogLevel.Error);
        builder.Services.AddSingleton<IHostLifetime, NoSignals>();
        builder.Services.AddReplica(_machines[replica], options =>
        {
            (options.KeyFile, options.DataDirectory) = (KeyFileOf(replica), DataDirectoryOf(replica));
            options.Settings["http.enabled"] = options.Settings["commands.enabled"] = options.Settings["ops.enabled"] = "off";
            options.Settings["durability"] = "os";
        });
        if (_genesis.Limits.Authorities is not null)
        {
            builder.Configuration["HotStuffClient:ClientKeyFile"] = $"{HostFiles}.key";
            builder.Configuration["HotStuffClient:GrantFile"] = $"{HostFiles}.grant";
        }

        if (_machines[replica].IsAssignableTo(typeof(TypedStateMachine)))
            builder.Services.AddTicker();
        _options.Configure?.Invoke(replica, builder);
        var host = _hosts[replica] = builder.Build();
        host.Services.GetRequiredService<ReplicaService>().OwnsProcess = false;
        await host.StartAsync();
    }

    private Task WhenReadyAsync() => WaitAsync(async () =>
    {
        foreach (var (index, service) in Running)
        {
            if ((await service.CheckAsync()).FirstOrDefault(finding => finding.PreventsWork) is { } problem)
                return $"r{index} is not ready: {problem.Text}";
        }

        return null;
    });

    /// <summary>Polls until the function returns null instead of a reason to keep waiting.</summary>
    private async Task WaitAsync(Func<Task<string?>> obstacle)
    {
        var start = TimeProvider.System.GetTimestamp();
        while (true)
        {
            foreach (var (index, service) in Running)
            {
                if (service.Replica?.Node.WhenStopped is { IsCompleted: true } stopped)
                    throw new TestKitException($"r{index} has stopped: {(await stopped).Failure}");
            }

            if (await obstacle() is not { } reason)
                return;
            if (TimeProvider.System.GetElapsedTime(start) > _options.Timeout)
                throw new TestKitException($"after {_options.Timeout.TotalSeconds:0} s, {reason}");
            await Task.Delay(Pause);
        }
    }

    // The default console lifetime would keep Ctrl-C from stopping the tests.
    private sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
