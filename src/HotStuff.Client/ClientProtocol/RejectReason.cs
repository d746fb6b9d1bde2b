namespace HotStuff.Client;

/// <summary>Why a replica rejected commands.</summary>
internal enum RejectReason
{
    /// <summary>Unknown to this version.</summary>
    Unknown = 0,

    /// <summary>A command or batch exceeds the replica's limits.</summary>
    TooLarge = 1,

    /// <summary>The replica is overloaded; retry later.</summary>
    Overloaded = 2,

    /// <summary>The sequence numbers lie beyond the client window.</summary>
    WindowFull = 3,

    /// <summary>The batch is malformed, or another client's.</summary>
    BadSegment = 4,

    /// <summary>The chain has passed the commands' expiry height; sign them again.</summary>
    Expired = 5,
}
