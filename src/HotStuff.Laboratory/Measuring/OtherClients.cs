using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Laboratory;

/// <summary>The clients beside a benchmark's measured load. On a chain with owners, they all belong to the last owner.</summary>
internal sealed class OtherClients(BenchSpec spec, Genesis genesis, LocalOwners? owners) : IAsyncDisposable
{
    // An owner can issue grants to any number of hosts, which must gain it nothing.
    private const int HostileClientsOfOwner = 4;

    private LoadRun? _lastOwner;
    private HotStuffClient? _occasional;

    public async Task ConnectAsync(CancellationToken cancellation)
    {
        if (owners is not null)
        {
            var share = spec.Load with { First = spec.MeasuredClients, Credentials = Grant("load") };
            _lastOwner = await LoadRun.ConnectAsync(genesis, share, history: null, cancellation);
        }

        if (spec.OccasionalClient)
        {
            var options = LoadRun.OptionsFor(genesis) with { Credentials = Grant("occasional")?.Load() };
            _occasional = await HotStuffClient.ConnectAsync(options, cancellation);
        }
    }

    /// <summary>An attack lasts until the measured <paramref name="load"/> has all its responses.</summary>
    public async Task<OtherResults> RunAsync(LoadWindow window, ReplicaId[] gateways, Task load, CancellationToken cancellation)
    {
        var lastOwner = _lastOwner?.RunAsync(window, cancellation);
        var occasional = _occasional is null ? null : new OccasionalClient(_occasional, spec.Load.Command, window).RunAsync(cancellation);
        var attackers = spec.HostileClient is null ? 0 : owners is null ? 1 : HostileClientsOfOwner;
        var attacks = await Task.WhenAll(Enumerable.Range(0, attackers).Select(AttackAsync));
        return new OtherResults(
            lastOwner is null ? null : spec.RateOf((await lastOwner).Measured),
            occasional is null ? null : await occasional,
            attackers == 0 ? null : attacks.Sum(attack => attack.Sent),
            attackers == 0 ? null : attacks.Sum(attack => attack.Answered));

        async Task<(long Sent, long Answered)> AttackAsync(int number)
        {
            using var credentials = Grant($"hostile-{number}")?.Load();
            return await new HostileClient(spec, genesis, number, credentials?.File.Current).RunAsync(gateways, load, cancellation);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_lastOwner is not null)
            await _lastOwner.DisposeAsync();
        if (_occasional is not null)
            await _occasional.DisposeAsync();
    }

    private CredentialFiles? Grant(string name) => owners?.Grant(genesis.ChainId, spec.Cluster.Replicas - 1, name);
}

/// <summary>What <see cref="OtherClients"/> add to a <see cref="BenchReport"/>; null for a client that did not run.</summary>
internal sealed record OtherResults(double? LastOwnerRps, long? OccasionalCommands, long? HostileBatches, long? HostileResponses);
