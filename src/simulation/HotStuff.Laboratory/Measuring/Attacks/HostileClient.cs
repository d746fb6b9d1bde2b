using System.Diagnostics;
using System.Net.Sockets;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Laboratory;

/// <summary>The Byzantine client of a benchmark. It runs one <see cref="Attack"/> at each gateway of the benchmark's own cluster.</summary>
internal sealed class HostileClient(BenchSpec spec, Genesis genesis, ClientSigner sharedSigner)
{
    private static readonly TimeSpan ReconnectPause = TimeSpan.FromMilliseconds(200);

    private readonly long _start = Stopwatch.GetTimestamp();
    private long _batches;

    /// <summary>Attacks while <paramref name="until"/> runs. Returns the number of batches sent.</summary>
    public static async Task<long> RunAsync(
        BenchSpec spec, Genesis genesis, IEnumerable<ReplicaId> gateways, Task until, CancellationToken cancellation)
    {
        using var signer = ClientSigner.Create(genesis.ChainId, Height.Genesis);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var client = new HostileClient(spec, genesis, signer);
        var attacks = Task.WhenAll(gateways.Select(id => client.AttackAsync(genesis.Validators[id.Index], ending.Token)));
        await Task.WhenAny(until, attacks);
        await ending.CancelAsync();
        await attacks;
        return client._batches;
    }

    private async Task AttackAsync(Validator gateway, CancellationToken ending)
    {
        while (!ending.IsCancellationRequested)
        {
            try
            {
                await AttackOverOneConnectionAsync(gateway, ending);
            }
            catch (Exception exception) when (exception is IOException or SocketException or OperationCanceledException)
            {
                // The gateway closed the connection or was killed, or the run is over.
                await Task.Delay(ReconnectPause, ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task AttackOverOneConnectionAsync(Validator gateway, CancellationToken ending)
    {
        using var ownSigner = ClientSigner.Create(genesis.ChainId, Height.Genesis);
        var signer = spec.HostileClient == Attack.Conflict ? sharedSigner : ownSigner;
        await using var connection = await HostileConnection.OpenAsync(genesis, gateway, signer, spec.Cluster.Tls, ending);
        var attack = new Attack(connection, genesis, signer, spec.Load.Command, _start);
        using var pace = new PeriodicTimer(Attack.Interval);
        foreach (var batch in attack.Batches(spec.HostileClient!))
        {
            await connection.SubmitAsync(batch, ending);
            Interlocked.Increment(ref _batches);
            if (spec.HostileClient is not (Attack.Flood or Attack.SmallFlood))
                await pace.WaitForNextTickAsync(ending);
            else
                await connection.PauseIfOverloadedAsync(ending);
        }
    }
}
