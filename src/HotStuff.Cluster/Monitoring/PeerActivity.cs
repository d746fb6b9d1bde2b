using System.Collections.Concurrent;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>When each peer last sent a valid protocol message over its own authenticated connection. Thread-safe.</summary>
/// <remarks>A peer that is paused or hangs keeps its connection, so only this silence reveals it.</remarks>
internal sealed class PeerActivity
{
    private readonly ConcurrentDictionary<ReplicaId, long> _heardAt = [];

    /// <summary>Even an idle replica resends its certificates to one peer after another. This allows for one lost round.</summary>
    public static TimeSpan MaxSilence(int peers) => ((2 * peers) + 1) * PeersActor.ReminderInterval;

    public void Heard(ReplicaId peer, long timestamp) => _heardAt[peer] = timestamp;

    public Dictionary<ReplicaId, TimeSpan> Silences(TimeProvider time) =>
        _heardAt.ToDictionary(heard => heard.Key, heard => time.GetElapsedTime(heard.Value));

    public bool IsSilent(ReplicaId peer, int peers, TimeProvider time) =>
        !_heardAt.TryGetValue(peer, out var heardAt) || time.GetElapsedTime(heardAt) > MaxSilence(peers);
}
