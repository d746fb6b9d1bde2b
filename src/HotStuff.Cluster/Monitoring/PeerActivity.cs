using System.Collections.Concurrent;
using HotStuff.Consensus;

namespace HotStuff.Cluster;

/// <summary>When each peer last sent a valid or an invalid protocol message over its own authenticated connection. Thread-safe.</summary>
/// <remarks>A peer that is paused or hangs keeps its connection, so only this silence reveals it.</remarks>
internal sealed class PeerActivity
{
    // On a narrow link, a peer's messages may be many seconds apart.
    private static readonly TimeSpan Recent = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<ReplicaId, long> _heardAt = [];
    private readonly ConcurrentDictionary<ReplicaId, long> _badSignatureAt = [];

    /// <summary>Even an idle replica resends its certificates to one peer after another. This allows for one lost round.</summary>
    public static TimeSpan MaxSilence(int peers) => ((2 * peers) + 1) * PeersActor.ReminderInterval;

    public void Heard(ReplicaId peer, long timestamp) => _heardAt[peer] = timestamp;

    public void HeardBadSignature(ReplicaId peer, long timestamp) => _badSignatureAt[peer] = timestamp;

    public void ForgetBadSignatures() => _badSignatureAt.Clear();

    /// <summary>The peers that have this epoch's keys, but have recently sent a proposal whose signature does not verify.</summary>
    public List<ReplicaId> Unverifiable(TimeProvider time) =>
        [.. _badSignatureAt.Where(bad => time.GetElapsedTime(bad.Value) < Recent).Select(bad => bad.Key).Order()];

    public Dictionary<ReplicaId, TimeSpan> Silences(TimeProvider time) =>
        _heardAt.ToDictionary(heard => heard.Key, heard => time.GetElapsedTime(heard.Value));

    public bool IsSilent(ReplicaId peer, int peers, TimeProvider time) =>
        !_heardAt.TryGetValue(peer, out var heardAt) || time.GetElapsedTime(heardAt) > MaxSilence(peers);
}
