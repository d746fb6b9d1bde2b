using System.Collections.Immutable;
using System.Globalization;
using HotStuff.Consensus;

namespace HotStuff.Laboratory;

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
        DieAction die => $"{Names} dies at {die.Point}",
        DamageAction { Damage: DiskDamage.FlipLogTail } => $"kill {Names} and flip bytes at the end of its log",
        DamageAction { Damage: DiskDamage.CutLogTail } => $"kill {Names} and cut the end off its log",
        DamageAction { Damage: DiskDamage.FlipSnapshot } => $"kill {Names} and flip bytes of a snapshot",
        DamageAction => $"kill {Names} and empty its disk",
        ReplaceAction replace => $"replace {Names} and kill {replace.Killed}",
        FillAction => $"fill the disk of {Names}",
        IsolateAction isolate => $"isolate {Names} for {Milliseconds(isolate.Duration)}",
        SplitAction split => $"split {Names} off for {Milliseconds(split.Duration)}",
        WeatherAction weather => $"{Milliseconds(weather.Delay)} delay, {weather.LossPercent} % loss for {Milliseconds(weather.Duration)}",
        _ => Kind,
    };

    private static string Milliseconds(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds:0} ms");
}

/// <summary>SIGKILL and a delayed restart.</summary>
internal sealed record KillAction(ImmutableArray<ReplicaId> Victims, TimeSpan Down) : ChaosAction("kill", Victims);

/// <summary>Kills and restarts all replicas at once. Exceeding f is safe here, because no writes are lost.</summary>
internal sealed record BlackoutAction(ImmutableArray<ReplicaId> Victims, TimeSpan Down) : ChaosAction("blackout", Victims);

/// <summary>All replicas lose power, and their unflushed writes, after running for <paramref name="After"/>.</summary>
internal sealed record PowerLossAction(ImmutableArray<ReplicaId> Victims, TimeSpan After) : ChaosAction("power", Victims);

/// <summary>SIGSTOP, and SIGCONT after a while.</summary>
internal sealed record FreezeAction(ImmutableArray<ReplicaId> Victims, TimeSpan Duration) : ChaosAction("freeze", Victims);

/// <summary>Restarts a replica so that it kills itself at a chosen write, then restarts it normally.</summary>
internal sealed record DieAction(ReplicaId Victim, DeathPoint Point) : ChaosAction("die", [Victim]);

/// <summary>Kills a replica, damages its files and restarts it. The seed selects the bytes.</summary>
internal sealed record DamageAction(ReplicaId Victim, DiskDamage Damage, ulong Seed) : ChaosAction("damage", [Victim]);

/// <summary>Replaces the victim by a replica with new keys while another replica is down.</summary>
internal sealed record ReplaceAction(ReplicaId Victim, ReplicaId Killed) : ChaosAction("reconfigure", [Victim]);

/// <summary>Temporarily fills a running replica's disk.</summary>
internal sealed record FillAction(ReplicaId Victim) : ChaosAction("fill", [Victim]);

/// <summary>Temporarily cuts a replica off from peers and clients.</summary>
internal sealed record IsolateAction(ReplicaId Victim, TimeSpan Duration) : ChaosAction("isolate", [Victim]);

/// <summary>Temporarily partitions the replicas into halves. Clients reach both.</summary>
internal sealed record SplitAction(ImmutableArray<ReplicaId> Victims, TimeSpan Duration) : ChaosAction("split", Victims);

/// <summary>Temporary packet delay and loss on all links.</summary>
internal sealed record WeatherAction(TimeSpan Delay, int LossPercent, TimeSpan Duration) : ChaosAction("weather", []);

/// <summary>Kinds of file damage.</summary>
internal enum DiskDamage
{
    FlipLogTail,
    CutLogTail,
    FlipSnapshot,
    Empty,
}
