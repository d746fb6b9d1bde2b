namespace HotStuff.Consensus;

/// <summary>
/// Block time is the proposer's clock, but never before the parent's time. Voters keep it at most
/// <see cref="ReplicaOptions.ClockTolerance"/> ahead of an honest clock. Unlike in Tendermint's proposer-based timestamps, it may lag: the
/// next proposer corrects that.
/// </summary>
internal sealed class BlockClock(Committee committee, ReplicaOptions options, SafetyRules safety, BlockTree tree)
{
    private readonly OtherClocks _otherClocks = new(committee.OneHonest, options.ClockTolerance);

    // Latest time of any voted block.
    private DateTimeOffset? _latestVoted = safety.Record.LastVote is { } last ? tree.Find(last.Statement.Block)?.Time : null;

    /// <summary>Local time of the current event.</summary>
    public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch;

    /// <inheritdoc cref="OtherClocks.Difference"/>
    public TimeSpan? Difference => _otherClocks.Difference;

    public void Compare(ReplicaId proposer, DateTimeOffset time) => _otherClocks.Compare(proposer, time, Now);

    public void NoteVoted(Block block)
    {
        if (!(block.Time <= _latestVoted))
            _latestVoted = block.Time;
    }

    public DateTimeOffset? TimeAfter(Block parent)
    {
        if (!options.Limits.TimedBlocks)
            return null;
        return parent.Time > Now ? parent.Time : Now;
    }

    /// <summary>
    /// Whether a block is more than <paramref name="tolerances"/> clock tolerances ahead. Repeating a certified parent's time is allowed,
    /// or setting all clocks back would halt the chain.
    /// </summary>
    /// <remarks>
    /// A parent chosen by statuses may have no honest vote, so it is checked too. If it has one, it may be committed and must be accepted.
    /// It is then at most one tolerance ahead of that voter, and two ahead of other honest clocks. So each such parent gets one more
    /// tolerance. This does not cover clocks set back since.
    /// </remarks>
    public bool IsFromTheFuture(Block block, int tolerances = 1)
    {
        if (!(block.Time > Now + (tolerances * options.ClockTolerance)) || block.Time <= _latestVoted)
            return false;
        var parent = tree.ParentOf(block);
        return block.Time != parent?.Time
            || (block.Justify.Statement.Phase == Phase.Status
                && parent.View > safety.HighQc.View
                && IsFromTheFuture(parent, tolerances + 1));
    }
}
