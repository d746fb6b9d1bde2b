using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.NodeSimulation;

namespace HotStuff.TestKit;

/// <summary>
/// The clients of a service in a <see cref="FaultSimulation"/>. Each seed gets a new instance, and uses it on one thread.
/// </summary>
/// <remarks>
/// Await only the client. Real timers, <c>Task.Run</c> and <c>ConfigureAwait(false)</c> leave the simulation. Let a
/// <c>HotStuffClientException</c> pass: it is expected during faults, and the simulation checks that such failures end. For private
/// values, use <see cref="SimulatedValues"/>.
/// </remarks>
public interface IWorkload
{
    /// <summary>Sends some requests. Several clients call this again and again, concurrently. Refusals and denials are ignored.</summary>
    /// <param name="client">One of the clients, of a random owner. <see cref="FaultSimulation.As"/> selects the owner.</param>
    /// <param name="random">Makes all random choices, so that the seed replays them.</param>
    Task RequestAsync(TypedClient client, Random random);

    /// <summary>Reads the state, and throws if the invariant does not hold. It is called during the faults, and once at the end.</summary>
    /// <param name="client">A client of the first owner.</param>
    Task CheckAsync(TypedClient client);
}

/// <summary>The seeds and the cluster of a <see cref="FaultSimulation"/>.</summary>
public sealed record FaultSimulationOptions
{
    private readonly int? _typedFormat;

    /// <summary>The first seed; 1 by default.</summary>
    public int FirstSeed { get; init; } = 1;

    /// <summary>The number of seeds; 10 by default.</summary>
    public int Seeds { get; init; } = 10;

    /// <summary>The number of replicas; 4 by default.</summary>
    public int Replicas { get; init; } = 4;

    /// <summary>The typed format with which the chain begins; by default that of <see cref="Chain"/>, or else the latest.</summary>
    public int TypedFormat { get => _typedFormat ?? (Chain ?? ChainOptions.Default).Limits.TypedFormat; init => _typedFormat = value; }

    /// <summary>
    /// The chain, whose protocol and limits then hold in all epochs. Only the snapshot interval is shortened, so that a run reaches it.
    /// Null lets each seed choose them, and change them during the run.
    /// </summary>
    public ChainOptions? Chain { get; init; }

    /// <summary>
    /// The names of the chain's <see cref="TestAuthorities"/>, for <see cref="FaultSimulation.As"/>. By default there are none, and clients
    /// need no grant.
    /// </summary>
    public IReadOnlyList<string> Authorities { get; init; } = [];

    /// <summary>Lets the simulation pass although no command succeeded, for a workload that tests only refusals or queries.</summary>
    public bool AllowNoSuccess { get; init; }
}

/// <summary>
/// Runs a state machine on real replicas and clients in virtual time, with crashes, disk and network faults, and Byzantine replicas and
/// clients. A seed decides everything that happens, so a failure can be replayed, also in a debugger.
/// </summary>
public static class FaultSimulation
{
    private const int TraceLines = 40;

    /// <summary>Runs the seeds on all cores, and writes the <see cref="FaultSimulationReport"/> to the console.</summary>
    /// <param name="machine">Creates a state machine in its initial state.</param>
    /// <param name="workload">Creates the requests and the invariant for one seed.</param>
    /// <param name="options">Null for the defaults.</param>
    /// <exception cref="TestKitException">
    /// The invariant failed, the replicas' states differ, or the cluster did not recover. The message has the seed and the end of its
    /// trace. Also thrown if no command succeeded in any seed.
    /// </exception>
    public static void Run(Func<TypedStateMachine> machine, Func<IWorkload> workload, FaultSimulationOptions? options = null) =>
        Console.WriteLine(RunWithReport(machine, workload, options));

    /// <summary>Runs the seeds like <see cref="Run"/>, and returns how many commands succeeded.</summary>
    /// <inheritdoc cref="Run" path="/param|/exception"/>
    public static FaultSimulationReport RunWithReport(
        Func<TypedStateMachine> machine, Func<IWorkload> workload, FaultSimulationOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(machine);
        ArgumentNullException.ThrowIfNull(workload);
        options ??= new FaultSimulationOptions();
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Seeds, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.Replicas, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.Replicas, 64);
        ArgumentOutOfRangeException.ThrowIfLessThan(options.TypedFormat, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.TypedFormat, ProtocolLimits.LatestTypedFormat);
        var chain = options.Chain ?? ChainOptions.Default;
        chain = chain with { Limits = chain.Limits with { TypedFormat = options.TypedFormat } };
        SimulatedChain.Check(chain, options.Replicas, options.Authorities, machine());
        var spec = new NodeSpec
        {
            Protocol = options.Chain?.Protocol,
            Replicas = options.Replicas,
            Service = new UserService(machine, NewClients, options.TypedFormat),
            Adjust = plan => options.Chain is null
                ? plan.WithOwners(options.Authorities)
                : plan.WithChain(WithSnapshotsOf(plan, chain), options.Authorities),
        };
        var seeds = new NodeSeeds(spec, options.FirstSeed, (long)options.FirstSeed + options.Seeds - 1) { StopsAtViolation = true };
        seeds.Run(CancellationToken.None);
        if (seeds.Failed.FirstOrDefault() is { Violation: { } violation } failed)
            throw Failure(failed, violation);
        var report = new FaultSimulationReport(seeds.Counts);
        RequireSuccess(report, options);
        return report;

        UserClients NewClients()
        {
            var clients = workload();
            return new UserClients(clients.RequestAsync, clients.CheckAsync);
        }
    }

    /// <summary>In an <see cref="IWorkload"/>, returns a client of the named owner. Use it only during the current call.</summary>
    /// <param name="client">The client that the workload was called with.</param>
    /// <param name="authority">One of <see cref="FaultSimulationOptions.Authorities"/>.</param>
    /// <exception cref="ArgumentException">The options do not list the authority, or the client is not from a simulation.</exception>
    public static TypedClient As(this TypedClient client, string authority)
    {
        ArgumentNullException.ThrowIfNull(client);
        var owners = OwnerClients.Find(client) ?? throw new ArgumentException(
            "The client is not from a FaultSimulation. Call As on the InMemoryClient or the TestCluster.", nameof(client));
        return owners.As(TestOwners.Known(authority, owners.Authorities, nameof(FaultSimulationOptions)));
    }

    private static ChainOptions WithSnapshotsOf(NodePlan plan, ChainOptions chain) =>
        chain with { Limits = chain.Limits with { SnapshotBlocks = Math.Min(chain.Limits.SnapshotBlocks, plan.Limits.SnapshotBlocks) } };

    private static TestKitException Failure(NodeRun failed, NodeViolation violation) => new(
        $"Seed {failed.Seed} fails the check {violation}\n"
        + $"Replay it with FirstSeed = {failed.Seed} and Seeds = 1 in the same {nameof(FaultSimulationOptions)}. In virtual seconds:\n"
        + string.Join('\n', failed.Trace.Take(1).Concat(failed.Trace.Skip(1).TakeLast(TraceLines))),
        violation.Cause);

    private static void RequireSuccess(FaultSimulationReport report, FaultSimulationOptions options)
    {
        if (report.Succeeded > 0 || options.AllowNoSuccess)
            return;
        throw new TestKitException(
            $"No command succeeded, so the simulation has not tested the rules. {report} "
            + (options.Authorities.Count == 0 ? $"If the rules need a caller, set {nameof(FaultSimulationOptions)}.Authorities. " : "")
            + $"If no command is meant to succeed, set {nameof(options.AllowNoSuccess)}.");
    }
}
