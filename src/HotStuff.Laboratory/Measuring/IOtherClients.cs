using HotStuff.Consensus;

namespace HotStuff.Laboratory;

/// <summary>Clients beside a benchmark's measured load, such as the attackers of HotStuff.Benchmarks.</summary>
internal interface IOtherClients : IAsyncDisposable
{
    /// <summary>Prepares the part of the load that the results cover.</summary>
    LoadSpec MeasuredLoad();

    Task ConnectAsync(CancellationToken cancellation);

    /// <summary>An attack lasts until the measured <paramref name="load"/> has all its responses.</summary>
    Task<OtherResults> RunAsync(LoadWindow window, ReplicaId[] gateways, Task load, CancellationToken cancellation);
}

/// <summary>What <see cref="IOtherClients"/> add to a <see cref="BenchReport"/>; null for a client that did not run.</summary>
internal sealed record OtherResults(
    double? LastOwnerRps, long? OccasionalCommands, string? HostileClient, long? HostileBatches, long? HostileResponses);
