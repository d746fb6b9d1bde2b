namespace HotStuff.Consensus;

/// <summary>View timeout with exponential back-off.</summary>
/// <remarks>
/// The back-off falls by one step per committed block, not per commit. With several crashed leaders, a whole rotation may have several
/// timeouts and only one commit, of many blocks. If that commit counted once, the timeout would reach its cap despite progress.
/// </remarks>
/// <param name="Base">Duration without back-off.</param>
/// <param name="Cap">Maximum duration.</param>
/// <param name="Steps">Timeouts minus committed blocks, never negative.</param>
internal readonly record struct ViewTimeout(TimeSpan Base, TimeSpan Cap, int Steps = 0)
{
    /// <summary>Growth factor per step.</summary>
    public const double Growth = 1.5;

    /// <summary>Steps without back-off, attributed to crashed leaders rather than the network.</summary>
    public int Tolerated { get; init; }

    /// <summary>Current timeout.</summary>
    public TimeSpan Duration
    {
        get
        {
            var duration = Base;
            for (var step = Tolerated; step < Steps && duration < Cap; step++)
                duration *= Growth;
            return duration < Cap ? duration : Cap;
        }
    }

    /// <summary>Increases the back-off by one step.</summary>
    public ViewTimeout AfterTimeout() => Duration < Cap ? this with { Steps = Steps + 1 } : this;

    /// <summary>Decreases the back-off by one step per block.</summary>
    public ViewTimeout AfterCommit(int blocks) => this with { Steps = Math.Max(0, Steps - blocks) };
}
