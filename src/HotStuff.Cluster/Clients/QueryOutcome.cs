using System.ComponentModel;

namespace HotStuff.Cluster.Clients;

/// <summary>Outcome of a query. The values are part of the wire format.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum QueryOutcome
{
    /// <summary>The state machine answered.</summary>
    Answered = 0,

    /// <summary>The state has not reached the requested height.</summary>
    Behind = 1,

    /// <summary>The state machine threw an exception, or its answer is too long to send.</summary>
    Failed = 2,

    /// <summary>The client may not ask this; the answer says why, in UTF-8.</summary>
    Denied = 3,
}
