using HotStuff.Storage;

namespace HotStuff.NodeSimulation;

/// <summary>A run in which honest members with the default settings overload narrow uplinks. It has no other faults.</summary>
internal sealed record NarrowPlan
{
    /// <summary>The name in <see cref="NodeSpec.Faults"/>.</summary>
    public const string Fault = "narrow";

    private const int FastMegabits = 100;

    public required int Megabits { get; init; }

    /// <summary>The only member whose uplink is narrow; null if all are.</summary>
    public int? OnlyMember { get; init; }

    public required int CommandBytes { get; init; }

    /// <summary>The concurrent callers on each member's host.</summary>
    public required int Callers { get; init; }

    /// <summary>A replica that is down for the first third of the load, and then catches up beside it.</summary>
    public int? Absent { get; init; }

    /// <summary>Turns some plans into narrow ones. These draws come late in a plan, so the other seeds are unaffected.</summary>
    public static NodePlan Draw(Dice dice, NodeSpec spec, NodePlan plan)
    {
        // Such a run takes as long as ten others.
        if (!spec.Faults.Contains(Fault, StringComparer.Ordinal) || (spec.Faults.Count > 1 && !dice.Chance(20)))
            return plan;
        var narrow = new NarrowPlan
        {
            Megabits = dice.Pick([5, 5, 5, 10, 10, 20, 50, FastMegabits]),
            OnlyMember = dice.Chance(200) ? dice.Below(plan.Replicas) : null,
            CommandBytes = dice.Pick([8_000, 60_000, 60_000]),
            Callers = dice.Pick([4, 32, 200]),
            Absent = plan.Victims.Length > 0 && dice.Chance(300) ? plan.Victims[0] : null,
        };
        var limits = ChainOptions.Default.Limits;
        // The blocks of --wide.
        if (dice.Chance(200))
            limits = limits with { MaxBlockBytes = 16 << 20 };
        if (narrow.Absent is not null && dice.Chance(500))
            limits = limits with { SnapshotBlocks = NodePlan.MinSnapshotBlocks };
        return plan with
        {
            Narrow = narrow,
            Protocol = spec.Protocol ?? ChainOptions.Default.Protocol,
            Limits = limits,
            IsTyped = false,
            IsPlain = false,
            IsEventStore = false,
            IsWatched = false,
            HasArchives = false,
            Durability = Durability.Fsync,
            OnDisk = 0,
            SpreadAbove = NodePlan.Defaults.SpreadAbove,
            Window = 4 << 20,
            // Faster links get less time, because the run keeps all blocks in memory.
            Healed = TimeSpan.FromSeconds(narrow.OnlyMember is null ? Math.Max(4, 300 / narrow.Megabits) : 6),
            Faults = [],
        };
    }

    public long BytesPerSecondOf(ReplicaId member) => 125_000L * ((OnlyMember ?? member.Index) == member.Index ? Megabits : FastMegabits);

    public override string ToString() =>
        $"{Megabits} Mbit/s at {(OnlyMember is { } only ? $"r{only}" : "all members")}, {Callers} callers each, "
        + $"commands of {CommandBytes} bytes{(Absent is { } absent ? $", r{absent} is absent at first" : "")}";
}
