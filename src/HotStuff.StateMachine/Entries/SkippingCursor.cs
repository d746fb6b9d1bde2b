namespace HotStuff.StateMachine;

/// <summary>
/// Passes a long run of deleted keys only once: it records the run in <paramref name="ranges"/>, and later moves seek past it. Otherwise
/// each read of a queue's first entry would step over all entries that have left the queue.
/// </summary>
/// <param name="below">The entries. This cursor disposes it.</param>
/// <param name="ranges">Ranges in which each key of <paramref name="below"/> is deleted, or replaced by an overlay.</param>
/// <param name="overlay">A table whose tombstones hide keys of <paramref name="below"/>, or null.</param>
internal sealed class SkippingCursor(EntryCursor below, EmptyRanges ranges, EntryTable? overlay) : EntryCursor
{
    /// <summary>A move that takes this many steps is worth a range.</summary>
    public const int MinSteps = 64;

    // A seek costs about as much as this many steps.
    private const int SeekSteps = 32;

    private readonly ScanPosition _passed = new();
    private bool _isDescending;

    // The bound at which the scan ends.
    private byte[]? _limit;

    // The next range before the limit. The cursor below stops when it reaches this range.
    private EmptyRanges.KeyRange? _ahead;

    public override bool IsValid => below.IsValid;

    public override ReadOnlySpan<byte> Key => below.Key;

    public override ReadOnlySpan<byte> Value => below.Value;

    public override void Seek(ReadOnlySpan<byte> key, byte[]? limit = null)
    {
        _isDescending = false;
        _limit = limit;
        SkipUp(key);
        Settle(key);
    }

    public override void SeekDown(ReadOnlySpan<byte> key, byte[] lowest)
    {
        _isDescending = true;
        _limit = lowest;
        SkipDown(key);
        Settle(key);
    }

    public override void Next()
    {
        _passed.Pass(Key, _isDescending);
        below.Next();
        Settle(_passed.Bound);
    }

    public override void Dispose() => below.Dispose();

    private void SkipUp(ReadOnlySpan<byte> key)
    {
        _ahead = ranges.FindFrom(key);
        if (_ahead is not null && key.SequenceCompareTo(_ahead.Start) >= 0)
        {
            ranges.MarkUsed(_ahead);
            key = _ahead.End;
            _ahead = ranges.FindFrom(key);
        }

        if (_ahead is not null && _limit is not null && _limit.AsSpan().SequenceCompareTo(_ahead.Start) <= 0)
            _ahead = null;
        below.Seek(key, _ahead?.Start ?? _limit);
    }

    private void SkipDown(ReadOnlySpan<byte> key)
    {
        _ahead = ranges.FindBelow(key);
        if (_ahead is not null && key.SequenceCompareTo(_ahead.End) <= 0)
        {
            ranges.MarkUsed(_ahead);
            key = _ahead.Start;
            _ahead = ranges.FindBelow(key);
        }

        if (_ahead is not null && _limit.AsSpan().SequenceCompareTo(_ahead.End) >= 0)
            _ahead = null;
        below.SeekDown(key, _ahead?.End ?? _limit!);
    }

    /// <summary>Advances to a key that is not deleted, and records the way from <paramref name="start"/> if it was long.</summary>
    private void Settle(ReadOnlySpan<byte> start)
    {
        var steps = 0L;
        while (true)
        {
            steps += below.Skipped;
            if (below.IsValid && overlay is not null && overlay.HasRemoval(below.Key))
            {
                below.Next();
                steps++;
            }
            else if (!below.IsValid && _ahead is not null)
            {
                if (_isDescending)
                    SkipDown(_ahead.End);
                else
                    SkipUp(_ahead.Start);
                steps += SeekSteps;
            }
            else
            {
                break;
            }
        }

        if (steps < MinSteps)
            return;
        if (!_isDescending)
            ranges.Add(start, below.IsValid ? below.Key : _limit);
        else if (below.IsValid)
            ranges.Add([.. below.Key, 0], start);
        else
            ranges.Add(_limit, start);
    }
}
