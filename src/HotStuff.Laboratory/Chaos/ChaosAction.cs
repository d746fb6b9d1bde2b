using System.Collections.Immutable;
using System.Globalization;
using HotStuff.Consensus;

namespace HotStuff.Laboratory;

/// <summary>The fault of one chaos round. Equal actions have equal <see cref="object.ToString"/> descriptions.</summary>
internal abstract record ChaosAction(ImmutableArray<ReplicaId> Victims)
{
    public abstract string Kind { get; }

    protected string Names => string.Join(" and ", Victims);

    protected static string Milliseconds(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds:0} ms");
}

/// <summary>SIGKILL and a delayed restart.</summary>
internal sealed record KillAction(ImmutableArray<ReplicaId> Victims, TimeSpan Down) : ChaosAction(Victims)
{
    public override string Kind => "kill";

    public override string ToString() => $"kill {Names} for {Milliseconds(Down)}";
}

/// <summary>Kills and restarts all replicas at once. Exceeding f is safe here, because no writes are lost.</summary>
internal sealed record BlackoutAction(ImmutableArray<ReplicaId> Victims, TimeSpan Down) : ChaosAction(Victims)
{
    public override string Kind => "blackout";

    public override string ToString() => $"kill all {Victims.Length} for {Milliseconds(Down)}";
}

/// <summary>All replicas lose power, and their unflushed writes, after running for <paramref name="After"/>.</summary>
internal sealed record PowerLossAction(ImmutableArray<ReplicaId> Victims, TimeSpan After) : ChaosAction(Victims)
{
    public override string Kind => "power";

    public override string ToString() => $"cut the power of all {Victims.Length} after {Milliseconds(After)}";
}

/// <summary>SIGSTOP, and SIGCONT after a while.</summary>
internal sealed record FreezeAction(ImmutableArray<ReplicaId> Victims, TimeSpan Duration) : ChaosAction(Victims)
{
    public override string Kind => "freeze";

    public override string ToString() => $"freeze {Names} for {Milliseconds(Duration)}";
}

/// <summary>Restarts a replica so that it kills itself at a chosen write, then restarts it normally.</summary>
internal sealed record DieAction(ReplicaId Victim, DeathPoint Point) : ChaosAction([Victim])
{
    public override string Kind => "die";

    public override string ToString() => $"{Victim} dies at {Point}";
}

/// <summary>Kills a replica, damages its files and restarts it. The seed selects the bytes.</summary>
internal sealed record DamageAction(ReplicaId Victim, DiskDamage Damage, ulong Seed) : ChaosAction([Victim])
{
    public override string Kind => "damage";

    public override string ToString() => $"kill {Victim} and {Words()}";

    private string Words() => Damage switch
    {
        DiskDamage.FlipLogTail => "flip bytes at the end of its log",
        DiskDamage.CutLogTail => "cut the end off its log",
        DiskDamage.FlipSnapshot => "flip bytes of a snapshot",
        _ => "empty its disk",
    };
}

/// <summary>Replaces the victim by a replica with new keys while another replica is down.</summary>
internal sealed record ReplaceAction(ReplicaId Victim, ReplicaId Killed) : ChaosAction([Victim])
{
    public override string Kind => "reconfigure";

    public override string ToString() => $"replace {Victim} and kill {Killed}";
}

/// <summary>Temporarily fills a running replica's disk.</summary>
internal sealed record FillAction(ReplicaId Victim) : ChaosAction([Victim])
{
    public override string Kind => "fill";

    public override string ToString() => $"fill the disk of {Victim}";
}

/// <summary>Temporarily cuts a replica off from peers and clients.</summary>
internal sealed record IsolateAction(ReplicaId Victim, TimeSpan Duration) : ChaosAction([Victim])
{
    public override string Kind => "isolate";

    public override string ToString() => $"isolate {Victim} for {Milliseconds(Duration)}";
}

/// <summary>Temporarily partitions the replicas into halves. Clients reach both.</summary>
internal sealed record SplitAction(ImmutableArray<ReplicaId> Victims, TimeSpan Duration) : ChaosAction(Victims)
{
    public override string Kind => "split";

    public override string ToString() => $"split {Names} off for {Milliseconds(Duration)}";
}

/// <summary>Temporary packet delay and loss on all links.</summary>
internal sealed record WeatherAction(TimeSpan Delay, int LossPercent, TimeSpan Duration) : ChaosAction([])
{
    public override string Kind => "weather";

    public override string ToString() => $"{Milliseconds(Delay)} delay, {LossPercent} % loss for {Milliseconds(Duration)}";
}

/// <summary>Kinds of file damage.</summary>
internal enum DiskDamage
{
    FlipLogTail,
    CutLogTail,
    FlipSnapshot,
    Empty,
}
