using System.Collections.Immutable;

namespace HotStuff.Simulation;

/// <summary>A simulation run's parameters, apart from its seed.</summary>
internal sealed record WorldSpec
{
    /// <summary>The protocol and formats of <c>hotstuff keygen</c>, with blocks that a simulated load can fill.</summary>
    internal static WorldSpec NewChain { get; } = new()
    {
        Protocol = ChainOptions.Default.Protocol,
        Limits = ChainOptions.Default.Limits with { MaxBlockCommands = WorldPlan.Options.Limits.MaxBlockCommands },
    };

    /// <summary>One of <see cref="ProtocolRules.Names"/>.</summary>
    public string Protocol { get; init; } = "chained";

    /// <summary>One of <see cref="LeaderElections.Names"/>; null lets the seed decide.</summary>
    public string? Leaders { get; init; }

    /// <summary>How many replicas, 1 or more.</summary>
    public int Replicas { get; init; } = 4;

    /// <summary>Which of <see cref="FaultKinds.Names"/> may happen.</summary>
    public IReadOnlyCollection<string> Faults { get; init; } = FaultKinds.Names;

    /// <summary>Whether replicas use signer processes, which refuse conflicting statements.</summary>
    internal bool Signers { get; init; }

    /// <summary>Whether replicas disseminate every batch, whatever threshold the seed draws.</summary>
    internal bool Lanes { get; init; }

    /// <summary>The chain's limits and formats. A seed that draws settings also draws the block version.</summary>
    internal ProtocolLimits Limits { get; init; } = WorldPlan.Options.Limits;

    /// <summary>Custom protocol rules, to test which bugs the simulator finds.</summary>
    public Func<IProtocolRules>? Rules { get; init; }
}

/// <summary>The complete input of a deterministic run, drawn by <see cref="Planner"/>.</summary>
/// <param name="Seed">Seeds both the plan and the run.</param>
/// <param name="Spec">The requested parameters.</param>
/// <param name="Leaders">One of <see cref="LeaderElections.Names"/>.</param>
/// <param name="Delay">Minimum latency; after GST the maximum is twice this.</param>
/// <param name="Gst">Global stabilization time, when the network becomes synchronous.</param>
/// <param name="Clients">The workload.</param>
/// <param name="Faults">The injected faults.</param>
internal sealed record WorldPlan(
    ulong Seed,
    WorldSpec Spec,
    string Leaders,
    TimeSpan Delay,
    TimeSpan Gst,
    ImmutableArray<ClientPlan> Clients,
    ImmutableArray<Fault> Faults)
{
    /// <summary>Timeouts short enough for eventful runs, yet long enough for progress after GST.</summary>
    public static PacemakerSettings Pacemaker { get; } = new()
    {
        BaseTimeout = TimeSpan.FromMilliseconds(25),
        MaxTimeout = TimeSpan.FromMilliseconds(200),
        ComplaintRetry = TimeSpan.FromMilliseconds(15),
        FetchDelay = TimeSpan.FromMilliseconds(4),
        Delta = TimeSpan.FromMilliseconds(6),
        RecoveryTimeout = TimeSpan.FromMilliseconds(60),
    };

    /// <summary>The default replica options.</summary>
    public static ReplicaOptions Options { get; } = new()
    {
        Limits = ProtocolLimits.Oldest with { SignedCommands = true, MaxBlockCommands = 64 },
        Pacemaker = Pacemaker,
        UncommittedBlocks = 64,
        MempoolCommands = 64,
    };

    internal ReplicaOptions OwnOptions
    {
        get
        {
            var options = Options with { Limits = Spec.Limits };
            if (Faults.OfType<Fault.ShortViews>().FirstOrDefault() is { MaxTimeout: var longest })
                options = options with { Pacemaker = Pacemaker with { BaseTimeout = longest / 2, MaxTimeout = longest } };
            if (Faults.OfType<Fault.Settings>().FirstOrDefault() is { } drawn)
            {
                var limits = options.Limits with { BatchDigests = drawn.BatchDigests };
                options = options with { ProposalMaxCommands = drawn.BatchCommands, Limits = limits };
            }

            // Leaves room for the honest clients in addition to a flooding client's share.
            return Faults.Any(fault => fault is Fault.HostileClient or Fault.Pipelining) ? options with { MempoolCommands = 256 } : options;
        }
    }

    /// <summary>
    /// Whether a disk rollback accompanies f Byzantine replicas. Only the safety guarantees of <see cref="Forgetting"/> then hold.
    /// </summary>
    public bool IsBeyondBound =>
        Faults.OfType<Fault.Restore>().Select(restore => restore.Replica).ToList() is { Count: > 0 } forgetful
        && Faults.OfType<Fault.Byzantine>().Select(byzantine => byzantine.Replica).Union(forgetful).Count()
            > Committee.Of(Spec.Protocol, Spec.Replicas).MaxFaulty;

    /// <summary>Number of joining replicas.</summary>
    public int Joining => Faults.OfType<Fault.Reconfigure>().Count(change => change.Joins is not null);

    internal DriverSettings SettingsOf(int replica)
    {
        var drawn = Faults.OfType<Fault.Settings>().FirstOrDefault();
        var settings = drawn?.Driver ?? default;
        if (drawn?.WithoutLanes == replica)
            return settings with { SpreadAbove = 0 };
        return Spec.Lanes ? settings with { SpreadAbove = 1 } : settings;
    }

    public override string ToString() =>
        $"seed {Seed}: {Spec.Protocol}, {Leaders}, {Spec.Replicas} replicas, "
        + $"messages take {Fault.Ms(Delay)} ms, GST at {Fault.Ms(Gst)} ms, "
        + $"{Clients.Length} clients with {Clients.Sum(client => client.Commands.Length)} commands, {Faults.Length} faults";
}

/// <summary>One client's sequential commands. An extra command follows GST.</summary>
/// <param name="Client">Client number, from 1.</param>
/// <param name="Commands">Think time before each command.</param>
internal sealed record ClientPlan(int Client, ImmutableArray<TimeSpan> Commands);
