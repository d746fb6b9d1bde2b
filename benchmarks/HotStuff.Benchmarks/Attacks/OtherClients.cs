using HotStuff.Client;
using HotStuff.Consensus;

namespace HotStuff.Benchmarks;

/// <summary>Which clients run beside a benchmark's measured load.</summary>
/// <param name="Hostile">One of <see cref="Attack.Kinds"/>; null if all clients are honest.</param>
/// <param name="Occasional">Whether an <see cref="OccasionalClient"/> runs.</param>
/// <param name="Owners">Whether each replica has an owner with an equal part of the load: see <see cref="LocalOwners"/>.</param>
internal sealed record OtherClientsSpec(string? Hostile, bool Occasional, bool Owners)
{
    /// <summary>The number of clients that the results cover. The remaining ones belong to the last owner.</summary>
    public int MeasuredClients(BenchSpec bench) => bench.Load.Clients - (Owners ? bench.Load.Clients / bench.Cluster.Replicas : 0);
}

/// <summary>The clients beside a benchmark's measured load. On a chain with owners, they all belong to the last owner.</summary>
internal sealed class OtherClients(OtherClientsSpec others, BenchSpec spec, IReplicaCluster cluster) : IOtherClients
{
    // An owner can issue grants to any number of hosts, which must gain it nothing.
    private const int HostileClientsOfOwner = 4;

    private readonly LocalOwners? _owners = others.Owners ? new LocalOwners(cluster.Directory) : null;
    private LoadRun? _lastOwner;
    private HotStuffClient? _occasional;

    public LoadSpec MeasuredLoad() => _owners is null ? spec.Load : spec.Load with
    {
        Count = others.MeasuredClients(spec),
        Owners = [.. Enumerable.Range(0, spec.Cluster.Replicas - 1).Select(owner => _owners.Grant(cluster.Genesis.ChainId, owner, "load"))],
    };

    public async Task ConnectAsync(CancellationToken cancellation)
    {
        if (_owners is not null)
        {
            var share = spec.Load with { First = others.MeasuredClients(spec), Credentials = Grant("load") };
            _lastOwner = await LoadRun.ConnectAsync(cluster.Genesis, share, history: null, cancellation);
        }

        if (others.Occasional)
        {
            var options = LoadRun.OptionsFor(cluster.Genesis) with { Credentials = Grant("occasional")?.Load() };
            _occasional = await HotStuffClient.ConnectAsync(options, cancellation);
        }
    }

    public async Task<OtherResults> RunAsync(LoadWindow window, ReplicaId[] gateways, Task load, CancellationToken cancellation)
    {
        var lastOwner = _lastOwner?.RunAsync(window, cancellation);
        var occasional = _occasional is null ? null : new OccasionalClient(_occasional, spec.Load.Command, window).RunAsync(cancellation);
        var attackers = others.Hostile is null ? 0 : _owners is null ? 1 : HostileClientsOfOwner;
        var attacks = await Task.WhenAll(Enumerable.Range(0, attackers).Select(AttackAsync));
        return new OtherResults(
            lastOwner is null ? null : spec.RateOf((await lastOwner).Measured),
            occasional is null ? null : await occasional,
            others.Hostile,
            attackers == 0 ? null : attacks.Sum(attack => attack.Sent),
            attackers == 0 ? null : attacks.Sum(attack => attack.Answered));

        async Task<(long Sent, long Answered)> AttackAsync(int number)
        {
            using var credentials = Grant($"hostile-{number}")?.Load();
            return await new HostileClient(others.Hostile!, spec, cluster.Genesis, number, credentials?.File.Current)
                .RunAsync(gateways, load, cancellation);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_lastOwner is not null)
            await _lastOwner.DisposeAsync();
        if (_occasional is not null)
            await _occasional.DisposeAsync();
    }

    private CredentialFiles? Grant(string name) => _owners?.Grant(cluster.Genesis.ChainId, spec.Cluster.Replicas - 1, name);
}
