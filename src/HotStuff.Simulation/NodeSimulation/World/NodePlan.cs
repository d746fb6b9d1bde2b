using HotStuff.Cluster;
using HotStuff.Storage;

namespace HotStuff.NodeSimulation;

/// <summary>A fault of a run. It draws its details from <paramref name="Seed"/> when it begins.</summary>
internal sealed record PlannedFault(string Kind, TimeSpan From, TimeSpan Duration, ulong Seed)
{
    public static PlannedFault Draw(Dice dice, string kind, TimeSpan healed)
    {
        var from = dice.Between(TimeSpan.Zero, healed * 0.9);
        return new PlannedFault(kind, from, dice.Between(TimeSpan.Zero, healed - from), dice.Next());
    }
}

/// <summary>An owner that a user's test has named, and the secret of its authority key.</summary>
internal sealed record NamedAuthority(string Name, byte[] Secret);

/// <summary>The chain, settings, network and faults that a seed chooses. Limits are small, so that a short run reaches them.</summary>
internal sealed record NodePlan
{
    public const int MinSnapshotBlocks = 16;

    public static readonly NodeSettings Defaults = NodeSettings.From(NodeConfiguration.Reference);

    private static readonly NodeSettings SimulatedDefaults =
        Defaults with { Tls = TlsMode.Off, Ops = Defaults.Ops with { Enabled = false }, RecordsMetrics = false };

    public required string Protocol { get; init; }

    /// <inheritdoc cref="ChainOptions.Leaders"/>
    public string? Leaders { get; init; }

    public string Signatures { get; init; } = ChainOptions.Default.Signatures;

    /// <inheritdoc cref="ChainOptions.StateMachineVersion"/>
    public int FirstVersion { get; init; } = 1;

    public required int Replicas { get; init; }

    public required ProtocolLimits Limits { get; init; }

    /// <summary>Whether the state machine is a typed one, and not a built-in store.</summary>
    public required bool IsTyped { get; init; }

    /// <summary>Whether the state machine implements only <c>IStateMachine</c>, so that its state is in its own objects.</summary>
    public required bool IsPlain { get; init; }

    public required bool IsEventStore { get; init; }

    /// <summary>Whether every node keeps an archive, which is audited at the end.</summary>
    public required bool HasArchives { get => field || (HasDisaster && Survivors.HasFlag(Survivors.Archive)); init; }

    public required bool HasAuthorities { get; init; }

    /// <summary>The owners in a user's <see cref="Limits"/>. Without them, the operator creates the only authority.</summary>
    public IReadOnlyList<NamedAuthority> NamedAuthorities { get; init; } = [];

    /// <summary>Whether a user has chosen the protocol and the limits, so that no epoch may change them.</summary>
    public bool KeepsTerms { get; init; }

    public required Durability Durability { get; init; }

    /// <summary>Bit mask of the replicas that keep their state on disk.</summary>
    public required int OnDisk { get; init; }

    public required long SpreadAbove { get; init; }

    public required TimeSpan Latency { get; init; }

    /// <summary>Bytes per second of each machine's uplink.</summary>
    public required long Bandwidth { get; init; }

    /// <summary>The bytes that a connection buffers.</summary>
    public required int Window { get; init; }

    /// <summary>If set, it describes the uplinks and the clients, and nodes have the default limits.</summary>
    public NarrowPlan? Narrow { get; init; }

    /// <summary>If set, the members have hosts of private values.</summary>
    public ValuePlan? Values { get; init; }

    public required int Clients { get; init; }

    /// <summary>The longest pause of a client between two requests.</summary>
    public required TimeSpan Think { get; init; }

    /// <summary>The f replicas that may be Byzantine, be absent or lose their disks. Faults of that sort hit no others.</summary>
    public required int[] Victims { get; init; }

    /// <summary>Whether an operator looks at the replicas, as the live page and <c>pbm</c> do.</summary>
    public required bool IsWatched { get; init; }

    /// <summary>Whether one client has so many callers that it and the leaders wait for their next commands.</summary>
    public bool HasCrowd { get; init; }

    /// <summary>When the last temporary fault has ended. Byzantine replicas and clients go on.</summary>
    public required TimeSpan Healed { get; init; }

    public required IReadOnlyList<PlannedFault> Faults { get; init; }

    /// <summary>The events of the fault <c>lifecycle</c>, in order.</summary>
    public required IReadOnlyList<LifeEvent> Events { get; init; }

    /// <summary>The blocks between the backup and the loss of a disaster.</summary>
    public required int LostBlocks { get; init; }

    /// <summary>Whether an observer keeps running through a disaster, and the restore takes no copy from it.</summary>
    public bool ForgetsObserver { get; init; }

