namespace HotStuff.Sync;

/// <summary>Divides missing data into parts, and verifies the responses. The <see cref="Downloader"/> sends the requests.</summary>
internal closed class Download : IDisposable
{
    /// <summary>
    /// Whether the download waits for slow peers, because restarting is costly. Otherwise it ends when every peer has failed once, and its
    /// parts must accept responses that arrive after it has ended.
    /// </summary>
    public virtual bool WaitsForSlowPeers => true;

    /// <summary>Whether it is worth waiting to learn that a peer with an unanswered request can be asked again.</summary>
    public virtual bool WaitsForProbes => true;

    /// <summary>Maximum number of requests in flight that are not overdue; null for the configured limit.</summary>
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

    /// <summary>The release action for a part that may be requested from several peers at once.</summary>
    protected static void NoReservation()
    {
    }
}

internal enum Progress
{
    /// <summary>The download needs responses.</summary>
    Waiting,

    /// <summary>The download has more local work, and needs another call of <see cref="Download.Advance"/>.</summary>
    Working,

    Complete,

    /// <summary>No response can complete the download.</summary>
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
/// <param name="Verdict">Whether the response was useful.</param>
/// <param name="Then">The request for the next piece, if the data can be verified only as a whole. The same peer is asked, so that invalid
/// data can be blamed on it.</param>
internal readonly record struct Outcome(Verdict Verdict, Part? Then = null)
{
    public static Outcome Accepted => new(Verdict.Accepted);

    public static Outcome Absent => new(Verdict.Absent);

    public static Outcome Invalid => new(Verdict.Invalid);
}
