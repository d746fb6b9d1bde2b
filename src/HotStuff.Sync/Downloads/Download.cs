namespace HotStuff.Sync;

/// <summary>Divides missing data into parts, and verifies the responses. The <see cref="Downloader"/> sends the requests.</summary>
internal abstract class Download : IDisposable
{
    /// <summary>
    /// Whether the download waits for slow peers, because starting again is costly. Otherwise it ends when every peer has failed once, and
    /// its parts must accept responses after the end.
    /// </summary>
    public virtual bool IsPatient => true;

    /// <summary>Limit of timely requests; null for the configured one.</summary>
    public virtual int? Window => null;

    /// <summary>Does the local work that is due, such as storing verified data.</summary>
    public abstract Progress Advance();

    /// <summary>
    /// Reserves a part for a peer, if there is one. The reservation ends with one call of <c>Release</c>, after the response or when the
    /// request is overdue. So a response may come for a part that another peer has already delivered.
    /// </summary>
    public abstract (Part Part, Action Release)? Next(ReplicaId peer);

    public virtual void Dispose()
    {
    }

    /// <summary>The release of a part that several peers may have at once.</summary>
    protected static void NoReservation()
    {
    }
}

internal enum Progress
{
    /// <summary>It needs responses.</summary>
    Waiting,

    /// <summary>It has more local work, and needs another call of <see cref="Download.Advance"/>.</summary>
    Working,

    Complete,

    /// <summary>No response can complete it.</summary>
    Failed,
}

/// <summary>A request, and the function that verifies and stores its untrusted response.</summary>
internal sealed record Part(SyncRequest Request, Func<SyncResponse, Outcome> Accept);

internal enum Verdict
{
    Accepted,

    /// <summary>The peer lacks the data, as an honest peer may.</summary>
    Absent,

    /// <summary>No honest peer sends this response.</summary>
    Invalid,
}

/// <summary>The result of a response.</summary>
/// <param name="Verdict">Whether it was of use.</param>
/// <param name="Then">The next piece of data that can be verified only as a whole. The same peer is asked, so that a liar is known.</param>
internal readonly record struct Outcome(Verdict Verdict, Part? Then = null)
{
    public static Outcome Accepted => new(Verdict.Accepted);

    public static Outcome Absent => new(Verdict.Absent);

    public static Outcome Invalid => new(Verdict.Invalid);
}
