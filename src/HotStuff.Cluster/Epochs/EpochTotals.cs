using System.Collections.Immutable;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>What holds across all known epochs. It grows with each one, so that no transition has to read them all.</summary>
/// <param name="Largest">The limits of the latest epoch, with the largest command and block sizes of any.</param>
internal sealed record EpochTotals(ProtocolLimits Largest)
{
    public ImmutableHashSet<ReplicaId> Validators { get; private init; } = [];

    public ImmutableHashSet<ReplicaId> Observers { get; private init; } = [];

    // The epochs whose frame limit no later epoch reaches, oldest first.
    private ImmutableArray<(Epoch Epoch, int Bytes)> FrameLimits { get; init; } = [];

    public EpochTotals Add(EpochConfiguration next)
    {
        var frameBytes = WireLimits.MaxFrameBytes(next.Limits);
        var largest = next.Limits with
        {
            MaxBlockBytes = Math.Max(Largest.MaxBlockBytes, next.Limits.MaxBlockBytes),
            MaxCommandBytes = Math.Max(Largest.MaxCommandBytes, next.Limits.MaxCommandBytes),
        };
        return new EpochTotals(largest)
        {
            Validators = Validators.Union(next.Committee.Validators),
            Observers = Observers.Union(next.Observers.Select(node => node.Replica)),
            FrameLimits = [.. FrameLimits.Where(earlier => earlier.Bytes > frameBytes), (next.Epoch, frameBytes)],
        };
    }

    public int MaxFrameBytesFrom(Epoch first)
    {
        var index = 0;
        while (FrameLimits[index].Epoch < first)
            index++;
        return FrameLimits[index].Bytes;
    }
}
