namespace HotStuff.Consensus;

/// <summary>The drafts whose changes got no quorum. Each is rejected for a while, whoever sends it and with whichever approvals.</summary>
internal sealed class DroppedDrafts
{
    // Each entry needs the approvals of honest validators, so faulty ones cannot fill the table.
    private const int MaxDrafts = 64;

    private static readonly Backoff Pauses = new(TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(10));

    private readonly Dictionary<Digest, (TimeSpan Pause, TimeSpan? End)> _drafts = [];

    public bool Rejects(Digest draft, TimeSpan? now) => now < _drafts.GetValueOrDefault(draft).End;

    /// <summary>Returns the time for which the draft is rejected.</summary>
    public TimeSpan Add(Digest draft, TimeSpan? now)
    {
        if (!_drafts.TryGetValue(draft, out var last) && _drafts.Count == MaxDrafts)
            _drafts.Remove(_drafts.MinBy(old => old.Value.End).Key);
        var pause = Pauses.After(last.Pause);
        _drafts[draft] = (pause, now + pause);
        return pause;
    }
}
