namespace HotStuff.Consensus;

/// <summary>Estimates the peers' clock offset from their proposal times.</summary>
/// <remarks>
/// Delayed proposals, as after a local pause, make peers appear behind. Delays rarely span two windows, so a negative offset must appear in
/// both.
/// </remarks>
/// <param name="needed">Peers that must agree, so that one is honest.</param>
/// <param name="tolerated">Maximum honest clock skew.</param>
internal sealed class OtherClocks(int needed, TimeSpan tolerated)
{
    public static readonly TimeSpan Window = TimeSpan.FromSeconds(5);

    private readonly Dictionary<ReplicaId, Comparison> _others = [];

    /// <summary>Minimum offset, positive if peers are ahead; null within tolerance.</summary>
    public TimeSpan? Difference
    {
        get
        {
            if (_others.Count < needed)
                return null;
            var differences = _others.Values.Select(other => other.Difference).Order().ToList();
            var (ahead, behind) = (differences[^needed], differences[needed - 1]);
            return ahead > tolerated ? ahead : behind < -tolerated ? behind : null;
        }
    }

    public void Compare(ReplicaId proposer, DateTimeOffset time, DateTimeOffset clock)
    {
        var latest = time - clock;
        var last = _others.GetValueOrDefault(proposer);
        _others[proposer] = (clock - last.Since).Duration() > Window
            ? new Comparison(latest, clock, latest, last.Largest)
            : last with { Latest = latest, Largest = latest > last.Largest ? latest : last.Largest };
    }

    /// <summary>One peer's offsets: the latest, and the maxima of the current and previous windows.</summary>
    private readonly record struct Comparison(TimeSpan Latest, DateTimeOffset Since, TimeSpan Largest, TimeSpan Before)
    {
        public TimeSpan Difference
        {
            get
            {
                if (Latest > TimeSpan.Zero)
                    return Latest;
                var largest = Largest > Before ? Largest : Before;
                return largest < TimeSpan.Zero ? largest : TimeSpan.Zero;
            }
        }
    }
}
