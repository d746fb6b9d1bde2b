namespace HotStuff.Consensus;

/// <summary>A lower bound on the speed of the links: what they have recently carried, and at least that of the narrowest link.</summary>
/// <remarks>An idle link looks like a fast one until it is too late, so links count as narrow until commits prove otherwise.</remarks>
internal sealed class ProvenSpeed
{
    /// <summary>5 Mbit/s, in bytes per second.</summary>
    public const double Narrowest = 625_000;

    // Several times what a block takes on the narrowest link, because blocks are committed in bursts.
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(2);

    private double _bytes;
    private TimeSpan _countedAt;

    /// <summary>Counts bytes that a link must have sent.</summary>
    public void Add(double bytes, TimeSpan now) => (_bytes, _countedAt) = (BytesAt(now) + bytes, now);

    /// <summary>In bytes per second.</summary>
    public double At(TimeSpan now) => Math.Max(Narrowest, BytesAt(now) / Memory.TotalSeconds);

    // Unlike Math.Exp, this decay rounds alike on all platforms, so that seeds replay.
    private double BytesAt(TimeSpan now) => _bytes * Math.Max(0, 1 - ((now - _countedAt) / Memory));
}
