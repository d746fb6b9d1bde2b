using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>
/// The replica's safety record in memory. The stored one lags, because a new lock is written only with the next signature. The consensus
/// actor writes it; any thread may read it.
/// </summary>
internal sealed class PublishedRecord
{
    public SafetyRecord? Value { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
}
