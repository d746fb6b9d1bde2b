using HotStuff.Consensus;

namespace HotStuff.Storage;

/// <summary>Evidence in memory, within the bounds of <see cref="IEvidenceStore"/>. Thread-safe.</summary>
internal sealed class EvidenceList
{
    private readonly Lock _gate = new();
    private readonly List<Evidence> _all = [];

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
        ArgumentNullException.ThrowIfNull(evidence);
        lock (_gate)
        {
            var same = _all.Where(one => one.Culprit == evidence.Culprit && one.Epoch == evidence.Epoch).ToList();
            if (same.Count >= IEvidenceStore.MaxPerReplica || same.Exists(one => IsSameOffence(one, evidence)))
                return null;
            _all.Add(evidence);
            return _all.Count - 1;
        }
    }

    private static bool IsSameOffence(Evidence one, Evidence other) => (one, other) is (DoubleProcess a, DoubleProcess b)
        ? (a.First, a.Second) == (b.First, b.Second) || (a.First, a.Second) == (b.Second, b.First)
        : one.View == other.View && one.GetType() == other.GetType();
}
