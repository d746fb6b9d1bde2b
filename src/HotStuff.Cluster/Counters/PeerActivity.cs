using System.Collections.Concurrent;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>When each peer last sent a valid protocol message over its own authenticated connection. Thread-safe.</summary>
/// <remarks>A peer that is paused or hangs keeps its connection, so only this silence reveals it.</remarks>
internal sealed class PeerActivity
{
    private readonly ConcurrentDictionary<ReplicaId, long> _heardAt = [];
    private long _lastAt;
    private long _deafAt;

    /// <summary>Even an idle replica resends its certificates to one peer after another. This allows for one lost round.</summary>
    public static TimeSpan MaxSilence(int peers) => ((2 * peers) + 1) * PeersActor.ReminderInterval;

    public void Heard(ReplicaId peer, int peers, TimeProvider time)
    {
        var now = time.GetTimestamp();
        Volatile.Write(ref _deafAt, DeafAt(peers, time));
        Volatile.Write(ref _lastAt, now);
        _heardAt[peer] = now;
    }

    /// <summary>
    /// The last time at which the node had heard nobody for more than a round of resends, as after a freeze. A silence is then its own.
    /// </summary>
    public long DeafAt(int peers, TimeProvider time) =>
        time.GetElapsedTime(Volatile.Read(ref _lastAt)) > (peers + 1) * PeersActor.ReminderInterval
            ? time.GetTimestamp()
            : Volatile.Read(ref _deafAt);

    public Dictionary<ReplicaId, TimeSpan> Silences(TimeProvider time) =>
        _heardAt.ToDictionary(heard => heard.Key, heard => time.GetElapsedTime(heard.Value));

    public bool IsSilent(ReplicaId peer, int peers, TimeProvider time) =>
        !_heardAt.TryGetValue(peer, out var heardAt) || time.GetElapsedTime(heardAt) > MaxSilence(peers);
}