    /// <summary>The disk with which one validator misses a restore, and joins the restored chain.</summary>
    public Latecomer Latecomer { get; init; }

    /// <summary>How many epochs begin after the backup with <see cref="Mishap.LostEpoch"/>.</summary>
    public int LostEpochs { get; init; }

    /// <summary>Whether the chain comes back from a disaster at new addresses.</summary>
    public required bool LosesAddresses { get => field && Mishap != Mishap.RepeatedRestore; init; }

    public required Survivors Survivors { get => LosesEpochs ? Survivors.None : field; init; }

    public Mishap Mishap { get; init; }

    /// <summary>Whether an upgrade begins with an <see cref="EarlyActivation"/>.</summary>
    public bool ActivatesEarly { get; init; }

    public bool LosesEpochs => Mishap is Mishap.LostEpoch or Mishap.RepeatedRestore;

    private bool HasDisaster => Faults.Any(fault =>
        fault.Kind == NodeFaults.Disaster || (fault.Kind == NodeFaults.LifeCycle && Events.Contains(LifeEvent.Disaster)));

    /// <summary>The tactics of the fault <c>member</c>.</summary>
    public required Tactics Tactics { get; init; }

    private string MachineName => IsTyped ? "typed" : IsPlain ? "plain" : IsEventStore ? "event store" : "key-value store";

    public static NodePlan Draw(Dice dice, NodeSpec spec)
    {
        var replicas = spec.Replicas ?? (dice.Chance(30) ? 7 : 4);
        var isTyped = spec.Service is not null || dice.Chance(650);
        var isSigned = isTyped || dice.Chance(850);
        var healed = TimeSpan.FromSeconds(dice.Chance(100) ? dice.Between(15, 45) : dice.Between(2, 6));
        var isPlain = !isTyped && dice.Chance(200);
        var faults = DrawFaults(dice, [.. NodeFaults.Names.Where(spec.Faults.Contains)], healed);
        var limits = ProtocolLimits.Oldest with
        {
            SignedCommands = isSigned,
            BatchDigests = isSigned && dice.Chance(850),
            TypedFormat = !isSigned ? 1
                : spec.Service?.TypedFormat
                    ?? dice.Below(1000) switch { < 210 => 6, < 300 => 5, < 450 => 4, < 600 => 3, < 800 => 2, _ => 1 },
            // Without a snapshot, an absent replica must fetch all the blocks that it has missed.
            SnapshotBlocks = faults.Exists(fault => fault.Kind == NodeFaults.Absence) ? 1000
                : faults.Exists(NeedsPruning) ? MinSnapshotBlocks
                : dice.Pick([16, 16, 24, 64]),
            MaxSessions = dice.Pick([24, 64]),
        };
        // A user's commands and results have the sizes that the default limits allow.
        if (spec.Service is null)
            limits = limits with { MaxBlockBytes = dice.Pick([8192, 65536]), MaxCommandBytes = 4096, ClientWindow = dice.Pick([16, 256]) };
        var protocol = spec.Protocol ?? dice.Pick<string>([.. ProtocolRules.Names.Where(name => Fits(name, replicas))]);
        var plan = new NodePlan
        {
            Protocol = protocol,
            Replicas = replicas,
            Limits = limits with { PagedCheckpoints = isSigned && !isPlain && dice.Chance(500) },
            IsTyped = isTyped,
            IsPlain = isPlain,
            HasAuthorities = isSigned && spec.Service is null && dice.Chance(350),
            // With fsync, a power failure loses only the last commits, and no votes.
            Durability = dice.Chance(faults.Exists(one => one.Kind == NodeFaults.Salvage) ? 200 : 850) ? Durability.Fsync : Durability.Os,
            OnDisk = isPlain || dice.Chance(300) ? 0 : (int)dice.Next(),
            SpreadAbove = dice.Pick([0, 1024, 1024, Defaults.SpreadAbove]),
            Latency = TimeSpan.FromMicroseconds(dice.Pick([100, 1000, 5000, 25_000])),
            Bandwidth = dice.Pick([2_000_000, 100_000_000]),
            Window = dice.Pick([4096, 65536, 1 << 20]),
            Clients = dice.Between(2, 3),
            Think = healed / dice.Pick([3, 5, 8]),
            Victims = [.. dice.Some(Committee.Of(protocol, replicas).MaxFaulty, replicas)],
            IsWatched = dice.Chance(200),
            IsEventStore = !isTyped && !isPlain && isSigned && dice.Chance(250),
            HasArchives = spec.Service is null && dice.Chance(60),
            Healed = healed,
            Faults = faults,
            Events = [.. Enumerable.Range(0, dice.Between(2, 4)).Select(_ => dice.Pick(Enum.GetValues<LifeEvent>()))],
            LostBlocks = dice.Pick([4, 4, 20, 64]),
            Tactics = (Tactics)dice.Between(1, (int)(Tactics.All & ~Tactics.Takeover)),
            LosesAddresses = dice.Chance(400),
            Survivors = spec.Service is null && dice.Chance(700) ? (Survivors)dice.Between(1, (int)Survivors.All) : Survivors.None,
        };
        if (plan.HasAuthorities && dice.Chance(500))
            plan = plan with { Tactics = plan.Tactics | Tactics.Takeover };
        plan = plan with
        {
            HasCrowd = spec.Service is null && NodeFaults.Names.All(spec.Faults.Contains) && dice.Chance(300),
            Mishap = spec.Service is null && dice.Chance(700) ? dice.Pick(Enum.GetValues<Mishap>()) : Mishap.None,
            LostEpochs = dice.Between(1, 2),
        };
        plan = NarrowPlan.Draw(dice, spec, plan);
        plan = plan with
        {
            ActivatesEarly = NodeFaults.Names.All(spec.Faults.Contains) && dice.Chance(250),
            Latecomer = dice.Pick(Enum.GetValues<Latecomer>()),
        };
        return ValuePlan.Draw(dice, spec, plan);
    }

