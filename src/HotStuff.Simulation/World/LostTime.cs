namespace HotStuff.Simulation;

/// <summary>Bounds the time that late leaders cost a busy chain. If they kept their turns, they would cost much more.</summary>
/// <param name="committee">The validators.</param>
/// <param name="timeout">The view timeout.</param>
/// <param name="free">The part of each gap between two commits that does not count.</param>
internal sealed class LostTime(Committee committee, TimeSpan timeout, TimeSpan free)
{
    private const int Rotations = 50;
    private const int TimeoutsPerFaulty = 12;

    private (Height Height, TimeSpan At)? _last;
    private int _blocks;
    private TimeSpan _lost;

    public bool IsComplete => _blocks >= Rotations * committee.Size;

    /// <summary>Null while the bound holds.</summary>
    public string? Excess => _lost > TimeoutsPerFaulty * committee.MaxFaulty * timeout
        ? $"late leaders have cost {(int)(_lost / timeout)} view timeouts in {_blocks} blocks"
        : null;

    /// <summary>Notes a commit of any honest replica.</summary>
    public void Committed(Height height, TimeSpan now)
    {
        if (height <= _last?.Height)
            return;
        if (now - _last?.At is { } gap && gap > free)
            _lost += gap - free;
        _last = (height, now);
        _blocks++;
    }
}
