using System.Collections.Immutable;
using System.Globalization;
using HotStuff.Consensus;
using HotStuff.Simulation;

namespace HotStuff.Benchmarks;

/// <summary>Chooses each round's fault as a pure function of seed, round, committee and enabled <see cref="Kinds"/>.</summary>
internal sealed class ChaosSchedule(ulong seed, Committee committee, IReadOnlyCollection<string> kinds)
{
    private static readonly TimeSpan MaxDowntime = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan MaxPoweredTime = TimeSpan.FromMilliseconds(1500);
    private static readonly TimeSpan MinFreeze = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxFreeze = TimeSpan.FromMilliseconds(1500);

    // The latest write at which a replica is made to crash. A restarted replica reaches this many writes within two seconds.
    private const int LastWrite = 30;

    // A crash before storing fetched blocks must use the first call of Put, because all fetched blocks are stored in one call.
    private const int LastPut = 1;

    // The latest write batch of the state at which a replica is made to crash. Each checkpoint causes one write batch.
    private const int LastBatch = 3;

    // Relative frequencies.
    private static readonly ImmutableArray<(string Kind, int Weight)> Weights =
        [("kill", 45), ("freeze", 15), ("die", 18), ("damage", 13), ("blackout", 7), ("fill", 2)];

    public const string Reconfigure = "reconfigure";

    public const string Power = "power";

    // Percent of rounds. Drawn separately, so that enabling these kinds leaves the other rounds unchanged.
    private const int ReconfigureShare = 15;
    private const int PowerShare = 4;

    public ulong Seed => seed;

    /// <summary>Whether all replicas write their state to a database, which adds crash points and a kind of damage.</summary>
    public bool HasDatabases { get; init; }

    public static IReadOnlyList<string> Kinds { get; } = [.. Weights.Select(entry => entry.Kind), Reconfigure, Power];

    /// <summary>Rounds count from 1. An action has at most f victims, except for blackouts and power losses.</summary>
    public ChaosAction Round(int round)
    {
        var dice = new Dice(new Dice(seed).Next() ^ (ulong)round);
        if (kinds.Contains(Reconfigure) && (kinds.Count == 1 || new Dice(dice.Next()).Below(100) < ReconfigureShare))
        {
            var some = Some(dice, 2);
            return new ReplaceAction(some[0], some[1]);
        }

        if (kinds.Contains(Power) && (kinds.All(kind => kind is Power or Reconfigure) || new Dice(dice.Next()).Below(100) < PowerShare))
            return new PowerLossAction([.. committee.Validators], dice.Between(TimeSpan.Zero, MaxPoweredTime));

        dice = new Dice(new Dice(seed).Next() ^ (ulong)round);
        return Kind(dice) switch
        {
            "kill" => new KillAction(Victims(dice), dice.Between(TimeSpan.Zero, MaxDowntime)),
            "freeze" => new FreezeAction(Victims(dice), dice.Between(MinFreeze, MaxFreeze)),
            "die" => new CrashAction(Victim(dice), DrawCrashPoint(dice)),
            "damage" => new DamageAction(Victim(dice), Pick(dice, withDatabase: DiskDamage.FlipState), dice.Next()),
            "blackout" => new BlackoutAction([.. committee.Validators], dice.Between(TimeSpan.Zero, MaxDowntime)),
            _ => new FillAction(Victim(dice)),
        };
    }

    private string Kind(Dice dice)
    {
        var chosen = Weights.Where(entry => kinds.Contains(entry.Kind)).ToArray();
        var at = dice.Below(chosen.Sum(entry => entry.Weight));
        return chosen.First(entry => (at -= entry.Weight) < 0).Kind;
    }

    private CrashPoint DrawCrashPoint(Dice dice)
    {
        var point = Pick(dice, withDatabase: PersistencePoint.BeforeBatch);
        var last = point == PersistencePoint.BeforePut ? LastPut : point >= PersistencePoint.BeforeBatch ? LastBatch : LastWrite;
        return new CrashPoint(point, dice.Between(1, last));
    }

