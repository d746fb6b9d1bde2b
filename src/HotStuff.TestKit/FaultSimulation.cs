using HotStuff.Consensus;
using HotStuff.NodeSimulation;

namespace HotStuff.TestKit;

/// <summary>
/// The clients of a service in a <see cref="FaultSimulation"/>. Each seed gets a new instance, and uses it on one thread.
/// </summary>
/// <remarks>
/// Await only the client. Real timers, <c>Task.Run</c> and <c>ConfigureAwait(false)</c> leave the simulation. Let a
/// <c>HotStuffClientException</c> pass: it is expected during faults, and the simulation checks that such failures end.
/// </remarks>
public interface IWorkload
{
    /// <summary>Sends some requests. Several clients call this again and again, concurrently. A refusal by the rules is ignored.</summary>
    /// <param name="client">One of the clients.</param>
    /// <param name="random">Makes all random choices, so that the seed replays them.</param>
    Task RequestAsync(TypedClient client, Random random);

    /// <summary>Reads the state, and throws if the invariant does not hold. It is called during the faults, and once at the end.</summary>
    Task CheckAsync(TypedClient client);
}

/// <summary>The seeds and the cluster of a <see cref="FaultSimulation"/>.</summary>
public sealed record FaultSimulationOptions
{
    /// <summary>The first seed; 1 by default.</summary>
    public int FirstSeed { get; init; } = 1;

    /// <summary>The number of seeds; 10 by default.</summary>
    public int Seeds { get; init; } = 10;

    /// <summary>The number of replicas; 4 by default.</summary>
    public int Replicas { get; init; } = 4;

    /// <summary>The typed format with which the chain begins; the latest by default.</summary>
    public int TypedFormat { get; init; } = ProtocolLimits.LatestTypedFormat;
}

/// <summary>
/// Runs a state machine on real replicas and clients in virtual time, with crashes, disk and network faults, and Byzantine replicas and
/// clients. A seed decides everything that happens, so a failure can be replayed, also in a debugger.
/// </summary>
public static class FaultSimulation
{
    private const int TraceLines = 40;

    /// <summary>Runs the seeds on all cores.</summary>
    /// <param name="machine">Creates a state machine in its initial state.</param>
    /// <param name="workload">Creates the requests and the invariant for one seed.</param>
    /// <param name="options">Null for the defaults.</param>
    /// <exception cref="TestKitException">
    /// The invariant failed, the replicas' states differ, or the cluster did not recover. The message has the seed and the end of its
    /// trace.
    /// </exception>
    public static void Run(Func<TypedStateMachine> machine, Func<IWorkload> workload, FaultSimulationOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(machine);
        ArgumentNullException.ThrowIfNull(workload);
        options ??= new FaultSimulationOptions();
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Seeds, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Replicas, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.Replicas, 64);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.TypedFormat, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.TypedFormat, ProtocolLimits.LatestTypedFormat);
        // A state machine that cannot be replicated throws here, and not inside a replica.
        _ = machine();
        var spec = new NodeSpec { Replicas = options.Replicas, Service = new UserService(machine, NewClients, options.TypedFormat) };
        var seeds = new NodeSeeds(spec, options.FirstSeed, (long)options.FirstSeed + options.Seeds - 1) { StopsAtViolation = true };
        seeds.Run(CancellationToken.None);
        if (seeds.Failed.FirstOrDefault() is not { Violation: { } violation } failed)
            return;
        throw new TestKitException(
            $"Seed {failed.Seed} fails the check {violation}\n"
            + $"Replay it with new {nameof(FaultSimulationOptions)} {{ FirstSeed = {failed.Seed}, Seeds = 1 }}. In virtual seconds:\n"
            + string.Join('\n', failed.Trace.Take(1).Concat(failed.Trace.Skip(1).TakeLast(TraceLines))),
            violation.Cause);

        UserClients NewClients()
        {
            var clients = workload();
            return new UserClients(clients.RequestAsync, clients.CheckAsync);
        }
    }
}
