namespace HotStuff.Sync;

/// <summary>
/// Checkpoints that peers are fetching. They and the blocks above them are not pruned: checkpoints can follow each other faster than a
/// large state can be transferred. Thread-safe.
/// </summary>
/// <remarks>
/// Each peer pins one checkpoint, so that a faulty peer cannot displace an honest peer's. A faulty peer could keep asking indefinitely, so
/// a checkpoint is kept only until the later blocks may take about as much disk space as the state. All observer nodes together pin
/// one checkpoint, and take turns at choosing it.
/// </remarks>
internal sealed class ServedCheckpoints(TimeProvider time)
{
    /// <summary>
    /// How often a fetching replica sends a keep-alive request, because it requests nothing while it copies pages from its own disk.
    /// </summary>
    public static readonly TimeSpan Reminder = TimeSpan.FromSeconds(5);

    private const int MinLaterCheckpoints = 4;

    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly Dictionary<ReplicaId, (Height Checkpoint, long Asked)> _holds = [];

    // Counted per checkpoint and not per peer, so that requesting another checkpoint in between does not reset the count.
    private readonly Dictionary<Height, long> _checkpointsLeft = [];

    // The observers that have had a turn, with the latest last, and the checkpoint of the current turn.
    private readonly List<ReplicaId> _turns = [];
    private Height? _pinnedInTurn;

    public Func<ObserverNodes> Observers { get; init; } = () => ObserverNodes.None;

    /// <summary>Notes a request for a checkpoint. The size of its state is computed only on the first request.</summary>
    public void Note(ReplicaId peer, Height checkpoint, ProtocolLimits limits, Func<long> stateBytes)
    {
        lock (_gate)
        {
            if (!_checkpointsLeft.ContainsKey(checkpoint))
                _checkpointsLeft[checkpoint] = MinLaterCheckpoints + (stateBytes() / limits.SnapshotBytes);
            _holds[peer] = (checkpoint, time.GetTimestamp());
        }
    }

    /// <summary>Notes a request for the blocks above a height, which follows the fetch of a checkpoint.</summary>
    public void NoteBlocks(ReplicaId peer, Height above)
    {
        lock (_gate)
        {
            if (_holds.TryGetValue(peer, out var hold) && hold.Checkpoint <= above)
                _holds[peer] = (hold.Checkpoint, time.GetTimestamp());
        }
    }

    /// <summary>The heights to keep. Call it once for each certified checkpoint.</summary>
    public IReadOnlyList<Height> Keep()
    {
        lock (_gate)
        {
            var observers = Observers();
            var holds = _holds.Where(hold => time.GetElapsedTime(hold.Value.Asked) <= Silence)
                .ToLookup(hold => observers.Contains(hold.Key), hold => (Peer: hold.Key, hold.Value.Checkpoint));
            var held = holds[false].Select(hold => hold.Checkpoint).ToHashSet();
            if (PinOneOf(holds[true]) is { } pinned)
                held.Add(pinned);
            foreach (var (checkpoint, left) in _checkpointsLeft.ToList())
            {
                if (left > 0 && held.Contains(checkpoint))
                    _checkpointsLeft[checkpoint] = left - 1;
                else
                    _checkpointsLeft.Remove(checkpoint);
            }

            return [.. _checkpointsLeft.Keys];
        }
    }

    /// <summary>A turn lasts for one checkpoint. The next turn goes to the observer whose last turn is longest ago.</summary>
    private Height? PinOneOf(IEnumerable<(ReplicaId Peer, Height Checkpoint)> ofObservers)
    {
        var wanted = ofObservers.Where(hold => _checkpointsLeft.GetValueOrDefault(hold.Checkpoint) > 0).ToList();
        if (wanted.Count == 0)
            return _pinnedInTurn = null;
        if (wanted.Exists(hold => hold.Checkpoint == _pinnedInTurn))
            return _pinnedInTurn;
        var (observer, checkpoint) = wanted.MinBy(hold => (_turns.IndexOf(hold.Peer), hold.Peer));
        _turns.Remove(observer);
        _turns.Add(observer);
        return _pinnedInTurn = checkpoint;
    }
}