    public NodeSettings SettingsOf(ReplicaId replica) => Narrow is not null ? SimulatedDefaults : SimulatedDefaults with
    {
        Durability = Durability,
        State = new StateSettings(IsOnDisk: ((OnDisk >> (replica.Index % 32)) & 1) != 0) { BatchCommands = 100 },
        SpreadAbove = SpreadAbove,
        Consensus = Defaults.Consensus with { MaxConnections = 48 + (4 * Replicas) },
        Bounds = Defaults.Bounds with { MempoolCommands = 2000 },
        // Each client process, including the auditor and the writer, may connect once for each owner.
        Gateway = Defaults.Gateway with
        {
            MaxConnections = Math.Max(24, 2 * Clients) + ((Clients + 2) * NamedAuthorities.Count),
            MaxPendingCommands = 400,
        },
    };

    public override string ToString() =>
        $"{Replicas} replicas, {Protocol}, {MachineName}, typed format {Limits.TypedFormat}, {(HasArchives ? "with" : "no")} archives, "
        + $"{(Limits.SignedCommands ? "signed" : "unsigned")} commands, {(HasAuthorities ? "with" : "no")} authorities, "
        + $"{(Limits.PagedCheckpoints ? "incremental" : "full")} snapshots every {Limits.SnapshotBlocks} blocks, "
        + $"durability {Durability}, states on disk 0b{OnDisk & ((1 << Math.Min(Replicas, 30)) - 1):b}, spread-above {SpreadAbove}, "
        + $"{Latency.TotalMicroseconds} us one way, faults end at {Healed.TotalSeconds} s";

    private static bool NeedsPruning(PlannedFault fault) => fault.Kind is NodeFaults.LifeCycle or NodeFaults.Disaster or NodeFaults.Salvage;

    private static bool Fits(string protocol, int replicas) =>
        Configuration.GenesisRules.AllowedInsteadOf(protocol, replicas) is null;

    // A run has only a few kinds of faults, some of them repeated. With all kinds at once, little would ever be committed.
    private static List<PlannedFault> DrawFaults(Dice dice, string[] kinds, TimeSpan healed)
    {
        var faults = new List<PlannedFault>();
        foreach (var kind in dice.Some(Math.Min(kinds.Length, dice.Between(2, 7)), kinds.Length).Select(index => kinds[index]))
        {
            // An absence takes as long as ten other seeds.
            if (kind == NodeFaults.Absence && kinds.Length > 1 && dice.Chance(900))
                continue;
            // These take as long as two or three.
            if (kind is NodeFaults.LifeCycle or NodeFaults.Disaster or NodeFaults.Salvage && kinds.Length > 2 && dice.Chance(400))
                continue;
            for (var times = NodeFaults.MayRepeat(kind) ? dice.Between(1, 3) : 1; times > 0; times--)
                faults.Add(PlannedFault.Draw(dice, kind, healed));
        }

        // A hostile member has most of its chances when the chain changes.
        if (faults.Find(NeedsPruning) is { } change && kinds.Contains(NodeFaults.Member, StringComparer.Ordinal)
            && !faults.Exists(fault => fault.Kind == NodeFaults.Member) && dice.Chance(500))
        {
            faults.Add(change with { Kind = NodeFaults.Member, Seed = dice.Next() });
        }

        return faults;
    }
}
