using System.Net;

namespace HotStuff.NodeSimulation;

/// <summary>A simulated computer, with its clock and its network address. It outlives its processes.</summary>
internal sealed class Machine(string name, IPAddress address, SimulatedNetwork network, Dice dice)
{
    public static readonly TimeSpan UsualDiskDelay = TimeSpan.FromMilliseconds(2);

    public string Name => name;

    public IPAddress Address { get; set; } = address;

    public SimulatedNetwork Network => network;

    public Agenda Agenda => network.Agenda;

    /// <summary>The source of all random choices on this machine.</summary>
    public Dice Dice => dice;

    /// <summary>Whether the power is off, so that the machine does not even reject connections.</summary>
    public bool IsOff { get; set; }

    /// <summary>How far the wall clock is ahead.</summary>
    public TimeSpan ClockOffset { get; set; }

    /// <summary>The seconds that the monotonic clock counts in one second.</summary>
    public double ClockRate { get; init; } = 1;

    /// <summary>The longest time that an fsync or another background job takes.</summary>
    public TimeSpan DiskDelay { get; set; } = UsualDiskDelay;

    /// <summary>The longest time that the executor waits for its turn.</summary>
    public TimeSpan ExecutorDelay { get; set; }

    /// <summary>When the uplink has sent everything that is queued on it.</summary>
    public TimeSpan UplinkFreeAt { get; set; }

    /// <summary>If set, it replaces the plan's bandwidth, and writes block while it is busy.</summary>
    public NarrowUplink? Uplink { get; set; }

    /// <summary>Receives the rare paths that this machine's processes reach.</summary>
    public Action<RarePath> Reached { get; init; } = _ => { };
}
