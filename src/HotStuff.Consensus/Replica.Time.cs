namespace HotStuff.Consensus;

/// <content>
/// Block time is the proposer's clock, but never before the parent's time. Voters keep it at most
/// <see cref="ReplicaOptions.ClockTolerance"/> ahead of an honest clock. Unlike in Tendermint's proposer-based timestamps, it may lag: the
/// next proposer corrects that.
/// </content>
public sealed partial class Replica
{
    private readonly OtherClocks _otherClocks;

    // Local time of the current event.
    private DateTimeOffset _clock = DateTimeOffset.UnixEpoch;

    // Latest time of any voted block.
    private DateTimeOffset? _latestVoted;

    private DateTimeOffset? TimeAfter(Block parent)
    {
        if (!_options.Limits.TimedBlocks)
            return null;
        return parent.Time > _clock ? parent.Time : _clock;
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
    private bool IsFromTheFuture(Block block, int tolerances = 1)
    {
        if (!(block.Time > _clock + (tolerances * _options.ClockTolerance)) || block.Time <= _latestVoted)
            return false;
        var parent = _tree.ParentOf(block);
        return block.Time != parent?.Time
            || (block.Justify.Statement.Phase == Phase.Status
                && parent.View > _safety.HighQc.View
                && IsFromTheFuture(parent, tolerances + 1));
    }
}