    /// <summary>
    /// Picks a random value of an enum. The values from <paramref name="withDatabase"/> onwards are picked only if the replicas have a
    /// database.
    /// </summary>
    private T Pick<T>(Dice dice, T withDatabase)
        where T : struct, Enum =>
        dice.Pick(Enum.GetValues<T>().Where(value => HasDatabases || value.CompareTo(withDatabase) < 0).ToArray());

    private ReplicaId Victim(Dice dice) => new(dice.Below(committee.Size));

    private ImmutableArray<ReplicaId> Victims(Dice dice) => Some(dice, dice.Between(1, committee.MaxFaulty));

    private ImmutableArray<ReplicaId> Some(Dice dice, int howMany) =>
        [.. dice.Some(howMany, committee.Size).Select(index => new ReplicaId(index)).Order()];
}

/// <summary>The fault of one chaos round. Equal actions have equal descriptions.</summary>
internal abstract record ChaosAction(string Kind, ImmutableArray<ReplicaId> Victims)
{
    private string Names => string.Join(" and ", Victims);

    public sealed override string ToString() => this switch
    {
        KillAction kill => $"kill {Names} for {Milliseconds(kill.Down)}",
        BlackoutAction blackout => $"kill all {Victims.Length} for {Milliseconds(blackout.Down)}",
        PowerLossAction power => $"cut the power of all {Victims.Length} after {Milliseconds(power.After)}",
        FreezeAction freeze => $"freeze {Names} for {Milliseconds(freeze.Duration)}",
        CrashAction die => $"{Names} dies at {die.Point}",
        DamageAction { Damage: DiskDamage.FlipLogTail } => $"kill {Names} and flip bytes at the end of its log",
        DamageAction { Damage: DiskDamage.CutLogTail } => $"kill {Names} and cut the end off its log",
        DamageAction { Damage: DiskDamage.FlipSnapshot } => $"kill {Names} and flip bytes of a snapshot",
        DamageAction { Damage: DiskDamage.FlipState } => $"kill {Names} and flip bytes of its state",
        DamageAction => $"kill {Names} and empty its disk",
        ReplaceAction replace => $"replace {Names} and kill {replace.Killed}",
        FillAction => $"fill the disk of {Names}",
        _ => Kind,
    };

    private static string Milliseconds(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds:0} ms");
}

/// <summary>SIGKILL and a delayed restart.</summary>
internal sealed record KillAction(ImmutableArray<ReplicaId> Victims, TimeSpan Down) : ChaosAction("kill", Victims);

/// <summary>Kills and restarts all replicas at once. Exceeding f is safe here, because no writes are lost.</summary>
internal sealed record BlackoutAction(ImmutableArray<ReplicaId> Victims, TimeSpan Down) : ChaosAction("blackout", Victims);

/// <summary>All replicas lose power, and their unsynced writes, after running for <paramref name="After"/>.</summary>
internal sealed record PowerLossAction(ImmutableArray<ReplicaId> Victims, TimeSpan After) : ChaosAction("power", Victims);

/// <summary>SIGSTOP, and SIGCONT after a while.</summary>
internal sealed record FreezeAction(ImmutableArray<ReplicaId> Victims, TimeSpan Duration) : ChaosAction("freeze", Victims);

/// <summary>Restarts a replica so that it kills itself at a chosen write, then restarts it normally.</summary>
internal sealed record CrashAction(ReplicaId Victim, CrashPoint Point) : ChaosAction("die", [Victim]);

/// <summary>Kills a replica, damages its files and restarts it. The seed selects the bytes.</summary>
internal sealed record DamageAction(ReplicaId Victim, DiskDamage Damage, ulong Seed) : ChaosAction("damage", [Victim]);

/// <summary>Replaces the victim by a replica with new keys while another replica is down.</summary>
internal sealed record ReplaceAction(ReplicaId Victim, ReplicaId Killed) : ChaosAction("reconfigure", [Victim]);

/// <summary>Temporarily fills a running replica's disk.</summary>
internal sealed record FillAction(ReplicaId Victim) : ChaosAction("fill", [Victim]);

internal enum DiskDamage
{
    FlipLogTail,
    CutLogTail,
    FlipSnapshot,
    Empty,
    FlipState,
}
