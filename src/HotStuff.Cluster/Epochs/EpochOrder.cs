using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>Relates epochs that may be absent.</summary>
internal static class EpochOrder
{
    public static EpochConfiguration? Before(this EpochChain chain, EpochConfiguration epoch) =>
        chain.Find(new Epoch(epoch.Epoch.Number - 1));

    public static EpochConfiguration? IfAfter(this EpochConfiguration? epoch, EpochConfiguration other) =>
        epoch?.Epoch > other.Epoch ? epoch : null;
}
