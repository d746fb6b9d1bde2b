namespace HotStuff.Client.Sessions;

/// <summary>Tells a replica that answers no queries from one that works through its queue. Thread-safe.</summary>
internal sealed class QuerySilence(ClientOptions options)
{
    // By default, this is twice as long as a replica pauses a member that has used up its share.
    private const int ResendsInLimit = 4;

    private const long Never = long.MinValue;

    private readonly TimeSpan _limit = TimeSpan.FromTicks(
        ResendsInLimit * Math.Min(options.ResendAfter.Ticks, options.OverallTimeout.Ticks / (2 * ResendsInLimit)));

    private long _overdueSince = Never;

    /// <summary>Whether the replica has long owed a reply that f+1 others have given, and has answered no query since.</summary>
    public bool IsSilent =>
        Volatile.Read(ref _overdueSince) is not Never and var since && options.TimeProvider.GetElapsedTime(since) >= _limit;

    public void NoteOverdue() => Interlocked.CompareExchange(ref _overdueSince, options.TimeProvider.GetTimestamp(), Never);

    /// <summary>The replica has answered some query, or has a new connection.</summary>
    public void End() => Volatile.Write(ref _overdueSince, Never);
}
