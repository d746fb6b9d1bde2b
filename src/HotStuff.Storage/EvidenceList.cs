namespace HotStuff.Storage;

/// <summary>Evidence in memory, within the bounds of <see cref="IEvidenceStore"/>. Thread-safe.</summary>
internal sealed class EvidenceList
{
    private readonly Lock _gate = new();
    private readonly List<Evidence> _all = [];
    private readonly HashSet<object> _offences = [];
    private readonly Dictionary<(ReplicaId Culprit, Epoch? Epoch), int> _counts = [];

    public IReadOnlyList<Evidence> All
    {
        get
        {
            lock (_gate)
                return [.. _all];
        }
    }

    /// <summary>Returns the new index; null if rejected.</summary>
    public int? Add(Evidence evidence)
    {
        lock (_gate)
        {
            var count = _counts.GetValueOrDefault((evidence.Culprit, evidence.Epoch));
            if (count >= IEvidenceStore.MaxPerReplica || !_offences.Add(OffenceOf(evidence)))
                return null;
            _counts[(evidence.Culprit, evidence.Epoch)] = count + 1;
            _all.Add(evidence);
            return _all.Count - 1;
        }
    }

    /// <summary>Adds a stored piece. A pair of processes names no epoch, so it counts as one of an earlier epoch.</summary>
    public void Load(Evidence evidence)
    {
        lock (_gate)
        {
            Add(evidence);
            _counts.Remove((evidence.Culprit, null));
        }
    }

    /// <summary>Resets the counts of process pairs, because the next epoch may have new keys, whose theft must be noticed too.</summary>
    public void EndEpoch()
    {
        lock (_gate)
        {
            foreach (var pairs in _counts.Keys.Where(key => key.Epoch is null).ToList())
                _counts.Remove(pairs);
        }
    }

    private static object OffenceOf(Evidence evidence) => evidence is DoubleProcess pair
        ? (pair.Culprit, UInt128.Min(pair.First, pair.Second), UInt128.Max(pair.First, pair.Second))
        : (evidence.Culprit, evidence.GetType(), evidence.Epoch, evidence.View);
}
