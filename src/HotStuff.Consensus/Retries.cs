namespace HotStuff.Consensus;

/// <summary>Times the copies of a message that the protocol repeats until it succeeds (docs/internals/protocol.md).</summary>
/// <remarks>
/// The copies first follow each other promptly, because nothing announces the end of a brief loss. A longer loss ends the connection, or
/// has a cause whose end is announced too. So the pauses can then double up to the longest view timeout, until a peer returns.
/// </remarks>
internal sealed class Retries(PacemakerSettings settings)
{
    // By default that is half a minute, and a silent connection ends after less than half of that.
    private const int PromptTimeouts = 3;

    private TimeSpan _waited;
    private TimeSpan _pause;

    /// <summary>The number of copies so far. It never goes back.</summary>
    public long Copies { get; private set; }

    public bool AreBackingOff => _waited > PromptTimeouts * settings.MaxTimeout;

    /// <summary>Counts a copy to this many peers, and returns the pause before the next.</summary>
    public TimeSpan Next(int peers)
    {
        Copies++;
        _waited += _pause;
        var prompt = Backoff.ForPeers(peers, settings.ComplaintRetry);
        var backoff = AreBackingOff && settings.MaxTimeout > prompt.Max ? prompt with { Max = settings.MaxTimeout } : prompt;
        return _pause = backoff.After(_pause);
    }

    /// <summary>Begins with another message.</summary>
    public void Restart() => (_waited, _pause) = (TimeSpan.Zero, TimeSpan.Zero);

    /// <summary>Makes the next copies prompt. Returns whether they were backing off, so that the running timer is a long one.</summary>
    public bool EndBackoff()
    {
        var wereBackingOff = AreBackingOff;
        (_waited, _pause) = (TimeSpan.Zero, wereBackingOff ? TimeSpan.Zero : _pause);
        return wereBackingOff;
    }
}
