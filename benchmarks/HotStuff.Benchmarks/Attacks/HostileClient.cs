using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Benchmarks;

/// <summary>A Byzantine client of a benchmark. It runs one <see cref="Attack"/> at each gateway of the benchmark's own cluster.</summary>
internal sealed class HostileClient(string kind, BenchSpec spec, Genesis genesis, int number, GrantedKey? grant)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(200);

    private readonly long _start = Stopwatch.GetTimestamp();
    private long _batches;
    private long _responses;

    // Gateways give each address a share, so the attacker must not use the honest clients' address. Linux has all of 127.0.0.0/8.
    private IPAddress Address => OperatingSystem.IsLinux() ? new IPAddress([127, 0, 0, (byte)(2 + number)]) : IPAddress.Loopback;

    /// <summary>Attacks while <paramref name="until"/> runs, and counts the batches.</summary>
    public async Task<(long Sent, long Answered)> RunAsync(IEnumerable<ReplicaId> gateways, Task until, CancellationToken cancellation)
    {
        using var signer = ClientSigner.Create(genesis.ChainId, Height.Genesis);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var attacks = Task.WhenAll(gateways.Select(id => AttackAsync(genesis.Validators[id.Index], signer, ending.Token)));
        await Task.WhenAny(until, attacks);
        await ending.CancelAsync();
        await attacks;
        return (_batches, _responses);
    }

    private async Task AttackAsync(Validator gateway, ClientSigner sharedSigner, CancellationToken ending)
    {
        while (!ending.IsCancellationRequested)
        {
            try
            {
                await AttackOverOneConnectionAsync(gateway, sharedSigner, ending);
            }
            catch (Exception exception) when (exception is IOException or SocketException or OperationCanceledException)
            {
                // The gateway closed the connection or was killed, or the run is over.
                await Task.Delay(RetryPause, ending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task AttackOverOneConnectionAsync(Validator gateway, ClientSigner sharedSigner, CancellationToken ending)
    {
        using var ownSigner = ClientSigner.Create(genesis.ChainId, Height.Genesis);
        var signer = kind == Attack.Conflict ? sharedSigner : ownSigner;
        await using var connection = await HostileConnection.OpenAsync(genesis, gateway, Address, signer, spec.Cluster.Tls, ending);
        var attack = new Attack(connection, genesis, signer, spec.Load.Command, _start);
        try
        {
            if (grant is not null)
                await PresentAsync(attack.Presenting(grant), connection, ending);
            await (kind == Attack.QueryFlood ? QueryAsync(connection, ending) : SendAsync(attack, connection, ending));
        }
        finally
        {
            Interlocked.Add(ref _responses, connection.Responses);
        }
    }

    // Batches that overtook the grant would be denied, and cost the replicas little.
    private static async Task PresentAsync(CommandBatch batch, HostileConnection connection, CancellationToken ending)
    {
        while (connection.Responses == 0)
        {
            await connection.SubmitAsync(batch, ending);
            await Task.Delay(RetryPause, ending);
        }
    }

    private async Task QueryAsync(HostileConnection connection, CancellationToken ending)
    {
        var query = KeyValueCommand.ScanPrefix([], limit: 100);
        while (!ending.IsCancellationRequested)
            await connection.QueryAsync(Interlocked.Increment(ref _batches), query, ending);
    }

    private async Task SendAsync(Attack attack, HostileConnection connection, CancellationToken ending)
    {
        using var pace = new PeriodicTimer(Attack.Interval);
        foreach (var batch in attack.Batches(kind))
        {
            await connection.SubmitAsync(batch, ending);
            Interlocked.Increment(ref _batches);
            if (kind is not (Attack.Flood or Attack.SmallFlood))
                await pace.WaitForNextTickAsync(ending);
            else
                await connection.PauseIfOverloadedAsync(ending);
        }
    }
}
